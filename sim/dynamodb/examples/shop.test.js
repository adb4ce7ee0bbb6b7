// Ordinary tests of the shop, for Vitest or Jest. SHOP=careful tests the corrected version.

const { CarefulShop, Shop } = require("./shop.js");

let shop;

beforeEach(async () => {
  shop = process.env.SHOP === "careful" ? new CarefulShop() : new Shop();
  await shop.open();
});

test("rename", async () => {
  for (const name of ["Ada", "Grace", "Edsger"]) expect(await shop.rename("user-1", name)).toBe(name);
});

test("products", async () => {
  for (const batch of [1, 2, 3]) {
    await shop.addProducts(Array.from({ length: 10 }, (_, number) => `product-${batch}-${number}`));
  }
  expect(await shop.count()).toBe(30);
});

test("credit", async () => {
  for (let count = 0; count < 5; count++) await shop.credit("account-1", 100);
  expect(await shop.balance("account-1")).toBe(500);
});
