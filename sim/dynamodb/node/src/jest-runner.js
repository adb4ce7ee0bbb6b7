// Jest's test runner. A file's comment `@jest-environment` replaces the plugin's environment, so this adds the search to any other.

const { FileSearch, fromJest } = require("./jest-search.js");

/** @typedef {import("./jest-search.js").TestEvent} TestEvent */
/** @typedef {{ global: typeof globalThis, handleTestEvent?: (event: TestEvent, state: unknown) => unknown }} Environment */

const circus = fromJest("jest-circus/runner").default;

/**
 * @param {object} globalConfig @param {import("./jest-search.js").ProjectConfig} config @param {Environment} environment
 * @param {object} runtime @param {string} file @param {unknown[]} rest
 */
module.exports = async (globalConfig, config, environment, runtime, file, ...rest) => {
  const run = () => circus(globalConfig, config, environment, runtime, file, ...rest);
  if (Symbol.for("stormglass.worker") in environment.global) return run();
  const search = new FileSearch(config);
  const handleOwn = environment.handleTestEvent?.bind(environment);
  environment.handleTestEvent = (event, state) =>
    Promise.all([handleOwn?.(event, state), search.handleTestEvent(event)]);
  await search.enter(file, environment.global);
  try {
    return await run();
  } finally {
    await search.leave();
  }
};
