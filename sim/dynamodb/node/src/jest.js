// Jest's test environment. The file's world exists before its `setupFiles` run.

const { FileSearch, fromJest } = require("./jest-search.js");

/** @type {new (config: object, context: object) => { global: typeof globalThis, setup(): Promise<void>, teardown(): Promise<void> }} */
const NodeEnvironment = fromJest("jest-environment-node").TestEnvironment;

module.exports = class StormEnvironment extends NodeEnvironment {
  #search;
  #file;

  /** @param {{ projectConfig: import("./jest-search.js").ProjectConfig }} config @param {{ testPath: string }} context */
  constructor(config, context) {
    super(config, context);
    this.#search = new FileSearch(config.projectConfig);
    this.#file = context.testPath;
  }

  async setup() {
    await super.setup();
    await this.#search.enter(this.#file, this.global);
  }

  async teardown() {
    await this.#search.leave();
    await super.teardown();
  }

  /** @param {import("./jest-search.js").TestEvent} event */
  handleTestEvent(event) {
    return this.#search.handleTestEvent(event);
  }
};
