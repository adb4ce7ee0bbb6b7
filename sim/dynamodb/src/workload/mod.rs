//! The workload of `models: [tables]`: three clients on one table with local and global indexes, a stream and a time to live.
//!
//! An administrator meanwhile adds and drops an index, recreates another table, and lets items expire. At the end the accounts must
//! equal the orders, and the stream, replayed from its start, must equal the table.

mod client;
mod sdk;

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::{BoxFuture, join, join_all};
use serde_json::{Value as Json, json};
use stormglass_runner::run::application::{Application, Stage};

use self::client::{ACCOUNTS, Client, Ledger, TABLE, key};
use self::sdk::{Answer, Sdk, number};
use crate::endpoints::Endpoints;

const CLIENTS: i64 = 3;

/// How long a healed cluster may take for the last comparison.
const FINISH_MICROS: u64 = 30_000_000;

pub(crate) struct Tables {
    administrator: Sdk,
    clients: Vec<Client>,
    has_table: bool,
}

fn schema(hash: &str, range: &str) -> Json {
    json!([{ "AttributeName": hash, "KeyType": "HASH" }, { "AttributeName": range, "KeyType": "RANGE" }])
}

fn index(name: &str, hash: &str, range: &str) -> Json {
    json!({ "IndexName": name, "KeySchema": schema(hash, range), "Projection": { "ProjectionType": "ALL" } })
}

fn definitions() -> Json {
    let all = [("owner", "S"), ("place", "N"), ("team", "S"), ("height", "N")];
    all.into_iter().map(|(name, kind)| json!({ "AttributeName": name, "AttributeType": kind })).collect()
}

/// It is refused until the cluster has been upgraded, and while too few nodes have joined.
async fn create(sdk: &mut Sdk, name: &str) -> Answer {
    let request = json!({
        "TableName": name, "BillingMode": "PAY_PER_REQUEST", "KeySchema": schema("owner", "place"), "AttributeDefinitions": definitions(),
        "LocalSecondaryIndexes": [index("by-height", "owner", "height")], "GlobalSecondaryIndexes": [index("by-team", "team", "height")],
        "StreamSpecification": { "StreamEnabled": true, "StreamViewType": "NEW_AND_OLD_IMAGES" },
    });
    sdk.call("CreateTable", request, &["ResourceInUseException", "ValidationException"]).await
}

async fn administer(sdk: &mut Sdk) {
    const REFUSALS: [&str; 2] = ["ValidationException", "ResourceNotFoundException"];
    let change = |action: Json| json!({ "TableName": TABLE, "AttributeDefinitions": definitions(), "GlobalSecondaryIndexUpdates": [action] });
    match sdk.rng.below(8) {
        0 | 1 => drop(
            sdk.call("UpdateTable", change(json!({ "Create": index("added-later", "team", "place") })), &REFUSALS)
                .await,
        ),
        2 => {
            drop(sdk.call("UpdateTable", change(json!({ "Delete": { "IndexName": "added-later" } })), &REFUSALS).await)
        }
        3 => drop(create(sdk, "model-tables-other").await),
        4 => drop(sdk.call("DeleteTable", json!({ "TableName": "model-tables-other" }), &REFUSALS).await),
        _ => {
            let enable = json!({ "TableName": TABLE, "TimeToLiveSpecification": { "AttributeName": "expires", "Enabled": true } });
            sdk.call("UpdateTimeToLive", enable, &REFUSALS).await;
            let table = sdk.call("DescribeTable", json!({ "TableName": TABLE }), &[]).await;
            let mut item = key("session", sdk.rng.below(3) as i64);
            item["expires"] = json!({ "N": table.body["Table"]["CreationDateTime"].as_u64().unwrap_or_default().saturating_sub(60).to_string() });
            sdk.call("PutItem", json!({ "TableName": TABLE, "Item": item }), &[]).await;
            sdk.endpoints.sweep(sdk.rng.next_u64()).await;
        }
    }
}

fn place_of(item: &Json) -> String {
    format!("{} {}", item["owner"]["S"], item["place"]["N"])
}

