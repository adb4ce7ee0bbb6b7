//! The Rust client on a secured node.
//! A refused credential must not look like an outage.

use std::sync::Arc;

use stormglass_client::tls::BearerToken;
use stormglass_client::{Client, ErrorCode};

use super::requests::guard;
use super::secured::Secured;
use crate::support::PATIENCE;

#[tokio::test]
async fn a_client_has_the_grants_of_its_token() {
    let secured = Secured::new();
    let (_, token) = secured.roles().into_iter().find(|(role, _)| *role == 'w').unwrap();
    let connect = |token: &str| {
        let security = Arc::unwrap_or_clone(guard(&secured, "certs", Some(token)));
        Client::builder().timeout(PATIENCE).security(security).connect([&secured.address; 2])
    };
    let client = connect(&token).await.unwrap();
    client.keyspace("kv").put("k", "v").await.unwrap();
    client.keyspace("kv").delete("k").await.unwrap();
    assert_eq!(client.put("k", "v").await.unwrap_err().code, ErrorCode::PermissionDenied);
    assert_eq!(connect(BearerToken::generate().reveal()).await.unwrap_err().code, ErrorCode::Unauthenticated);
    assert_eq!(Client::connect(&secured.address).await.unwrap_err().code, ErrorCode::Unauthenticated);
}
