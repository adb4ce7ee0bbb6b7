//! `stormglass document query`: finds documents by the value at a path, using an index.
//!
//! ```text
//!   standard output   KEY<TAB>DOCUMENT, or one {"key", "document"} per line
//!   standard error    the resume position if the limit was reached; with --explain, the query's cost
//! ```

use std::process::ExitCode;

use bytes::Bytes;
use clap::Args;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use stormglass_node::client::{Found, Wanted};
use stormglass_node::limits::MAX_SCAN_ROWS;
use stormglass_node::wire::QueryCost;

use crate::arguments::Target;
use crate::client_commands::connect_to;
use crate::output::{Failed, is_unread, not_read, print, say};
use crate::values::{context, context_text, object_of_key, row_text};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass document query address.city --equals London --keyspace people\n  \
    stormglass document query age --from 18 --until 65 --keyspace people\n  \
    stormglass document query postcode --equals '\"10115\"' --keyspace people   # text, not a number\n\n\
    A value that is valid JSON (36, true, null, \"text\") is parsed as JSON; anything else is a string. Create the index \
    with `stormglass keyspace index create`. A range index returns results in order.")]
pub(crate) struct QueryDocuments {
    /// The path of a field, or the name of an index.
    on: String,
    /// Match this value.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true, conflicts_with_all = ["from", "until"])]
    equals: Option<String>,
    /// Lower bound, inclusive. Only values of the same type match.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    from: Option<String>,
    /// Upper bound, exclusive.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    until: Option<String>,
    /// Maximum number of documents.
    #[arg(long, value_name = "N", default_value_t = 100)]
    limit: usize,
    /// Return all matching documents.
    #[arg(long, conflicts_with = "limit")]
    all: bool,
    /// Resume from the position printed by a query that reached its limit.
    #[arg(long, value_name = "PLACE", value_parser = context)]
    after: Option<Bytes>,
    /// Show the index used and the cost of the query.
    #[arg(long)]
    explain: bool,
    #[command(flatten)]
    pub(crate) target: Target,
}

/// Converts an argument to JSON. Anything that is not valid JSON becomes a string.
pub(crate) fn typed_value(text: &str) -> String {
    match serde_json::from_str::<&RawValue>(text) {
        Ok(_) => text.to_string(),
        Err(_) => Value::from(text).to_string(),
    }
}

pub(crate) async fn query(wanted: &QueryDocuments, json: bool) -> Result<ExitCode, Failed> {
    let target = &wanted.target;
    let [equals, from, until] =
        [&wanted.equals, &wanted.from, &wanted.until].map(|value| value.as_deref().map(typed_value));
    let sought = Wanted { on: wanted.on.clone(), equals, from, until };
    let mut client = connect_to(target).await?;
    let (mut next, mut left) = (Some(wanted.after.clone().unwrap_or_default()), wanted.limit);
    let (mut cost, mut pages, mut shown) = (QueryCost::default(), 0, 0);
    while let Some(after) = next.take().filter(|_| !is_unread()) {
        let limit = if wanted.all { MAX_SCAN_ROWS } else { left.min(MAX_SCAN_ROWS) };
        if limit == 0 {
            next = Some(after);
            break;
        }
        let page = client.query(&sought, after, limit, target.consistency, target.timeout).await;
        let Found { documents, next: behind, cost: of_page } = page.result.map_err(not_read)?;
        for (key, document) in &documents {
            print(&row(key, document, json));
        }
        (left, shown, pages, next) = (left.saturating_sub(documents.len()), shown + documents.len(), pages + 1, behind);
        let (sent, read_again) = (cost.sent + of_page.sent, cost.read_again + of_page.read_again);
        cost = QueryCost { sent, read_again, ..of_page };
    }
    let after = next.map(|next| context_text(&next));
    if json && (after.is_some() || wanted.explain) {
        let cost = wanted.explain.then(|| cost_json(&cost, pages));
        say(&json!({ "more": after.is_some(), "after": after, "cost": cost }).to_string());
    } else if !json {
        if wanted.explain {
            let QueryCost { index, path, nodes, sent, read_again } = cost;
            say(&format!(
                "index {index} on {path}: {shown} documents in {pages} pages; {nodes} nodes have sent {sent}, and {read_again} were read \
                 again because replicas differed"
            ));
        }
        if let Some(after) = after {
            say(&format!(
                "stormglass: the limit was reached and there may be more: --after {after} goes on, --all lists everything"
            ));
        }
    }
    Ok(ExitCode::SUCCESS)
}

pub(crate) fn cost_json(cost: &QueryCost, pages: u32) -> Value {
    json!({
        "index": cost.index,
        "on": cost.path,
        "pages": pages,
        "nodes": cost.nodes,
        "documents_sent": cost.sent,
        "documents_read_again": cost.read_again,
    })
}

fn row(key: &[u8], document: &[u8], json: bool) -> String {
    if json { object(key, document) } else { row_text(key, document) }
}

/// The key and document as a JSON object, preserving the document's number formatting and field order.
pub(crate) fn object(key: &[u8], document: &[u8]) -> String {
    let fields = Value::Object(object_of_key(key)).to_string();
    let text = std::str::from_utf8(document).ok().map(|text| text.trim_start_matches('\u{feff}'));
    let document = text.and_then(|text| serde_json::from_str::<Box<RawValue>>(text).ok());
    let document = document.or_else(|| to_raw_value(&Value::Null).ok()).map(|document| document.to_string());
    // One line per document, even if it was written with line breaks.
    let document = document.unwrap_or_default().replace(['\n', '\r'], " ");
    format!("{},\"document\":{document}}}", &fields[..fields.len() - 1])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_no_json_is_text() {
        let typed =
            [("36", "36"), ("London", "\"London\""), ("\"36\"", "\"36\""), ("null", "null"), ("a\"b", "\"a\\\"b\"")];
        for (text, value) in typed {
            assert_eq!(typed_value(text), value, "{text}");
        }
    }

    #[test]
    fn a_document_is_shown_on_one_line_as_it_was_written() {
        assert_eq!(object(b"a", b"{\n \"n\": 1.0}"), "{\"key\":\"a\",\"document\":{  \"n\": 1.0}}");
    }
}
