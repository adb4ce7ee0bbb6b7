// Searches the tests of one file. It uses Jest's own retries to run a test again, with its hooks.

const { createRequire } = require("node:module");
const path = require("node:path");
const { Worker } = require("./worker.js");

/** @typedef {{ name: string, parent?: Block, concurrent?: boolean, children?: Block[] }} Block */
/** @typedef {Block & { errors: unknown[], failing: boolean, invocations: number }} Test */
/** @typedef {{ name: string, test: Test, describeBlock: Block }} TestEvent */
/** @typedef {{ setupFilesAfterEnv: string[] }} ProjectConfig */

// Not every package manager puts Jest's own dependencies within reach.
const fromJest = ["jest", "jest-cli", "jest-config"].reduce((from, name) => createRequire(from.resolve(name)), require);

/** @param {Block} block @returns {string[]} */
const names = (block) => (block.parent ? [...names(block.parent), block.name] : []);

class FileSearch {
  #worker = new Worker();
  /** @type {Test | undefined} */
  #searched;
  /** @type {Map<Test, unknown[]>} A test with errors would be retried, so it gets them at the end. */
  #errors = new Map();

  /** @param {ProjectConfig} config */
  constructor(config) {
    const setup = path.join(__dirname, "jest-setup.js");
    if (!config.setupFilesAfterEnv.includes(setup)) config.setupFilesAfterEnv.push(setup);
  }

  /** @param {string} file @param {typeof globalThis} realm */
  enter(file, realm) {
    return this.#worker.enterFile(file, realm);
  }

  leave() {
    return this.#worker.leaveFile();
  }

  /** @param {TestEvent} event */
  async handleTestEvent({ name, test, describeBlock }) {
    if (name === "run_describe_start") {
      Reflect.set(this.#worker.callers.realm, Symbol.for("RETRY_TIMES"), Number.MAX_SAFE_INTEGER);
      Reflect.set(this.#worker.callers.realm, Symbol.for("RETRY_IMMEDIATELY"), true);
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
}

module.exports = { FileSearch, fromJest };
