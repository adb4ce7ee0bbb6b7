// Runs the installed package on the tutorial and on `project`. Start it in a folder that has the package, Vitest, Jest
// and the SDK, as `.ci/night 'dynamodb: plugins'` does.

const assert = require("node:assert/strict");
const { spawnSync } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const net = require("node:net");
const path = require("node:path");
const { test } = require("node:test");

fs.cpSync(path.join(__dirname, "../../examples"), "tutorial", { recursive: true });
fs.cpSync(path.join(__dirname, "project"), "project", { recursive: true });

function storm(cwd, status, command) {
  const ended = spawnSync(`${command} --storm-json`, { cwd, shell: true, encoding: "utf8" });
  assert.equal(ended.status, status, ended.stderr + ended.stdout);
  return JSON.parse(ended.stdout || "{}");
}

const ids = (report) => report.findings.map((finding) => finding.id);

for (const runner of ["vitest", "jest"]) {
  test(`${runner}: the tutorial has exactly three bugs`, () => {
    assert.deepEqual(ids(storm("tutorial", 1, `npx storm-test ${runner}`)), [
      "stale-read GetItem shop.js rename",
      "unprocessed BatchWriteItem shop.js addProducts",
      "repeated-write UpdateItem shop.js credit",
    ]);
  });

  test(`${runner}: the corrected tutorial has none`, () => {
    const report = storm("tutorial", 0, `SHOP=careful npx storm-test ${runner}`);
    assert.deepEqual([report.tried, report.not_repeatable], [report.possible, []]);
  });

  test(`${runner}: findings replay, and correct tests have none`, () => {
    const report = storm("project", 1, `npx storm-test ${runner}`);
    const stale = "stale-read GetItem bugs.test.js";
    assert.deepEqual(ids(report), ["race PutItem app.js put", stale, stale]);
    assert.deepEqual(report.not_fully_searched, ["bugs.test.js > cached"]);
    assert.deepEqual(
      [report.tests, report.failing_without_faults, report.not_repeatable],
      [11, ["bugs.test.js > broken"], []],
    );
    for (const finding of report.findings) assert.deepEqual(ids(storm("project", 1, finding.replay)), [finding.id]);
  });

  test(`${runner}: an accepted race hides no other finding`, (context) => {
    fs.writeFileSync("project/race.txt", "race PutItem app.js put");
    context.after(() => fs.rmSync("project/race.txt"));
    const command = `npx storm-test ${runner} bugs -t lost --storm-accepted=race.txt --storm-faults=stale-read,reset`;
    assert.equal(storm("project", 0, command).accepted.length, 1);
    assert.deepEqual(ids(storm("project", 1, `READ_BACK=1 ${command}`)), ["stale-read GetItem app.js get"]);
  });

  test(`${runner}: a test that is not fully searched does not hold`, () => {
    assert.equal(storm("project", 4, `npx storm-test ${runner} bugs -t cached`).verdict, "undecided");
  });

  test(`${runner}: a file that does not load fails the report`, (context) => {
    fs.writeFileSync("project/unloadable.test.js", 'require("./missing.js");');
    context.after(() => fs.rmSync("project/unloadable.test.js"));
    assert.equal(storm("project", 1, `npx storm-test ${runner} unloadable --storm-faults=none`).verdict, "fails");
  });
}

test("jest: a file that names its own environment is searched", (context) => {
  const source = fs.readFileSync("project/bugs.test.js", "utf8");
  fs.writeFileSync("project/own.test.js", `/** @jest-environment node */\n${source}`);
  context.after(() => fs.rmSync("project/own.test.js"));
  assert.deepEqual(ids(storm("project", 1, "npx storm-test jest own.test -t marked")), [
    "stale-read GetItem own.test.js",
  ]);
});

test("bad options are refused", () => {
  for (const words of ["mocha", "jest --storm-fault=x", "jest --storm-faults=x"])
    storm(".", 2, `npx storm-test ${words}`);
});

test("a blocked name cannot be reached", async (context) => {
  const mock = net.createServer().listen(0, "127.0.0.1").unref();
  await once(mock, "listening");
  const { port } = mock.address();
  process.env.STORM_SETTINGS = JSON.stringify({ endpoint: `http://127.0.0.1:${port}` });
  const { AWS_HOST } = require("../src/transport.js");
  for (const service of ["dynamodb", "streams.dynamodb", "123.ddb", "s3"]) {
    assert.equal(AWS_HOST.test(`${service}.region.amazonaws.com`), service !== "s3");
  }
  context.mock.method(AWS_HOST, "test", (host) => host === "localhost");
  assert.throws(() => net.connect(port, "localhost"), /blocks localhost/);
});
