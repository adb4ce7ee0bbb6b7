// What the plugins for Vitest and Jest share: one world for each test file, and the simulator's search of each test.

const { randomUUID } = require("node:crypto");
const { createRequire } = require("node:module");
const path = require("node:path");
const { setTimeout: realSetTimeout } = require("node:timers");
const { stripVTControlCharacters } = require("node:util");
const { Callers, stackIn } = require("./callers.js");
const { hooks, post, settings } = require("./transport.js");

/** @typedef {{ endpoint: string, root: string, applications: string[], libraries: string[] }} Settings */
/** @typedef {{ name?: string, message?: string, stack?: string, matcherResult?: unknown }} Thrown */

const MESSAGE_LENGTH_MAX = 2000;
const SKIP_TAG = "@storm_skip";
const BACKOFF = /@(smithy|aws-sdk)\/(core\/.*\/(retry|client)|(util|middleware)-(retry|waiter))\//;

class Worker {
  callers = new Callers();
  #world = "storm";
  #wasStruck = false;
  #timers = new WeakSet();
  /** @type {unknown[][]} the errors of each run of the current test */
  #runs = [];

  /** @param {string} action @param {object} body */
  async control(action, body) {
    return JSON.parse(await post(`/storm/${this.#world}/${action}`, body));
  }

  /** The world starts with the tables of the global setup. @param {string} file @param {typeof globalThis} realm */
  async enterFile(file, realm) {
    this.#world = randomUUID();
    await this.control("copy", {});
    this.callers.testFile = file;
    this.callers.realm = realm;
    Object.assign(realm.process.env, { AWS_ACCESS_KEY_ID: this.#world, STORM_WORLD: this.#world });
    hooks.onFault = () => {
      this.#wasStruck = true;
      this.#skipBackoff(realm);
    };
    hooks.describeCall = () => {
      return {
        ...this.callers.describe(),
        world: this.#world,
        now: Math.floor(realm.Date.now() / 1000),
        skips_waits: true,
      };
    };
    Reflect.set(realm, Symbol.for("stormglass.worker"), this);
  }

  async leaveFile() {
    await this.control("close", {});
    this.#world = "storm";
  }

  /** @param {(file: string) => { DynamoDBClient: { prototype: object } }} load the test runner's `require` */
  instrumentSdk(load) {
    let file;
    try {
      file = createRequire(this.callers.testFile).resolve("@aws-sdk/client-dynamodb");
    } catch {
      // The calls of other clients are attributed when their requests leave.
      return;
    }
    this.callers.instrument(Object.getPrototypeOf(load(file).DynamoDBClient.prototype));
  }

  /** Also under fake timers, where the SDK would sleep forever. @param {typeof globalThis} realm */
  #skipBackoff(realm) {
    if (this.#timers.has(realm.setTimeout)) return;
    realm.setTimeout = new Proxy(realm.setTimeout, {
      apply: (original, self, [callback, delay, ...rest]) => {
        const isBackoff = this.#wasStruck && BACKOFF.test(stackIn(realm, 3));
        return isBackoff ? realSetTimeout(callback) : Reflect.apply(original, self, [callback, delay, ...rest]);
      },
    });
    this.#timers.add(realm.setTimeout);
  }

  /**
   * Begins the search of a test, and returns false if it is left out.
   * @param {"vitest" | "jest"} runner @param {string[]} names those of the test's suites, and its own
   */
  async search(runner, names) {
    if (names.some((name) => name.includes(SKIP_TAG))) return false;
    const file = path.relative(settings.root, this.callers.testFile);
    const fullName = names.join(runner === "vitest" ? " > " : " ");
    const pattern = `^${fullName.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}$`;
    const command = ["npx", "storm-test", runner, file, "-t", pattern];
    command.push(...settings.applications.map((name) => `--storm-app=${name}`));
    command.push(...settings.libraries.map((name) => `--storm-library=${name}`));
    this.#runs = [];
    await this.control("search", { name: [file, ...names].join(" > "), command });
    return true;
  }

  /**
   * Ends a run. Returns the errors with which the test ends, or nothing if it must run again.
   * @param {unknown[]} errors as the runner keeps them
   * @returns {Promise<unknown[] | undefined>}
   */
  async next(errors) {
    this.callers.endBody();
    this.#wasStruck = false;
    this.#runs.push(errors);
    const answer = await this.control("next", { failure: errors.length ? this.#describe(errors.flat()[0]) : null });
    if (answer.again) return undefined;
    const own = this.#runs[answer.shown_run];
    return own.length || !answer.failure ? own : [{ name: "storm", message: answer.failure, stack: answer.failure }];
  }

  /** @param {unknown} thrown */
  #describe(thrown) {
    /** @type {Thrown} */
    const { name = "Error", message = String(thrown), stack, matcherResult } = Object(thrown);
    const { site } = this.callers.attribute(String(stack));
    return {
      message: stripVTControlCharacters(`${name}: ${message}`).slice(0, MESSAGE_LENGTH_MAX),
      location: site ? `${site.file}:${site.line}` : "",
      assertion: name === "AssertionError" || matcherResult !== undefined || /^Snapshot /.test(message),
    };
  }
}

exports.Worker = Worker;
