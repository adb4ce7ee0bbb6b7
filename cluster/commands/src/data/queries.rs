//! `stormglass document query`: finds documents through an index, or by reading them all.
//!
//! ```text
//!   standard output   KEY<TAB>DOCUMENT, or one {"key", "document"} per line; with --count, a number or {"count"}
//!   standard error    the resume position if the limit was reached; with --explain, the query's cost
//! ```

use std::io::IsTerminal;
use std::process::ExitCode;

use bytes::Bytes;
use clap::Args;
use indicatif::ProgressBar;
use serde_json::json;
use stormglass_node::client::{Rows, Search, Wanted};
use stormglass_node::documents::Comparison;
use stormglass_node::limits::MAX_SCAN_ROWS;
use stormglass_node::wire::QueryCost;
use stormglass_server::admin::Description;
use stormglass_server::parse::{condition, refinement, token, value};
use stormglass_server::render::{context_text, found_json, query_cost_json};

use crate::arguments::Target;
use crate::connection::{connect_checked, connect_to};
use crate::error::{Failed, not_read};
use crate::output::{counted, is_unread, print, say};
use crate::values::row_text;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass document query address.city --equals London --keyspace people\n  \
    stormglass document query age --from 18 --until 65 --keyspace people\n  \
    stormglass document query postcode --equals '\"10115\"' --keyspace people   # text, not a number\n  \
    stormglass document query city --equals Oslo --field name --keyspace people\n  \
    stormglass document query city --equals Oslo --where 'age>=18' --count --keyspace people\n  \
    stormglass document query created --reverse --limit 10 --keyspace people   # the newest\n  \
    stormglass document query --where 'age>=18' --keyspace people   # reads every document\n\n\
    A value that is valid JSON (36, true, null, \"text\") is parsed as JSON; anything else is a string. Create the index \
    with `stormglass keyspace index create`. A range index returns results in order.")]
pub(crate) struct QueryDocuments {
    /// The path of an indexed field, or the name of an index. Without it, every document is read.
    on: Option<String>,
    /// Match this value.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true, value_parser = value, requires = "on", conflicts_with_all = ["from", "until"])]
    equals: Option<String>,
    /// Lower bound, inclusive. Only values of the same type match.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true, value_parser = value, requires = "on")]
    from: Option<String>,
    /// Upper bound, exclusive.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true, value_parser = value, requires = "on")]
    until: Option<String>,
    /// Keep only documents that meet this condition: a path, one of = != < <= > >= (or eq ne lt le gt ge), and a value. Repeat it to require several.
    #[arg(long = "where", value_name = "CONDITION", value_parser = condition)]
    conditions: Vec<(String, Comparison, String)>,
    /// Return only this path of each document. Repeat it for several.
    #[arg(long = "field", value_name = "PATH")]
    fields: Vec<String>,
    /// Print only the number of all matching documents.
    #[arg(long, conflicts_with_all = ["fields", "limit", "after"])]
    count: bool,
    /// Return the documents in descending order.
    #[arg(long)]
    reverse: bool,
    /// Maximum number of documents.
    #[arg(long, value_name = "N", default_value_t = 100)]
    limit: usize,
    /// Return all matching documents.
    #[arg(long, conflicts_with = "limit")]
    all: bool,
    /// Resume from the position printed by a query that reached its limit.
    #[arg(long, value_name = "PLACE", value_parser = token)]
    after: Option<Bytes>,
    /// Show the index used and the cost of the query.
    #[arg(long)]
    pub(super) explain: bool,
    #[command(flatten)]
    pub(crate) target: Target,
}

pub(crate) async fn query(wanted: &QueryDocuments, json: bool) -> Result<ExitCode, Failed> {
    let target = &wanted.target;
    let index =
        |on| Wanted { on, equals: wanted.equals.clone(), from: wanted.from.clone(), until: wanted.until.clone() };
    let search = wanted.on.clone().map(index).map(Search::index).unwrap_or_default().descending(wanted.reverse);
    let refinement =
        refinement(&wanted.conditions, &wanted.fields).map_err(|error| Failed::usage(error.to_string()))?;
    let search = search.refined(refinement);
    let is_watched = wanted.count && !json && std::io::stderr().is_terminal();
    let progress = if is_watched { ProgressBar::new_spinner() } else { ProgressBar::hidden() };
    let client = match wanted.on {
        Some(_) => connect_to(target).await?,
        None => connect_checked(target, &Description::check_documents).await?.0,
    };
    let mut next = Some(wanted.after.clone().unwrap_or_default());
    let mut left = wanted.limit;
    let mut cost = QueryCost::default();
    let mut pages = 0;
    let mut shown = 0;
    let mut examined = 0;
    while let Some(after) = next.take().filter(|_| !is_unread()) {
        let limit = if wanted.all || wanted.count { MAX_SCAN_ROWS } else { left.min(MAX_SCAN_ROWS) };
        if limit == 0 {
            next = Some(after);
            break;
        }
        let page = client.search(search.clone()).level(target.consistency).after(after).page_size(limit).page().await;
        let Rows { rows: documents, next: behind, cost: of_page, examined: read, .. } = page.map_err(not_read)?;
        let of_page = of_page.unwrap_or_default();
        examined += read;
        for row in documents.iter().filter(|_| !wanted.count) {
            print(&if json { found_json(row) } else { row_text(&row.key, &row.value) });
        }
        (left, shown, pages, next) = (left.saturating_sub(documents.len()), shown + documents.len(), pages + 1, behind);
        let sent = cost.sent + of_page.sent;
        let read_again = cost.read_again + of_page.read_again;
        cost = QueryCost { sent, read_again, ..of_page };
        progress.set_message(format!("{shown} so far"));
    }
    progress.finish_and_clear();
    if wanted.count {
        print(&if json { json!({ "count": shown }).to_string() } else { shown.to_string() });
    }
    let after = next.map(|next| context_text(&next));
    let has_index = wanted.on.is_some();
    if json && (after.is_some() || wanted.explain || !has_index) {
        let cost = (wanted.explain && has_index).then(|| query_cost_json(&cost, pages));
        say(&json!({ "more": after.is_some(), "after": after, "examined": examined, "cost": cost }).to_string());
    } else if !json {
        if !has_index {
            say(&format!(
                "stormglass: no index was used: read {} to find {shown}",
                counted(examined as u64, "document", "documents")
            ));
        } else if wanted.explain {
            let QueryCost { index, path, nodes, sent, read_again } = cost;
            say(&format!(
                "index {index} on {path}: {shown} documents in {pages} pages; {nodes} nodes returned {sent}, and \
                 {read_again} were re-read because replicas differed"
            ));
        }
        if let Some(after) = after {
            say(&format!("stormglass: limit reached, there may be more: continue with --after {after}, or use --all"));
        }
    }
    Ok(ExitCode::SUCCESS)
}
