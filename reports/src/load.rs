//! The section of a run's page about its load: requests, queues, utilisation and meters.
//! Only a run with machines, or with a check of its load, has one.

use maud::{Markup, html};
use serde::{Deserialize, Serialize};

use crate::error::ReportError;
use crate::numbers::count;
use crate::page::{figure, section, table};
use crate::svg::{Chart, lines_chart};
use crate::tables::{Column, Rows};

const REQUESTS: [&str; 4] = ["offered", "served", "refused", "unknown"];
const RESOURCES: [&str; 3] = ["link", "disk", "CPU"];
const METERS: [&str; 8] =
    ["messages", "bytes sent", "frames dropped", "bytes written", "bytes read", "syncs", "polls", "peak heap"];

/// One period. The arrays are in the order of the names above, and a resource's figures are those of its busiest node.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct LoadPoint {
    pub seconds: f64,
    pub requests: [f64; 4],
    pub busy_percent: [f64; 3],
    pub queue_millis: [f64; 3],
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct LoadFacts {
    /// Names the saturated resource.
    pub summary: String,
    pub points: Vec<LoadPoint>,
    /// By node.
    pub meters: Vec<(String, [u64; 8])>,
}

pub(crate) fn load_section(facts: &LoadFacts) -> Result<Markup, ReportError> {
    if facts.points.is_empty() {
        return Ok(html! {});
    }
    let chart = |title, upright, names: &[&str], values: fn(&LoadPoint) -> &[f64]| {
        let points = |place: usize| facts.points.iter().map(|point| (point.seconds, values(point)[place])).collect();
        let lines: Vec<_> = names.iter().enumerate().map(|(place, name)| (*name, points(place))).collect();
        figure(|screen| lines_chart(&Chart { picture: "load.svg", title, flat: "time (s)", upright, screen }, &lines))
    };
    // The heap is counted only for its check.
    let columns = METERS.len() - usize::from(facts.meters.iter().all(|(_, [.., heap])| *heap == 0));
    let mut rows =
        Rows::new([Column::Words("node")].into_iter().chain(METERS.map(Column::Number)).take(1 + columns).collect());
    for (node, meters) in &facts.meters {
        rows.push([node.clone()].into_iter().chain(meters.map(count)).take(1 + columns).collect());
    }
    let body = html! {
        p { (facts.summary) }
        (chart("Offered load and goodput", "requests per second", &REQUESTS, |point| &point.requests)?)
        (chart("Utilisation of the busiest node", "busy (%)", &RESOURCES, |point| &point.busy_percent)?)
        (chart("Longest queue", "waiting work (ms)", &RESOURCES, |point| &point.queue_millis)?)
        (table(&rows))
    };
    Ok(section("Load", true, &body))
}
