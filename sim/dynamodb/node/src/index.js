// What a test may call. Outside `storm-test`, these functions have no effect.
// Jest loads this file in its sandbox, so it finds the plugin through a global.

/** @returns {import("./worker.js").Worker | undefined} */
const worker = () => Reflect.get(globalThis, Symbol.for("stormglass.worker"));

/** @type {typeof import("./api.js").faults} */
exports.faults = (block) => {
  const active = worker();
  return active ? active.callers.marked.run(true, block) : block();
};

/** @type {typeof import("./api.js").settle} */
exports.settle = async () => {
  await worker()?.control("settle", {});
};

/** @type {typeof import("./api.js").advance} */
exports.advance = async (seconds) => {
  await worker()?.control("advance", { seconds });
};
