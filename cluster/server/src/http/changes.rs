//! A keyspace's change feed: its settings, its changes in pages, and the same as server-sent events.
//!
//! ```text
//!   id: CURSOR                    a client that reconnects sends it as `Last-Event-ID`
//!   event: change                 or row, cursor, and before the end failure
//!   data: {"type":"insert",…}
//! ```

use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::Body;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::http::{HeaderName, Method};
use axum::response::IntoResponse;
use bytes::Bytes;
use hyper::body::Frame;
use serde_json::Map;
use stormglass_client::calls::Feed;
use stormglass_client::{Cursor, Event, Start, Watch};
use stormglass_node::outcome::Error;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::access::Rule;
use super::endpoint::{Api, Endpoint, Media};
use super::headers::single;
use super::input::Input;
use super::keyspaces::{changing, committed, reading};
use super::parameters::{IN_KEYSPACE, JSON_VALUES, LIMIT, Parameter, Shape, TIMEOUT};
use super::problem::Problem;
use super::response::{Reply, json, link, page};
use super::{Shared, schemas};
use crate::admin::feed_json;
use crate::parse;
use crate::parse::feed_start;
use crate::render::event_json;

const EVENT_STREAM: &str = "text/event-stream";

/// An idle stream gets a comment this often, so that proxies keep it open and a vanished client is noticed.
const KEEP_ALIVE: Duration = Duration::from_secs(15);

/// A stream ends once its reads have failed for this long, so that its client can try another node.
const OUTAGE_MAX: Duration = Duration::from_secs(10);

const PLACE: &[Parameter] = &[
    IN_KEYSPACE,
    Parameter::query("after", "A cursor. It takes precedence over `start`."),
    Parameter::query("shard", "Only the changes of this shard.").of(Shape::Pattern("^[0-9]{1,4}$")),
    JSON_VALUES,
    TIMEOUT,
];

pub(super) fn routes(api: &mut Api) {
    api.tag = "changes";
    let path = "/v1/keyspaces/{keyspace}/feed";
    let one = [Media::json::<schemas::Feed>()];
    api.add(reading(path, "get_feed", "Show the change feed").returns(200, "Its state.", one), get);
    let retention =
        Parameter::query("retention", "How long changes are kept, from `1s` to `365d`. A new feed's default is `1d`.");
    let max_size =
        Parameter::query("max_size", "The size above which the oldest changes go early, such as `10GiB`; or `none`.");
    api.add(changing(Method::PUT, path, "enable_feed", "Enable the change feed").takes(&[retention, max_size]), enable);
    api.add(changing(Method::DELETE, path, "disable_feed", "Disable the change feed, and delete its changes"), disable);
    let read = |path, name, summary| Endpoint::new(Method::GET, path, name, summary).open_to(Rule::Read).takes(PLACE);
    let start = Parameter::query("start", "Where to begin: `now`, which is the default, or `oldest`.");
    api.add(
        read("/v1/changes/{keyspace}", "list_changes", "Read one page of changes")
            .takes(&[start.of(Shape::Pattern("^(now|oldest)$")), LIMIT])
            .returns(200, "One page.", [Media::json::<schemas::ChangePage>()]),
        list,
    );
    let start = Parameter::query("start", "Where to begin: `now`, which is the default, `oldest`, or with all `rows`.");
    let last = Parameter::header("Last-Event-ID", "A cursor. It takes precedence over `after`.");
    api.add(
        read("/v1/changes/{keyspace}/events", "follow_changes", "Follow the changes as server-sent events")
            .takes(&[start.of(Shape::Pattern("^(now|oldest|rows)$")), last])
            .returns(200, "The events `row`, `change`, `cursor` and `failure`.", [Media::text(EVENT_STREAM)]),
        stream,
    );
}

async fn get(served: Shared, input: Input) -> Reply {
    Ok(json(feed_json(&input.admin(&served).feed(&input.keyspace).await?)))
}

async fn enable(served: Shared, input: Input) -> Reply {
    let mut admin = input.admin(&served);
    let retention = input.parameters.parsed("retention", parse::retention)?;
    let limit = input.parameters.parsed("max_size", parse::size_limit)?;
    let entry = admin.enable_limited_feed(&input.keyspace, retention, limit).await;
    committed(&mut admin, &input, entry).await
}

async fn disable(served: Shared, input: Input) -> Reply {
    let mut admin = input.admin(&served);
    let entry = admin.set_feed(&input.keyspace, None).await;
    committed(&mut admin, &input, entry).await
}