impl Tables {
    pub(crate) fn boxed(stage: Stage) -> Box<dyn Application> {
        let (rng, findings) = (stage.simulator.rng("model-tables"), sdk::Findings::default());
        let endpoints = Endpoints::new(stage);
        let sdk = |name: &str| Sdk {
            endpoints: endpoints.clone(),
            rng: rng.fork(name),
            findings: findings.clone(),
            last_failure: String::new(),
        };
        let client =
            |id: i64| Client { sdk: sdk(&id.to_string()), id, serial: id * 1_000_000, ledger: Ledger::default() };
        Box::new(Self {
            administrator: sdk("administrator"),
            clients: (1..=CLIENTS).map(client).collect(),
            has_table: false,
        })
    }

    fn check_items(&self, items: &[Json]) {
        let sdk = &self.administrator;
        let of = |owner: &'static str| items.iter().filter(move |item| item["owner"]["S"] == owner);
        let orders = BTreeSet::from_iter(of("order").map(|order| number(order, "place")));
        let known = BTreeMap::from_iter(self.clients.iter().flat_map(|client| client.ledger.orders.clone()));
        let lost = Vec::from_iter(
            known.iter().filter(|(order, is_acknowledged)| **is_acknowledged && !orders.contains(order)),
        );
        sdk.check(lost.is_empty(), format_args!("acknowledged orders are missing: {lost:?}"));
        sdk.check(orders.iter().all(|order| known.contains_key(order)), "a cancelled order exists");
        for account in 0..ACCOUNTS {
            let moved = |side| {
                of("order")
                    .filter(|order| number(order, side) == account)
                    .map(|order| number(order, "amount"))
                    .sum::<i64>()
            };
            let balance: i64 =
                of("account").filter(|item| number(item, "place") == account).map(|item| number(item, "balance")).sum();
            let expected = moved("payee") - moved("payer");
            sdk.check(
                balance == expected,
                format_args!("account {account} has {balance}, and its orders sum to {expected}"),
            );
        }
        let counts = Vec::from_iter(self.clients.iter().flat_map(|client| client.ledger.counts.clone()));
        let (least, in_doubt) =
            (counts.len() as i64, self.clients.iter().map(|client| client.ledger.counts_in_doubt as i64).sum::<i64>());
        let hits: i64 = of("counter").map(|item| number(item, "hits")).sum();
        sdk.check(
            BTreeSet::from_iter(&counts).len() == counts.len(),
            format_args!("two increments return one count: {counts:?}"),
        );
        sdk.check(
            (least..=least + in_doubt).contains(&hits),
            format_args!("the counter is {hits} after {least} increments and {in_doubt} in doubt"),
        );
    }

    /// The items that the stream's records leave; `None` if it cannot be read now.
    async fn replay(&mut self) -> Option<BTreeMap<String, Json>> {
        let sdk = &mut self.administrator;
        let arn = sdk.call("DescribeTable", json!({ "TableName": TABLE }), &[]).await.body["Table"]["LatestStreamArn"]
            .as_str()?
            .to_string();
        let (mut shards, mut after, mut items) = (Vec::new(), Json::Null, BTreeMap::new());
        while shards.is_empty() || !after.is_null() {
            let described =
                sdk.call("DescribeStream", json!({ "StreamArn": arn, "ExclusiveStartShardId": after }), &[]).await.body;
            shards.extend(
                described["StreamDescription"]["Shards"].as_array()?.iter().map(|shard| shard["ShardId"].clone()),
            );
            after = described["StreamDescription"]["LastEvaluatedShardId"].clone();
        }
        for shard in shards {
            let request = json!({ "StreamArn": arn, "ShardId": shard, "ShardIteratorType": "TRIM_HORIZON" });
            let mut iterator =
                sdk.call("GetShardIterator", request, &[]).await.body["ShardIterator"].as_str()?.to_string();
            loop {
                let page = sdk
                    .call("GetRecords", json!({ "ShardIterator": iterator }), &["ExpiredIteratorException"])
                    .await
                    .body;
                for record in page["Records"].as_array()? {
                    let (change, place) = (&record["dynamodb"], place_of(&record["dynamodb"]["Keys"]));
                    let old = items.insert(place.clone(), change["NewImage"].clone()).unwrap_or_default();
                    sdk.check(old == change["OldImage"], format_args!("the stream has {change} after {old}"));
                    let is_expiry = record["userIdentity"].is_object();
                    sdk.check(!is_expiry || place.contains("session"), format_args!("{place} has expired"));
                }
                let next = page["NextShardIterator"].as_str()?.to_string();
                // A page without records can still advance the cursor, which ends the iterator.
                if next.rsplit('|').next() == std::mem::replace(&mut iterator, next.clone()).rsplit('|').next() {
                    break;
                }
            }
        }
        items.retain(|_, item| !item.is_null());
        Some(items)
    }

