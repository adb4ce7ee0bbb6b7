#!/usr/bin/env node
// `storm-test`: starts the simulator, runs Vitest or Jest with the plugin, and prints the findings.

const { spawn } = require("node:child_process");
const { once } = require("node:events");
const http = require("node:http");
const path = require("node:path");
const readline = require("node:readline");

const USAGE = `Runs each test again with the faults that DynamoDB may produce.

Usage: storm-test vitest|jest [OPTIONS] [THE RUNNER'S ARGUMENTS]

  --storm-faults LIST      the kinds of faults to try [default: all]
  --storm-seed N           chooses combinations and orders [default: 1]
  --storm-runs N           the most runs with new faults a test [default: 200]
  --storm-replay PLAN      run each test once, with the plan of a finding
  --storm-accepted FILE    findings that fail no test [storm-accepted.txt]
  --storm-accept           add all findings to that file
  --storm-out DIR          write findings.json and junit.xml there
  --storm-json             print the report as JSON, and the rest to stderr
  --storm-app NAME         an installed package that is application code
  --storm-library NAME     the package or folder of a client library under test

Example: npx storm-test vitest test/shop.test.js

Exit code 0: no finding; 1: a test failed, or no fault struck; 2: bad usage;
3: the simulator failed; 4: a test was not fully searched.`;

/** @param {number} code @param {string} message @returns {never} */
function fail(code, message) {
  console.error(`storm-test: ${message}`);
  process.exit(code);
}

/** @param {string[]} words */
function parse(words) {
  /** @type {Record<"runner" | "simulator" | "app" | "library" | "json", string[]>} */
  const options = { runner: [], simulator: [], app: [], library: [], json: [] };
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, name, inline] = /^--storm-([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    const value = () => inline ?? words.shift() ?? fail(2, `${word} needs a value`);
    if (name === undefined) options.runner.push(word);
    else if (word === "--storm-json") options.json.push(word);
    else if (word === "--storm-accept") options.simulator.push("--accept");
    else if (name === "app" || name === "library") options[name].push(value());
    else if (/^(faults|seed|runs|replay|accepted|out)$/.test(name)) options.simulator.push(`--${name}=${value()}`);
    else fail(2, `unknown option ${word}; see --help`);
  }
  return options;
}

/** The arguments of `node`. @param {string[]} words */
function runnerCommand([name, ...rest]) {
  const oldest = name === "vitest" ? "5" : name === "jest" ? "30" : fail(2, "expected vitest or jest; see --help");
  let version;
  try {
    version = require(`${name}/package.json`).version;
  } catch {
    fail(2, `${name} is not installed`);
  }
  if (version.localeCompare(oldest, "en", { numeric: true }) < 0) fail(2, `needs ${name} ${oldest} or newer`);
  if (name === "vitest") return [path.join(__dirname, "vitest-main.mjs"), ...rest];
  return [
    require.resolve("jest/bin/jest"),
    `--testEnvironment=${path.join(__dirname, "jest.js")}`,
    `--testRunner=${path.join(__dirname, "jest-runner.js")}`,
    ...rest,
  ];
}

/** @param {import("./worker.js").Settings} settings */
function environment(settings) {
  const inherited = { ...process.env };
  for (const name of ["AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_SESSION_TOKEN"]) delete inherited[name];
  const region = inherited.AWS_REGION || inherited.AWS_DEFAULT_REGION || "us-east-1";
  return {
    ...inherited,
    AWS_ENDPOINT_URL_DYNAMODB: settings.endpoint,
    AWS_ENDPOINT_URL_DYNAMODB_STREAMS: settings.endpoint,
    AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "false",
    AWS_ACCESS_KEY_ID: "storm",
    AWS_SECRET_ACCESS_KEY: "storm",
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_REGION: region,
    AWS_DEFAULT_REGION: region,
    STORM_SETTINGS: JSON.stringify(settings),
    NODE_OPTIONS: `${inherited.NODE_OPTIONS ?? ""} --require ${JSON.stringify(path.join(__dirname, "transport.js"))}`,
  };
}

async function main() {
  const options = parse(process.argv.slice(2));
  if (options.runner.includes("--help") || options.runner.includes("-h")) return console.log(USAGE);
  const command = runnerCommand(options.runner);
  const program = process.env.STORM_PROGRAM || path.join(__dirname, "../storm");
  const simulator = spawn(program, ["dynamodb", "--plugin", "--json", ...options.simulator], {
    stdio: ["pipe", "pipe", "inherit"],
    detached: true,
  });
  simulator.on("error", (error) => fail(3, error.message));
  const ended = once(simulator, "exit");
  const lines = readline.createInterface(simulator.stdout)[Symbol.asyncIterator]();
  const read = async () => {
    const answer = JSON.parse((await lines.next()).value ?? '{"error": "the simulator has ended"}');
    return answer.error ? fail((await ended)[0] === 2 ? 2 : 3, answer.error) : answer;
  };
  const { endpoint } = await read();
  const isJson = options.json.length > 0;
  const env = environment({ endpoint, root: process.cwd(), applications: options.app, libraries: options.library });
  const runner = spawn(process.execPath, command, { env, stdio: [0, isJson ? 2 : 1, 2] });
  process.on("SIGINT", () => runner.kill("SIGINT")).on("SIGTERM", () => runner.kill());
  const [code] = await once(runner, "exit");
  if (code !== 0) {
    const request = http.request(`${endpoint}/storm/fail`, { method: "POST", agent: false }).end();
    const [response] = await once(request, "response").catch((error) => fail(3, `the simulator has ended: ${error}`));
    response.resume();
  }
  simulator.stdin.end();
  const report = await read();
  console.log(isJson ? JSON.stringify(report) : `\n${report.text}`);
  process.exitCode = (code ?? 1) || ((await ended)[0] ?? 3);
}

main();