/// Where a request begins, and its shard.
fn place(input: &Input, last_event: Option<&str>) -> Result<(Start, Option<u16>), Problem> {
    let cursor = |text: &str| text.parse::<Cursor>().map_err(|error| error.to_string());
    let last_event = last_event.filter(|id| !id.is_empty()).map(cursor).transpose().map_err(Problem::bad_request)?;
    let after = last_event.or(input.parameters.parsed("after", cursor)?);
    let start = input.parameters.parsed("start", feed_start)?.unwrap_or(Start::Now);
    let shard = input.parameters.parsed("shard", |text| text.parse().map_err(|_| format!("invalid shard `{text}`")))?;
    Ok((after.map_or(start, Start::After), shard))
}

fn not_read(error: Error) -> Problem {
    Problem::of_read(error, None)
}

async fn list(served: Shared, input: Input) -> Reply {
    let (start, shard) = place(&input, None)?;
    if start == Start::AllRows {
        return Err(Problem::bad_request(
            "`start=rows` needs `/events`; or take a cursor with `start=now`, and then scan",
        ));
    }
    let is_from_oldest = start == Start::Oldest;
    let mut watch = shard.into_iter().fold(Watch::new(start), Watch::of_shard);
    let client = input.client(&served);
    let limit = input.parameters.page_size()?;
    let mut events = client.read_feed(&mut watch, limit).await.map_err(not_read)?;
    // The first request only finds the place.
    if is_from_oldest {
        events = client.read_feed(&mut watch, limit).await.map_err(not_read)?;
    }
    let after = watch.cursor().map(ToString::to_string).unwrap_or_default();
    let fields = Map::from_iter([
        ("next".to_string(), link(&input.uri, "after", after.as_bytes()).into()),
        ("after".to_string(), after.into()),
        ("is_at_end".to_string(), events.is_at_end.into()),
    ]);
    let change = |change| event_json(&Event::Change(change), input.wants_json_values);
    Ok(page(fields, "changes", events.changes.into_iter().map(change)))
}

async fn stream(served: Shared, input: Input) -> Reply {
    let (start, shard) = place(&input, single(&input.headers, HeaderName::from_static("last-event-id"))?)?;
    let mut feed = input.client(&served).watch(start).shard(shard).without_barrier();
    // A failure of the first page gets its own status.
    let first = next_text(&mut feed, &input).await.map_err(not_read)?;
    let (sender, receiver) = mpsc::channel(1);
    let mut stopping = served.stopping.subscribe();
    tokio::spawn(async move {
        tokio::select! {
            biased;
            _ = stopping.wait_for(|is_stopping| *is_stopping) => {}
            () = sender.closed() => {}
            _ = send_events(&sender, first, feed, &input) => {}
        }
    });
    Ok(([(CONTENT_TYPE, EVENT_STREAM), (CACHE_CONTROL, "no-store")], Body::new(Events(receiver))).into_response())
}

/// Ends when the client is gone, or when repeating a read does not help.
async fn send_events(sender: &mpsc::Sender<String>, mut text: String, mut feed: Feed, input: &Input) -> Option<()> {
    let mut sent = Instant::now();
    let mut failing_since = None;
    loop {
        if !text.is_empty() || sent.elapsed() >= KEEP_ALIVE {
            sender.send(if text.is_empty() { ":\n\n".to_string() } else { text }).await.ok()?;
            sent = Instant::now();
        }
        text = match next_text(&mut feed, input).await {
            Err(error)
                if error.code.is_caller_error()
                    || failing_since.get_or_insert_with(Instant::now).elapsed() >= OUTAGE_MAX =>
            {
                return sender.send(format!("event: failure\ndata: {}\n\n", not_read(error).into_json())).await.ok();
            }
            Err(_) => String::new(),
            Ok(text) => {
                failing_since = None;
                text
            }
        };
    }
}

/// The next page as events. Every change has its own cursor, because a connection can break after any.
async fn next_text(feed: &mut Feed, input: &Input) -> Result<String, Error> {
    let mut cursor = feed.cursor().cloned();
    let mut text = String::new();
    for event in feed.page().await? {
        let name = match &event {
            Event::Change(change) => {
                cursor.iter_mut().for_each(|cursor| cursor.advance(change));
                "change"
            }
            Event::Cursor(after) => {
                cursor = Some(after.clone());
                event.name()
            }
            _ => event.name(),
        };
        text.extend(cursor.iter().map(|cursor| format!("id: {cursor}\n")));
        text += &format!("event: {name}\ndata: {}\n\n", event_json(&event, input.wants_json_values));
    }
    Ok(text)
}

/// A response body that ends with its sender.
struct Events(mpsc::Receiver<String>);

impl hyper::body::Body for Events {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        self.0.poll_recv(context).map(|text| text.map(|text| Ok(Frame::data(text.into()))))
    }
}