    /// What differs, or why it could not be read.
    async fn compare_all(&mut self) -> Result<(), String> {
        let scan = |segment| json!({ "TableName": TABLE, "ConsistentRead": true, "Segment": segment, "TotalSegments": 2, "Limit": 40 });
        let mut items = Vec::new();
        for segment in 0..2 {
            items.extend(
                self.administrator.items("Scan", scan(segment), &[]).await.ok_or("the table cannot be scanned")?,
            );
        }
        self.check_items(&items);
        let mut indexed = Vec::new();
        for segment in 0..3 {
            let request = json!({ "TableName": TABLE, "IndexName": "by-height", "ConsistentRead": true, "Segment": segment, "TotalSegments": 3 });
            indexed.extend(self.administrator.items("Scan", request, &[]).await.ok_or("the index cannot be scanned")?);
        }
        let by_place = |items: Vec<Json>| BTreeMap::from_iter(items.into_iter().map(|item| (place_of(&item), item)));
        let (indexed, mut items) = (by_place(indexed), by_place(items));
        let mut replayed = self
            .replay()
            .await
            .ok_or_else(|| format!("the stream cannot be read: {}", self.administrator.last_failure))?;
        // An item expires by the nodes' clocks, which may be wrong.
        [&mut items, &mut replayed].into_iter().for_each(|all| all.retain(|place, _| !place.contains("session")));
        if !indexed.iter().eq(items.iter().filter(|(_, item)| item["height"].is_object())) {
            return Err(format!("the index has {indexed:?}"));
        }
        match items.keys().chain(replayed.keys()).find(|place| items.get(*place) != replayed.get(*place)) {
            Some(place) => {
                Err(format!("{place} is {:?}, and {:?} by the stream", items.get(place), replayed.get(place)))
            }
            None => Ok(()),
        }
    }
}

impl Application for Tables {
    fn run(&mut self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let sdk = &mut self.administrator;
            while !self.has_table && sdk.is_running() {
                let answer = create(sdk, TABLE).await;
                self.has_table = answer.is_ok() || answer.error == "ResourceInUseException";
                sdk.pause(20_000).await;
            }
            let mut clients = Vec::new();
            for client in &mut self.clients {
                clients.push(async move {
                    while client.sdk.is_running() {
                        client.step().await;
                        client.sdk.pause(60_000).await;
                    }
                });
            }
            let administration = async {
                while sdk.is_running() {
                    sdk.pause(800_000).await;
                    administer(sdk).await;
                }
            };
            if self.has_table {
                join(join_all(clients), administration).await;
            }
        })
    }

    fn finish(&mut self, is_healthy: bool) -> BoxFuture<'_, (u64, Vec<String>)> {
        Box::pin(async move {
            let stage = &mut self.administrator.endpoints.stage;
            stage.end_micros = stage.simulator.now_micros() + FINISH_MICROS;
            let mut compared = Ok(());
            while is_healthy && self.has_table && self.administrator.is_running() {
                self.administrator.pause(1_000_000).await;
                compared = self.compare_all().await;
                if compared.is_ok() {
                    for client in &mut self.clients {
                        client.query_cells().await;
                        client.query_notes().await;
                    }
                    break;
                }
            }
            compared.unwrap_or_else(|problem| self.administrator.check(false, problem));
            self.administrator.findings.lock().clone()
        })
    }
}
