//! Each kind of call, its options and its errors.
//! An option that cannot take effect must fail the call.

use std::time::Duration;

use stormglass_client::{BatchPut, ErrorCode, Item, Level, Patch, Requirement, limits};

use super::{Nodes, refusal};

const HOUR: Duration = Duration::from_secs(3_600);

#[tokio::test]
async fn options_apply_to_one_call_and_unsupported_ones_fail_it() {
    let nodes = Nodes::start(1);
    let client = nodes.client().await;
    let written = client.put("k", "v").ttl(HOUR).level(Level::All).detailed().await;
    assert_eq!(written.report.unwrap().level, Level::All);
    let entry = client.entry("k").await.unwrap();
    assert_eq!(entry.version, Some(written.result.unwrap().version));
    assert!(entry.expires.is_some());
    client.put("k", "w").timeout(Duration::MAX).await.unwrap();
    assert_eq!(client.entry("k").await.unwrap().expires, None);

    let put = || client.put("k", "refused");
    for call in [
        put().if_absent(),
        put().keep_ttl(true),
        put().idempotency_key("once"),
        put().schema_version(2),
        put().context("x".into()),
    ] {
        assert!(refusal(call.await).is_caller_error());
    }
    assert_eq!(refusal(put().level("2".parse::<Level>().unwrap()).await), ErrorCode::InvalidConsistencyLevel);
    assert_eq!(refusal(client.put("k", vec![0; limits::MAX_VALUE_BYTES + 1]).await), ErrorCode::ValueTooLarge);
    assert_eq!(refusal(client.get("").await), ErrorCode::InvalidRequest);
    assert_eq!(refusal(client.keyspace("missing").delete("k").await), ErrorCode::KeyspaceNotFound);
    assert_eq!(client.get("k").await.unwrap().unwrap(), "w");
    client.delete("k").await.unwrap();
    assert_eq!(client.get("k").await, Ok(None));
}

#[tokio::test]
async fn failed_conditions_and_cancellations_are_errors_with_details() {
    let nodes = Nodes::start(1);
    let client = nodes.keyspace("--kind document").await;
    let first = client.put("ada", "{}").if_absent().await.unwrap().version;
    let second = client.put("ada", "[]").if_absent().detailed().await;
    assert_eq!(refusal(second.result), ErrorCode::ConditionFailed);
    assert_eq!(second.current.unwrap().version, Some(first));
    assert_eq!(refusal(client.put("ada", "[]").if_absent().if_version(first).await), ErrorCode::InvalidRequest);

    for _ in 0..2 {
        let updated = client.increment_field("ada", "n", 2).idempotency_key("once").await.unwrap();
        assert_eq!(updated.value, r#"{"n":2}"#);
    }
    let patch = client.patch("ada", Patch::Merge(r#"{"n":"x"}"#.into()));
    assert_eq!(refusal(patch.clone().if_version(first).await), ErrorCode::ConditionFailed);
    let patched = patch.await.unwrap();
    let not_a_number = client.increment_field("ada", "n", 1).detailed().await;
    assert_eq!(refusal(not_a_number.result), ErrorCode::ConditionFailed);
    assert!(not_a_number.inapplicable.is_some());

    let transaction = client.transact([Item::put("k", "bob", "{}"), Item::get("k", "ada").when(Requirement::Absent)]);
    assert_eq!(refusal(transaction.clone().await), ErrorCode::TransactionCancelled);
    assert!(transaction.clone().detailed().await.unwrap().items[1].reason.is_some());
    assert_eq!(client.get("bob").await, Ok(None));
    client.delete("ada").if_value(patched.value).await.unwrap();
    let transaction = transaction.idempotency_key("again");
    assert_eq!(transaction.clone().await.unwrap().len(), 2);
    assert!(transaction.detailed().await.unwrap().is_replay);
}

#[tokio::test]
async fn each_item_of_a_batch_has_its_own_result() {
    let nodes = Nodes::start(1);
    let client = nodes.keyspace("--kind document").await;
    let items = [BatchPut::new("a", "{}"), BatchPut::new("b", "{"), BatchPut::delete("c")];
    let written = client.write_batch(items).ttl(HOUR).await.unwrap();
    let codes: Vec<_> = written.into_iter().map(|result| result.err().map(|error| error.code)).collect();
    assert_eq!(codes, [None, Some(ErrorCode::InvalidDocument), None]);
    let entries: Vec<_> = client.get_batch(["a", "b"]).await.unwrap().into_iter().map(Result::unwrap).collect();
    assert!(entries[0].expires.is_some() && entries[1].values.is_empty());
    assert_eq!(client.write_batch([]).await, Ok(Vec::new()));
    assert_eq!(refusal(client.get_batch(["a"; limits::MAX_BATCH_ITEMS + 1]).await), ErrorCode::InvalidRequest);
}

#[tokio::test]
async fn siblings_are_replaced_and_deleted_only_with_their_context() {
    let nodes = Nodes::start(1);
    let client = nodes.keyspace("--conflict siblings").await;
    client.put("cart", "a").await.unwrap();
    client.put("cart", "b").await.unwrap();
    let cart = client.entry("cart").await.unwrap();
    client.put("cart", cart.values.concat()).context(cart.context).await.unwrap();
    assert_eq!(refusal(client.delete("cart").await), ErrorCode::InvalidRequest);
    assert_eq!(refusal(client.write_batch([BatchPut::delete("cart")]).await), ErrorCode::InvalidRequest);
    let cart = client.entry("cart").await.unwrap();
    assert_eq!(cart.values, ["ba"]);
    client.delete("cart").context(cart.context).await.unwrap();
    assert_eq!(client.get("cart").await, Ok(None));
}
