// Sends every DynamoDB request of this process to the simulator, whatever endpoint its client has.
// A request is recognised by its header X-Amz-Target, in `http`, `https` and `fetch`. Any other client cannot connect to
// DynamoDB's host names. `storm-test` preloads this file, also in child processes.

const http = require("node:http");
const https = require("node:https");
const { syncBuiltinESMExports } = require("node:module");
const net = require("node:net");

const AWS_HOST = /(^|[.-])(dynamodb|ddb|dax)[.-](.*\.)?(amazonaws\.[a-z.]+|api\.aws|amazonwebservices\.com\.cn)\.?$/i;

/** @type {import("./worker.js").Settings} */
const settings = JSON.parse(process.env.STORM_SETTINGS ?? "{}");
if (!settings.endpoint) throw new Error("run these tests with `npx storm-test`");

/** A test worker replaces these. */
const hooks = {
  /** @returns {object} the header X-Storm-Call */
  describeCall: () => ({ world: process.env.STORM_WORLD }),
  onFault: () => {},
};

const plainRequest = http.request;
const agent = new http.Agent({ keepAlive: true });

function callHeader() {
  const escaped = (/** @type {string} */ letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(hooks.describeCall()).replace(/[^ -~]/g, escaped);
}

/** @param {[string, unknown][]} headers */
const isDynamodb = (headers) => headers.some(([name, value]) => /^x-amz-target:DynamoDB/i.test(`${name}:${value}`));

const late = () => Object.assign(new Error("storm: the answer came after the client's timeout"), { code: "ETIMEDOUT" });

/** @param {http.RequestOptions} options @param {((response: http.IncomingMessage) => void) | undefined} callback */
function redirect({ method, headers, signal }, callback) {
  const own = { ...headers, "x-storm-call": callHeader() };
  const request = plainRequest(settings.endpoint, { method, headers: Object(own), signal, agent }, callback);
  /** @type {(event: string | symbol, ...values: unknown[]) => boolean} */
  const emit = request.emit.bind(request);
  /** @type {typeof emit} */
  const watch = (event, ...values) => {
    const [response] = values;
    const fault = response instanceof http.IncomingMessage && response.headers["x-storm-fault"];
    if (fault || event === "error") hooks.onFault();
    if (fault !== "late-response") return emit(event, ...values);
    emit("error", late());
    // Node discards a response that has no listener.
    return false;
  };
  return Object.assign(request, { emit: watch });
}

for (const module of [http, https]) {
  module.request = new Proxy(module.request, {
    apply(original, self, values) {
      const options = values.find((value) => value?.headers);
      if (!options || !isDynamodb(Object.entries(options.headers))) return Reflect.apply(original, self, values);
      return redirect(
        options,
        values.find((value) => typeof value === "function"),
      );
    },
  });
}
syncBuiltinESMExports();

const plainFetch = globalThis.fetch;
globalThis.fetch = async (input, options) => {
  const headers = new Headers(options?.headers ?? (input instanceof Request ? input.headers : {}));
  if (!isDynamodb([...headers])) return plainFetch(input, options);
  headers.set("x-storm-call", callHeader());
  const request = new Request(input, options);
  const body = await request.arrayBuffer();
  const response = await plainFetch(settings.endpoint, { method: "POST", headers, body, signal: request.signal });
  if (response.headers.has("x-storm-fault")) hooks.onFault();
  if (response.headers.get("x-storm-fault") === "late-response") throw late();
  return response;
};

net.Socket.prototype.connect = new Proxy(net.Socket.prototype.connect, {
  apply(original, socket, values) {
    const [first, second] = values.flat();
    const host = first?.host ?? second;
    if (typeof host !== "string" || !AWS_HOST.test(host)) return Reflect.apply(original, socket, values);
    throw new Error(`storm-test blocks ${host}: use AWS_ENDPOINT_URL_DYNAMODB`);
  },
});

/** Calls the control API. @param {string} path @param {object} body @returns {Promise<string>} */
function post(path, body) {
  const wellFormed = (/** @type {string} */ _, /** @type {unknown} */ value) =>
    typeof value === "string" ? value.toWellFormed() : value;
  return new Promise((resolve, reject) => {
    const request = plainRequest(settings.endpoint + path, { method: "POST", agent }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("error", reject);
      response.on("data", (chunk) => {
        text += chunk;
      });
      response.on("end", () => (response.statusCode === 200 ? resolve(text) : reject(new Error(`storm: ${text}`))));
    });
    request.on("error", reject).end(JSON.stringify(body, wellFormed));
  });
}

module.exports = { AWS_HOST, hooks, post, settings };
