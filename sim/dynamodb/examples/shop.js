// A small shop on DynamoDB. `Shop` has three classic bugs, and `CarefulShop` corrects them.
// The tutorial is in sim/docs/dynamodb.md.

const { randomUUID } = require("node:crypto");
const { setTimeout: sleep } = require("node:timers/promises");
const { DynamoDB, paginateScan, waitUntilTableExists } = require("@aws-sdk/client-dynamodb");

const TRANSIENT = ["TransactionConflict", "ThrottlingError", "ProvisionedThroughputExceeded"];

const key = (id) => ({ id: { S: id } });
const puts = (ids) => ids.map((id) => ({ PutRequest: { Item: key(id) } }));
const addition = (cents) => ({
  UpdateExpression: "ADD cents :cents",
  ExpressionAttributeValues: { ":cents": { N: String(cents) } },
});

class Shop {
  db = new DynamoDB({ endpoint: process.env.AWS_ENDPOINT_URL_DYNAMODB ?? "http://127.0.0.1:8000" });
  table = `shop-${randomUUID().slice(0, 8)}`;

  async open() {
    await this.db.createTable({
      TableName: this.table,
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
    });
    await waitUntilTableExists({ client: this.db, maxWaitTime: 300 }, { TableName: this.table });
  }

  /** Returns the name for the confirmation page. */
  async rename(user, name) {
    await this.db.putItem({ TableName: this.table, Item: { ...key(user), name: { S: name } } });
    const { Item } = await this.db.getItem({ TableName: this.table, Key: key(user) });
    return Item.name.S;
  }

  async addProducts(products) {
    await this.db.batchWriteItem({ RequestItems: { [this.table]: puts(products) } });
  }

  async credit(account, cents) {
    await this.db.updateItem({ TableName: this.table, Key: key(account), ...addition(cents) });
  }

  async balance(account) {
    const { Item } = await this.db.getItem({ TableName: this.table, Key: key(account), ConsistentRead: true });
    return Number(Item.cents.N);
  }

  async count() {
    let count = 0;
    for await (const page of paginateScan({ client: this.db }, { TableName: this.table, ConsistentRead: true })) {
      count += page.Count;
    }
    return count;
  }
}

class CarefulShop extends Shop {
  async rename(user, name) {
    await this.db.putItem({ TableName: this.table, Item: { ...key(user), name: { S: name } } });
    const { Item } = await this.db.getItem({ TableName: this.table, Key: key(user), ConsistentRead: true });
    return Item.name.S;
  }

  async addProducts(products) {
    let left = { [this.table]: puts(products) };
    for (;;) {
      left = (await this.db.batchWriteItem({ RequestItems: left })).UnprocessedItems;
      if (Object.keys(left).length === 0) return;
      await sleep(50);
    }
  }

  /** The SDK gives a transaction a request token, so its own retries apply once. It retries no cancellation. */
  async credit(account, cents) {
    const Update = { TableName: this.table, Key: key(account), ...addition(cents) };
    for (;;) {
      try {
        await this.db.transactWriteItems({ TransactItems: [{ Update }] });
        return;
      } catch (error) {
        if (!error.CancellationReasons?.some((reason) => TRANSIENT.includes(reason.Code))) throw error;
        await sleep(50);
      }
    }
  }
}

module.exports = { CarefulShop, Shop };
