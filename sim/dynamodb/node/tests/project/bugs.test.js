const { faults } = require("stormglass-dynamodb");
const { address, db, get, increment, put } = require("./app.js");

describe("bugs (two)", () => {
  beforeEach(() => put("a", 0));

  test("a lost update", async () => {
    await Promise.all([increment("a"), increment("a")]);
    expect((await db.getItem(address("a"))).Item.n.N).toBe("2");
    if (process.env.READ_BACK) expect(await get("a")).toBe("2");
  });

  test("a marked block", async () => {
    await put("a", 1);
    expect((await faults(() => db.getItem(address("a")))).Item.n.N).toBe("1");
  });
});

test("leaves an item", () => put("left", 1));

test("writes the same item", async () => {
  await put("left", 1);
  expect((await faults(() => db.getItem(address("left")))).Item).toBeDefined();
});

let cached;
test("cached", async () => {
  if (!cached) cached = await put("cached", 1);
});

test("left out @storm_skip", () => put("skipped", 1));

test("broken", () => expect(1).toBe(2));
