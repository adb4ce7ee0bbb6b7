const { once } = require("node:events");
const net = require("node:net");
const { DynamoDB } = require("@aws-sdk/client-dynamodb");
const { faults, settle } = require("stormglass-dynamodb");
const { address, create, db, put } = require("./app.js");

beforeAll(() => put("shared", 1));

test("own reads are settled", async () => {
  expect((await db.getItem(address("shared"))).Item.n.N).toBe("1");
  await put("shared", 2);
  expect((await db.getItem(address("shared"))).Item.n.N).toBe("2");
  await settle();
  expect((await faults(() => db.getItem(address("shared")))).Item.n.N).toBe("2");
});

test.concurrent("thirty puts at once", () => Promise.all(Array.from({ length: 30 }, (_, id) => put(String(id), 1))));

test.concurrent("a waiter does not sleep", () => create("other"));

test("the SDK retries under fake timers", async () => {
  const runner = globalThis.vi ?? jest;
  runner.useFakeTimers({ doNotFake: ["nextTick"] });
  await faults(() => db.getItem(address("shared"))).finally(() => runner.useRealTimers());
});

test("a listener on loopback, which stands for AWS, sees no connection", async () => {
  let connections = 0;
  const mock = net.createServer(() => connections++).listen(0, "127.0.0.1");
  await once(mock, "listening");
  for (const scheme of ["http", "https"]) {
    const endpoint = `${scheme}://127.0.0.1:${mock.address().port}`;
    const client = new DynamoDB({ endpoint, credentials: { accessKeyId: "a", secretAccessKey: "b" } });
    expect((await client.listTables({})).TableNames).toContain("items");
    const headers = { "X-Amz-Target": "DynamoDB_20120810.ListTables" };
    expect(await (await fetch(endpoint, { method: "POST", headers, body: "{}" })).text()).toContain("items");
  }
  mock.close();
  expect(connections).toBe(0);
});
