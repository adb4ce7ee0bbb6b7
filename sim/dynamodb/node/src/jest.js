// Jest's test environment. It uses Jest's own retries to run a test again, with its hooks.

const { createRequire } = require("node:module");
const path = require("node:path");
const { Worker } = require("./worker.js");

/** @typedef {{ name: string, parent?: Block, concurrent?: boolean, children?: Block[] }} Block */
/** @typedef {Block & { errors: unknown[], failing: boolean, invocations: number }} Test */

// Not every package manager puts Jest's own dependencies within reach.
const fromJest = ["jest", "jest-cli", "jest-config"].reduce((from, name) => createRequire(from.resolve(name)), require);
/** @type {new (config: object, context: object) => { global: typeof globalThis, setup(): Promise<void>, teardown(): Promise<void> }} */
const NodeEnvironment = fromJest("jest-environment-node").TestEnvironment;

/** @param {Block} block @returns {string[]} */
const names = (block) => (block.parent ? [...names(block.parent), block.name] : []);

module.exports = class StormEnvironment extends NodeEnvironment {
  #worker = new Worker();
  #file;
  /** @type {Test | undefined} */
  #searched;
  /** @type {Map<Test, unknown[]>} A test with errors would be retried, so it gets them at the end. */
  #errors = new Map();

  /** @param {{ projectConfig: { setupFilesAfterEnv: string[] } }} config @param {{ testPath: string }} context */
  constructor(config, context) {
    super(config, context);
    this.#file = context.testPath;
    const setup = path.join(__dirname, "jest-setup.js");
    if (!config.projectConfig.setupFilesAfterEnv.includes(setup)) config.projectConfig.setupFilesAfterEnv.push(setup);
  }

  async setup() {
    await super.setup();
    await this.#worker.enterFile(this.#file, this.global);
  }

  async teardown() {
    await this.#worker.leaveFile();
    await super.teardown();
  }

  /** @param {{ name: string, test: Test, describeBlock: Block }} event */
  async handleTestEvent({ name, test, describeBlock }) {
    if (name === "run_describe_start") {
      Reflect.set(this.global, Symbol.for("RETRY_TIMES"), Number.MAX_SAFE_INTEGER);
      Reflect.set(this.global, Symbol.for("RETRY_IMMEDIATELY"), true);
      // The tests of a file share a world.
      for (const child of describeBlock.children ?? []) child.concurrent = false;
    } else if (name === "test_started" && test !== this.#searched && !test.errors.length && !test.failing) {
      if (await this.#worker.search("jest", names(test))) this.#searched = test;
    } else if (name === "test_fn_start" && !test.errors.length) {
      this.#worker.callers.beginBody();
    } else if (name === "test_fn_success" || name === "test_fn_failure") {
      this.#worker.callers.endBody();
    } else if (name === "test_done") {
      const errors = test === this.#searched ? await this.#worker.next(test.errors) : test.errors;
      if (errors) this.#errors.set(test, errors);
      test.errors = errors ? [] : ["again"];
    } else if (name === "run_finish") {
      for (const [test, errors] of this.#errors)
        Object.assign(test, { errors: [...errors, ...test.errors], invocations: 1 });
    }
  }
};
