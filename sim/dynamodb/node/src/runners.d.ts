// The parts of Vitest and Jest that the plugins use, so that checking the types needs neither.

declare const jest: { requireActual(file: string): unknown };

declare module "vitest" {
  export interface Task {
    name: string;
    mode: string;
    context: { signal: AbortSignal };
    filepath?: string;
    suite?: Task;
    tasks?: Task[];
    concurrent?: boolean;
    fails?: boolean;
    result?: { state: string; pending?: boolean; errors?: unknown[] };
  }

  export class TestRunner {
    static getTestFn(test: Task): () => unknown;
    importFile(file: string, source: string): unknown;
    onCollectStart(file: Task): void;
    onBeforeRunSuite(suite: Task): Promise<void>;
    onBeforeRunTask(test: Task): Promise<void>;
    onBeforeTryTask(test: Task, options: object): void;
    onAfterRunTask(test: Task): void;
    onAfterRunFiles(): unknown;
  }
}

declare module "vitest/node" {
  interface Vitest {
    projects: { config: { runner?: string } }[];
    start(filter: string[]): Promise<unknown>;
    exit(): Promise<void>;
  }

  export function parseCLI(words: string[]): { filter: string[]; options: object };
  export function createVitest(options: object): Promise<Vitest>;
}
