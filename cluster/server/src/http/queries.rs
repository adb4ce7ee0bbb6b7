//! `GET /v1/documents/KEYSPACE` finds documents through an index or by reading them all, and filters, projects or counts them.
//! Every response is one page. A count reads pages for half of the timeout.

use axum::http::Method;
use bytes::Bytes;
use stormglass_node::client::{Client, Rows, Search, Wanted};
use tokio::time::Instant;

use super::endpoint::{Api, Endpoint, Media};
use super::input::{Input, Parameters};
use super::parameters::{COMMON, IN_KEYSPACE, PAGING, Parameter, Shape};
use super::problem::Problem;
use super::response::{Reply, continuation, page};
use super::{Shared, schemas};
use crate::admin::Description;
use crate::parse::{condition, refinement, token, value};
use crate::render::{found_json, query_cost_json};

const QUERY: &[Parameter] = &[
    Parameter::query(
        "on",
        "The path of an indexed field, or the name of an index. Without it, every document is read.",
    ),
    Parameter::query("equals", "The value to match. What is not valid JSON is a string."),
    Parameter::query("from", "The lower bound, inclusive. It needs a range index."),
    Parameter::query("until", "The upper bound, exclusive. It needs a range index."),
    Parameter::query("where", "A condition, such as `age>=18` or `age ge 18`. All must hold.").of(Shape::Texts),
    Parameter::query("field", "Return only this path of each document.").of(Shape::Texts),
    Parameter::query("count", "Return only `count`. If there is a `next` page, add its count.").of(Shape::Switch),
];

pub(super) fn routes(api: &mut Api) {
    api.tag = "documents";
    let summary = "Find documents, through an index or without one";
    let endpoint = Endpoint::new(Method::GET, "/v1/documents/{keyspace}", "query_documents", summary);
    let endpoint = endpoint.takes(&[IN_KEYSPACE]).takes(QUERY).takes(PAGING).takes(COMMON);
    api.add(endpoint.returns(200, "One page.", [Media::json::<schemas::DocumentPage>()]), query);
}

fn parse(parameters: &Parameters) -> Result<Search, Problem> {
    let [equals, from, until] = ["equals", "from", "until"].map(|name| parameters.parsed(name, value));
    let wanted = Wanted { on: String::new(), equals: equals?, from: from?, until: until? };
    if wanted.equals.is_some() && (wanted.from.is_some() || wanted.until.is_some()) {
        return Err(Problem::bad_request("`equals` cannot be combined with `from` or `until`"));
    }
    let search = match parameters.text("on")? {
        Some(on) => Search::index(Wanted { on, ..wanted }),
        None if wanted == Wanted::default() => Search::default(),
        None => {
            return Err(Problem::bad_request("`equals`, `from` and `until` need `on`; without an index, use `where`"));
        }
    };
    let conditions = parameters.all("where", condition)?;
    let fields = parameters.all("field", |path| Ok(path.into()))?;
    let refinement = refinement(&conditions, &fields).map_err(Problem::bad_request)?;
    Ok(search.refined(refinement).descending(parameters.switch("reverse")?))
}

async fn query(served: Shared, input: Input) -> Reply {
    let parameters = &input.parameters;
    let client = input.client(&served);
    let search = parse(parameters)?;
    if !parameters.has("on") {
        served.checked_keyspace(&input, Description::check_documents).await?;
    }
    let after = parameters.parsed("after", token)?.unwrap_or_default();
    if parameters.switch("count")? {
        return count(&client, &search, after, &input).await;
    }
    let query = client.search(search).level(input.level).after(after).page_size(parameters.page_size()?);
    let Rows { rows, next, examined, cost, .. } = query.page().await.map_err(|error| Problem::of_read(error, None))?;
    let mut fields = continuation(&input.uri, next.as_ref());
    fields.insert("examined".to_string(), examined.into());
    fields.extend(cost.filter(|_| input.wants_report).map(|cost| ("cost".to_string(), query_cost_json(&cost, 1))));
    Ok(page(fields, "documents", rows.iter().map(found_json)))
}

async fn count(client: &Client, search: &Search, after: Bytes, input: &Input) -> Reply {
    if input.wants_report || input.parameters.has("field") || input.parameters.has("limit") {
        return Err(Problem::bad_request("`count` cannot be combined with `field`, `limit` or `report`"));
    }
    let started = Instant::now();
    let mut next = Some(after);
    let mut count = 0;
    let mut examined = 0;
    while let Some(after) = next.take() {
        let left = input.timeout.saturating_sub(started.elapsed());
        let found = client.search(search.clone()).level(input.level).after(after).timeout(left).page().await;
        let found = found.map_err(|error| Problem::of_read(error, None))?;
        next = found.next;
        count += found.rows.len();
        examined += found.examined;
        if started.elapsed() >= input.timeout / 2 {
            break;
        }
    }
    let mut fields = continuation(&input.uri, next.as_ref());
    fields.extend([("count".to_string(), count.into()), ("examined".to_string(), examined.into())]);
    Ok(page(fields, "documents", std::iter::empty()))
}
