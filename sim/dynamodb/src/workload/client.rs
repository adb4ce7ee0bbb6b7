//! One client's requests, and what it may expect of each.
//!
//! | items | requests | check |
//! |---|---|---|
//! | `account` | transfers with a token, which also put an `order` | the sum never changes, and no order is put twice |
//! | `counter` | ADD | no two responses have the same count |
//! | `cell-CLIENT` | conditional updates to a rising number | a consistent read is never behind any read or write before it |
//! | `note-CLIENT` | batches of puts and deletes | a consistent query has exactly the acknowledged ones |

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};

use super::sdk::{Sdk, number};

pub(super) const TABLE: &str = "model-tables";
pub(super) const ACCOUNTS: i64 = 4;
const CELLS: u64 = 3;
const NOTES: u64 = 6;

pub(super) fn key(owner: &str, place: i64) -> Json {
    json!({ "owner": { "S": owner }, "place": { "N": place.to_string() } })
}

fn n(number: i64) -> Json {
    json!({ "N": number.to_string() })
}

/// What a client knows.
#[derive(Default)]
pub(super) struct Ledger {
    /// Whether each order was acknowledged. One that was certainly not applied is absent.
    pub(super) orders: BTreeMap<i64, bool>,
    pub(super) counts: Vec<i64>,
    pub(super) counts_in_doubt: u64,
    /// For each cell, the highest number that is known to be committed.
    cells: BTreeMap<i64, i64>,
    /// For each note, whether it exists; `None` once a write of it was in doubt.
    notes: BTreeMap<i64, Option<bool>>,
}

pub(super) struct Client {
    pub(super) sdk: Sdk,
    pub(super) id: i64,
    /// Unique among all clients.
    pub(super) serial: i64,
    pub(super) ledger: Ledger,
}

impl Client {
    pub(super) async fn step(&mut self) {
        self.serial += 1;
        match self.sdk.rng.below(13) {
            0 | 1 => self.transfer().await,
            2 => self.audit().await,
            3 | 12 => self.count().await,
            4 | 5 => self.raise_cell().await,
            6 | 7 => self.read_cell().await,
            8 | 9 => self.query_cells().await,
            10 => self.write_notes().await,
            _ => self.query_notes().await,
        }
    }

    fn draw(&mut self, bound: u64) -> i64 {
        self.sdk.rng.below(bound) as i64
    }

    async fn transfer(&mut self) {
        let (from, amount) = (self.draw(ACCOUNTS as u64), 1 + self.draw(9));
        let to = (from + 1 + self.draw(ACCOUNTS as u64 - 1)) % ACCOUNTS;
        let add = |account, amount| {
            json!({ "Update": {
                "TableName": TABLE, "Key": key("account", account), "UpdateExpression": "ADD balance :amount",
                "ConditionExpression": "attribute_not_exists(balance) OR balance > :least",
                "ExpressionAttributeValues": { ":amount": n(amount), ":least": n(if amount < 0 { -15 } else { -1_000 }) },
            } })
        };
        let mut order = key("order", self.serial);
        (order["payer"], order["payee"], order["amount"]) = (n(from), n(to), n(amount));
        let put = json!({ "Put": { "TableName": TABLE, "Item": order, "ConditionExpression": "attribute_not_exists(place)" } });
        let request = json!({ "TransactItems": [add(from, -amount), add(to, amount), put], "ClientRequestToken": self.serial.to_string() });
        let answer = self.sdk.call("TransactWriteItems", request, &["TransactionCanceledException"]).await;
        // Wrong clocks can expire a token early.
        let is_repeated = answer.body["CancellationReasons"][2]["Code"] == "ConditionalCheckFailed";
        let is_excused = !self.sdk.endpoints.stage.has_true_clocks && answer.in_doubt > 0;
        self.sdk.check(
            !is_repeated || is_excused,
            format_args!("the retry of order {} was not recognized by its token", self.serial),
        );
        if answer.is_ok() || answer.in_doubt > 0 {
            self.ledger.orders.insert(self.serial, answer.is_ok());
        }
    }

    async fn audit(&mut self) {
        let gets = Json::from_iter(
            (0..ACCOUNTS).map(|account| json!({ "Get": { "TableName": TABLE, "Key": key("account", account) } })),
        );
        let answer = self
            .sdk
            .call("TransactGetItems", json!({ "TransactItems": gets }), &["TransactionCanceledException"])
            .await;
        let sum: i64 =
            answer.body["Responses"].as_array().into_iter().flatten().map(|it| number(&it["Item"], "balance")).sum();
        self.sdk.check(sum == 0, format_args!("the accounts sum to {sum}: {}", answer.body));
    }

    async fn count(&mut self) {
        let returns_old = self.sdk.rng.chance(1, 2);
        let request = json!({
            "TableName": TABLE, "Key": key("counter", 0), "UpdateExpression": "ADD hits :one",
            "ExpressionAttributeValues": { ":one": n(1) }, "ReturnValues": if returns_old { "UPDATED_OLD" } else { "UPDATED_NEW" },
        });
        let answer = self.sdk.call("UpdateItem", request, &[]).await;
        self.ledger.counts_in_doubt += answer.in_doubt;
        self.ledger
            .counts
            .extend(answer.is_ok().then(|| number(&answer.body["Attributes"], "hits") + i64::from(returns_old)));
    }

