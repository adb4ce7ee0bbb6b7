//! `GET /v1/documents/KEYSPACE` finds documents through an index, and filters, projects or counts them.
//! Every response is one page. A count reads pages for half of the timeout.

use axum::http::Method;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use bytes::Bytes;
use serde_json::{Value, json};
use stormglass_node::client::{Client, Rows, Wanted};
use stormglass_node::documents::Refinement;
use stormglass_node::limits::MAX_SCAN_ROWS;
use tokio::time::Instant;

use super::endpoint::{Api, Endpoint, Media};
use super::input::{Input, Parameters};
use super::parameters::{COMMON, IN_KEYSPACE, LIMIT, Parameter, Shape};
use super::problem::Problem;
use super::response::{JSON, Reply, json, link};
use super::{Shared, schemas};
use crate::members::Dial;
use crate::parse::{condition, context, refinement, typed_value};
use crate::render::{context_text, document_json, query_cost_json};

const QUERY: &[Parameter] = &[
    Parameter::query("on", "The path of a field, such as `address.city`, or the name of an index.").required(),
    Parameter::query("equals", "The value to match. What is not valid JSON is a string."),
    Parameter::query("from", "The lower bound, inclusive. It needs a range index."),
    Parameter::query("until", "The upper bound, exclusive. It needs a range index."),
    Parameter::query("where", "A further condition, such as `age>=18`.").of(Shape::Texts),
    Parameter::query("field", "Return only this path of each document.").of(Shape::Texts),
    Parameter::query("count", "Return only `count`. If there is a `next` page, add its count.").of(Shape::Switch),
    Parameter::query("after", "The position in the previous page's `next`."),
    LIMIT,
];

pub(super) fn routes<W: Dial>(api: &mut Api<W>) {
    api.tag = "documents";
    let summary = "Find documents through an index";
    let endpoint = Endpoint::new(Method::GET, "/v1/documents/{keyspace}", "query_documents", summary);
    let endpoint = endpoint.takes(&[IN_KEYSPACE]).takes(QUERY).takes(COMMON);
    api.add(endpoint.returns(200, "One page.", [Media::json::<schemas::DocumentPage>()]), query);
}

fn parse(parameters: &Parameters) -> Result<(Wanted, Refinement), Problem> {
    let value = |name: &str| parameters.parsed(name, |text| Ok(typed_value(text)));
    let on = parameters.text("on")?.unwrap_or_default();
    let wanted = Wanted { on, equals: value("equals")?, from: value("from")?, until: value("until")? };
    if wanted.equals.is_some() && (wanted.from.is_some() || wanted.until.is_some()) {
        return Err(Problem::bad_request("`equals` cannot be combined with `from` or `until`"));
    }
    let conditions = parameters.all("where", condition)?;
    let fields = parameters.all("field", |path| Ok(path.into()))?;
    Ok((wanted, refinement(&conditions, &fields).map_err(Problem::bad_request)?))
}

async fn query<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    let parameters = &input.parameters;
    let mut client = input.client(&served);
    let (wanted, refinement) = parse(parameters)?;
    let after = parameters.parsed("after", context)?.unwrap_or_default();
    if parameters.switch("count")? {
        return count(&mut client, (&wanted, &refinement), after, &input).await;
    }
    let limit = parameters.page_size()?;
    let found = client.read_index((&wanted, &refinement), after, limit, input.level, input.timeout).await;
    let Rows { rows, next, cost, .. } = found.result.map_err(|error| Problem::of_read(error.into(), None))?;
    let cost = cost.unwrap_or_default();
    let documents = rows.iter().map(|row| document_json(&row.key, &row.value, row.expires));
    let documents = documents.collect::<Vec<_>>().join(",");
    let next = next_link(next, &input);
    let cost = if input.wants_report { format!(",\"cost\":{}", query_cost_json(&cost, 1)) } else { String::new() };
    Ok(([(CONTENT_TYPE, JSON)], format!("{{\"documents\":[{documents}],\"next\":{next}{cost}}}\n")).into_response())
}

async fn count<W: Dial>(client: &mut Client<W>, query: (&Wanted, &Refinement), after: Bytes, input: &Input) -> Reply {
    if input.wants_report || input.parameters.has("field") || input.parameters.has("limit") {
        return Err(Problem::bad_request("`count` cannot be combined with `field`, `limit` or `report`"));
    }
    let started = Instant::now();
    let mut next = Some(after);
    let mut count = 0;
    while let Some(after) = next.take() {
        let left = input.timeout.saturating_sub(started.elapsed());
        let page = client.query_refined(query, after, MAX_SCAN_ROWS, input.level, left).await;
        let page = page.result.map_err(|failure| Problem::of_read(failure, None))?;
        (next, count) = (page.next, count + page.documents.len());
        if started.elapsed() >= input.timeout / 2 {
            break;
        }
    }
    Ok(json(json!({ "documents": [], "count": count, "next": next_link(next, input) })))
}

fn next_link(next: Option<Bytes>, input: &Input) -> Value {
    next.map(|next| link(&input.uri, "after", context_text(&next).as_bytes())).into()
}
