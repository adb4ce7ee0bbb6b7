// Vitest's runner. It uses Vitest's own retries to run a test again, with its hooks and fixtures.

import { setMaxListeners } from "node:events";
import { createRequire } from "node:module";
import { TestRunner } from "vitest";

const load = createRequire(import.meta.url);
/** @type {import("./worker.js").Worker} */
const worker = new (load("./worker.js").Worker)();

/** @typedef {import("vitest").Task} Task */

/** @param {Task} task @returns {string[]} */
const names = (task) => [...(task.suite ? names(task.suite) : []), task.name];

export default class StormRunner extends TestRunner {
  /** @type {Task | undefined} */
  #searched;
  /** @type {unknown[] | undefined} */
  #errors;

  /** @param {Task} file */
  onCollectStart(file) {
    super.onCollectStart(file);
    this.entered = worker.enterFile(file.filepath ?? "", globalThis).then(() => worker.instrumentSdk(load));
  }

  /** @param {string} file @param {string} source */
  async importFile(file, source) {
    await this.entered;
    return super.importFile(file, source);
  }

  /** The tests of a file share a world, so none are concurrent. @param {Task} suite */
  async onBeforeRunSuite(suite) {
    for (const task of suite.tasks ?? []) task.concurrent = false;
    await super.onBeforeRunSuite(suite);
  }

  async onAfterRunFiles() {
    await super.onAfterRunFiles();
    await worker.leaveFile();
  }

  /** @param {Task} test */
  async onBeforeRunTask(test) {
    await super.onBeforeRunTask(test);
    if (test.mode !== "run" || test.fails || test.result?.state === "fail") return;
    if (!(await worker.search("vitest", names(test)))) return;
    Object.assign(test, { retry: Number.MAX_SAFE_INTEGER, repeats: 0 });
    // Each run adds a listener.
    setMaxListeners(0, test.context.signal);
    this.#searched = test;
  }

  /** @param {Task} test */
  async runTask(test) {
    worker.callers.beginBody();
    try {
      await TestRunner.getTestFn(test)();
    } finally {
      worker.callers.endBody();
    }
  }

  /** @param {Task} test */
  async onAfterRetryTask(test) {
    const { result } = test;
    if (test !== this.#searched || !result) return;
    // Vitest does not run a test again that has skipped itself.
    const isSkipped = result.pending || result.state === "skip";
    do this.#errors = await worker.next(result.errors ?? []).catch((error) => [error]);
    while (isSkipped && !this.#errors);
    if (!isSkipped) Object.assign(result, { state: this.#errors ? "pass" : "fail", errors: [{ message: "again" }] });
  }

  /** @param {Task} test @param {object} options */
  onBeforeTryTask(test, options) {
    if (test === this.#searched && test.result) test.result.errors = undefined;
    super.onBeforeTryTask(test, options);
  }

  /** @param {Task} test */
  onAfterRunTask(test) {
    if (test === this.#searched && test.result) {
      const errors = this.#errors?.length ? this.#errors : undefined;
      Object.assign(test.result, { state: errors ? "fail" : "pass", errors, retryCount: 0 });
    }
    super.onAfterRunTask(test);
  }
}