    fn cell_owner(&self) -> String {
        format!("cell-{}", self.id)
    }

    async fn raise_cell(&mut self) {
        let place = self.draw(CELLS);
        let request = json!({
            "TableName": TABLE, "Key": key(&self.cell_owner(), place), "UpdateExpression": "SET height = :height, team = :team",
            "ConditionExpression": "attribute_not_exists(height) OR height <= :height",
            "ExpressionAttributeValues": { ":height": n(self.serial), ":team": { "S": self.cell_owner() } },
        });
        if self.sdk.call("UpdateItem", request, &[]).await.is_ok() {
            self.ledger.cells.insert(place, self.serial);
        }
    }

    /// Whatever a read returns must be committed, so every later consistent read must include it.
    fn saw_cell(&mut self, place: i64, height: i64, is_consistent: bool) {
        let known = self.ledger.cells.entry(place).or_default();
        let is_right = height <= self.serial && (!is_consistent || height >= *known);
        self.sdk.check(
            is_right,
            format_args!("cell {place} of client {} is at {height}, after it was seen at {known}", self.id),
        );
        *known = height.max(*known);
    }

    async fn read_cell(&mut self) {
        let (place, is_consistent) = (self.draw(CELLS), self.sdk.rng.chance(1, 2));
        let request =
            json!({ "TableName": TABLE, "Key": key(&self.cell_owner(), place), "ConsistentRead": is_consistent });
        let answer = self.sdk.call("GetItem", request, &[]).await;
        if answer.is_ok() {
            self.saw_cell(place, number(&answer.body["Item"], "height"), is_consistent);
        }
    }

    pub(super) async fn query_cells(&mut self) {
        let index = [None, Some("by-height"), Some("by-team"), Some("added-later")][self.draw(4) as usize];
        let (is_global, is_forward) = (matches!(index, Some("by-team" | "added-later")), self.sdk.rng.chance(1, 2));
        let is_consistent = !is_global && self.sdk.rng.chance(1, 2);
        let request = json!({
            "TableName": TABLE, "IndexName": index, "ConsistentRead": is_consistent, "ScanIndexForward": is_forward, "Limit": 1 + self.draw(4),
            "KeyConditionExpression": "#key = :own", "ExpressionAttributeValues": { ":own": { "S": self.cell_owner() } },
            "ExpressionAttributeNames": { "#key": if is_global { "team" } else { "owner" } },
        });
        // An index may not exist yet, or be backfilling.
        let expected: &[&str] = if is_global { &["ValidationException"] } else { &[] };
        let is_settled = self.ledger.cells.values().all(|height| *height > 0);
        let Some(items) = self.sdk.items("Query", request, expected).await else { return };
        let by = if matches!(index, None | Some("added-later")) { "place" } else { "height" };
        let order = Vec::from_iter(items.iter().map(|item| number(item, by) * if is_forward { 1 } else { -1 }));
        self.sdk
            .check(order.is_sorted_by(|one, next| one < next), format_args!("a query of {index:?} returns {order:?}"));
        for place in 0..CELLS as i64 {
            match items.iter().filter(|item| number(item, "place") == place).map(|item| number(item, "height")).max() {
                Some(height) => self.saw_cell(place, height, is_consistent && index.is_none()),
                // In an index, a write that lands late can move an item past a page.
                None if is_settled && index.is_none() => self.saw_cell(place, 0, is_consistent),
                None => {}
            }
        }
    }

    async fn write_notes(&mut self) {
        let owner = format!("note-{}", self.id);
        let wanted = BTreeMap::from_iter((0..3).map(|_| (self.draw(NOTES), self.sdk.rng.chance(2, 3))));
        let entry = |(place, is_put): (&i64, &bool)| match is_put {
            true => json!({ "PutRequest": { "Item": key(&owner, *place) } }),
            false => json!({ "DeleteRequest": { "Key": key(&owner, *place) } }),
        };
        let request = json!({ "RequestItems": { TABLE: Json::from_iter(wanted.iter().map(entry)) } });
        let answer = self.sdk.call("BatchWriteItem", request, &[]).await;
        let unprocessed = answer.body["UnprocessedItems"][TABLE].as_array().cloned().unwrap_or_default();
        for (place, is_put) in wanted {
            let known = self.ledger.notes.entry(place).or_insert(Some(false));
            if answer.in_doubt > 0 {
                *known = None;
            } else if answer.is_ok() && !unprocessed.contains(&entry((&place, &is_put))) {
                *known = known.map(|_| is_put);
            }
        }
    }

    pub(super) async fn query_notes(&mut self) {
        let request = json!({
            "TableName": TABLE, "ConsistentRead": true, "Limit": 1 + self.draw(NOTES),
            "KeyConditions": { "owner": { "ComparisonOperator": "EQ", "AttributeValueList": [{ "S": format!("note-{}", self.id) }] } },
        });
        let Some(items) = self.sdk.items("Query", request, &[]).await else { return };
        let found = BTreeSet::from_iter(items.iter().map(|item| number(item, "place")));
        let notes = &self.ledger.notes;
        let is_right =
            |place| notes.get(&place).unwrap_or(&Some(false)).is_none_or(|exists| exists == found.contains(&place));
        self.sdk.check(
            (0..NOTES as i64).all(is_right),
            format_args!("client {} has the notes {found:?} instead of {notes:?}", self.id),
        );
    }
}
