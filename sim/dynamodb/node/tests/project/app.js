const { DynamoDB, waitUntilTableExists } = require("@aws-sdk/client-dynamodb");

const db = new DynamoDB({ endpoint: process.env.AWS_ENDPOINT_URL_DYNAMODB });
const address = (id) => ({ TableName: "items", Key: { id: { S: id } } });

async function create(TableName) {
  await db.createTable({
    TableName,
    KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
    BillingMode: "PAY_PER_REQUEST",
  });
  await waitUntilTableExists({ client: db, maxWaitTime: 300 }, { TableName });
}

function put(id, count) {
  return db.putItem({ TableName: "items", Item: { id: { S: id }, n: { N: String(count) } } });
}

async function get(id) {
  const { Item } = await db.getItem(address(id));
  return Item.n.N;
}

async function increment(id) {
  const { Item } = await db.getItem({ ...address(id), ConsistentRead: true });
  await put(id, Number(Item.n.N) + 1);
}

module.exports = { address, create, db, get, increment, put };
