// Says who makes a call: which line of whose code. JavaScript has no threads to name, so each call is an actor of its
// own, numbered in the order in which the calls begin.

const { AsyncLocalStorage } = require("node:async_hooks");
const path = require("node:path");
const { fileURLToPath } = require("node:url");
const { isPromise } = require("node:util/types");
const { settings } = require("./transport.js");

const TEST_FILE = /(^|\/)(tests?|__tests__)\/|\.(test|spec)\.[cm]?[jt]sx?$/;
const FRAME = /^\s*at (?:async )?(?:(.*?) \()?((?:file:\/\/)?\/.*?)(?:\?.*)?:(\d+):\d+\)?$/;
const FRAMES_MAX = 100;

/** @typedef {{ file: string, line: number, function: string }} Site */
/** @typedef {{ origin: string, site?: Site, actor?: string }} Call */

/** The stack with the test runner's source maps. @param {typeof globalThis} realm @param {number} frames */
function stackIn(realm, frames) {
  const { stackTraceLimit, prepareStackTrace } = realm.Error;
  realm.Error.stackTraceLimit = frames;
  const format = prepareStackTrace ?? Error.prepareStackTrace;
  if (format) {
    // Jest's source maps name a frame after the function that it calls.
    realm.Error.prepareStackTrace = (error, sites) => {
      const lines = String(format(error, sites)).split("\n").slice(1);
      return lines
        .map((line, place) => line.replace(/at .*? \(/, () => `at ${sites[place]?.getFunctionName() ?? ""} (`))
        .join("\n");
    };
  }
  const { stack = "" } = new realm.Error();
  Object.assign(realm.Error, { stackTraceLimit, prepareStackTrace });
  return stack;
}

class Callers {
  /** @type {AsyncLocalStorage<boolean>} */
  marked = new AsyncLocalStorage();
  /** @type {AsyncLocalStorage<Call>} */
  #current = new AsyncLocalStorage();
  #calls = 0;
  #inFlight = 0;
  #isInBody = false;
  #instrumented = new WeakSet();
  realm = globalThis;
  testFile = "";

  beginBody() {
    this.#isInBody = true;
    this.#calls = 0;
  }

  endBody() {
    this.#isInBody = false;
  }

  /** Nothing for the code of others. @param {string} absolute @param {string} file */
  #owner(absolute, file) {
    /** @param {string} name */
    const contains = (name) =>
      absolute.includes(`/node_modules/${name}/`) || absolute.startsWith(`${path.resolve(settings.root, name)}/`);
    const isInProject = !file.includes("node_modules/") && path.dirname(absolute) !== __dirname;
    if (absolute === this.testFile || (isInProject && TEST_FILE.test(file))) return "test";
    if (settings.applications.some(contains)) return "application";
    if (settings.libraries.some(contains)) return "library";
    return isInProject ? "application" : undefined;
  }

  /** A library's site is in the function that the test has called. @param {string} stack @returns {Call} */
  attribute(stack) {
    /** @type {Call | undefined} */
    let entry;
    for (const text of stack.split("\n")) {
      const [, name = "", location, line] = FRAME.exec(text) ?? [];
      if (!location) continue;
      const absolute = location.startsWith("file:") ? fileURLToPath(location) : location;
      const file = path.relative(settings.root, absolute);
      const origin = this.#owner(absolute, file);
      const site = { file, line: Number(line), function: name.replace(/^.*\.| \[as .*|<anonymous>/g, "") };
      if (origin === "library") entry = { origin, site };
      else if (origin) return origin === "test" && entry ? entry : { origin, site };
    }
    return entry ?? { origin: "test" };
  }

  /** @returns {Call} */
  #newCall() {
    if (!this.#isInBody) return { origin: "fixture" };
    const { origin, site } = this.attribute(stackIn(this.realm, FRAMES_MAX));
    return { origin: this.marked.getStore() ? "application" : origin, site, actor: String(++this.#calls) };
  }

  describe() {
    return { ...(this.#current.getStore() ?? this.#newCall()), concurrent: this.#inFlight > 1 };
  }

  /**
   * Notes the caller when the SDK's `send` begins. When the request leaves, only callers that await it are on the stack.
   * @param {{ send: (...values: unknown[]) => unknown }} client the prototype of all clients
   */
  instrument(client) {
    if (this.#instrumented.has(client)) return;
    this.#instrumented.add(client);
    client.send = new Proxy(client.send, {
      apply: (send, self, values) => {
        const result = this.#current.run(this.#newCall(), () => Reflect.apply(send, self, values));
        if (!isPromise(result)) return result;
        this.#inFlight++;
        return result.finally(() => this.#inFlight--);
      },
    });
  }
}

module.exports = { Callers, stackIn };
