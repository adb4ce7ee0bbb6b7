//! Reads the processors of a workload file. They are finer than a scenario's: parts of a core, and costs in nanoseconds.
//!
//! ```yaml
//! machines:    { cores: 0.5, costs: { kilobyte: 0.4us, log_kilobyte: 2us } }
//! calibration: { cores: 8, sync: { median: 400us, p99: 2ms }, costs: { poll: 1.2us } }    # defaults, from `storm calibrate`
//! ```
//!
//! The simulator only divides costs by cores, so its `Resources` take both in thousandths.

use cluster::config::parse_duration;
use stormglass_harness::load::MachinePlan;
use stormglass_harness::yaml::{Flaw, Node, units};

use super::read::{Map, Reader, invalid};

pub const COST_NAMES: [&str; 6] = ["poll", "message", "kilobyte", "engine_call", "log_kilobyte", "table_kilobyte"];

const MILLICORES: std::ops::RangeInclusive<f64> = 10.0..=1_024_000.0;
const COST_NANOS_MAX: u128 = 1_000_000_000;

/// In the order of [`COST_NAMES`]; `None` for the default.
type CostNanos = [Option<u64>; 6];

/// What one entry of `machines` says about its processor.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Processor {
    millicores: Option<u64>,
    cost_nanos: CostNanos,
}

impl Processor {
    /// Whether it has cores, whose costs nobody has measured.
    pub(super) fn has_default_costs(&self) -> bool {
        self.millicores.is_some() && self.cost_nanos == [None; 6]
    }

    /// `plan` has the scenario's default costs. Returns those that a scenario lacks: of a kilobyte of the log, and of tables.
    pub(super) fn apply(&self, plan: &mut MachinePlan) -> [u64; 2] {
        let resources = &mut plan.resources;
        let [poll, message, kilobyte, engine_call, log_kilobyte, table_kilobyte] = self.cost_nanos;
        resources.cores = self.millicores.unwrap_or(0);
        resources.poll_micros = poll.unwrap_or(1_000 * resources.poll_micros);
        resources.message_micros = message.unwrap_or(1_000 * resources.message_micros);
        resources.kilobyte_micros = kilobyte.unwrap_or(1_000 * resources.kilobyte_micros);
        resources.engine_call_micros = engine_call.unwrap_or(1_000 * resources.engine_call_micros);
        [log_kilobyte.unwrap_or(0), table_kilobyte.unwrap_or(0)]
    }
}

impl Reader {
    /// Takes `calibration` and the processors out of the file. Returns one for each entry of `machines`.
    pub(super) fn processors(&mut self, top: &mut Map) -> Vec<Processor> {
        let is_calibrated = top.get("calibration").is_some();
        let calibrated = self.calibration(top);
        let path = top.path.key("machines");
        let mut machines = match top.take("machines") {
            Some(machines) => machines,
            None if is_calibrated => Node::Map(Vec::new()),
            None => return Vec::new(),
        };
        let entries = match &mut machines {
            Node::List(entries) => {
                entries.iter_mut().zip(0..).map(|(entry, index)| (entry, path.index(index))).collect()
            }
            entry => vec![(entry, path)],
        };
        let mut processors = Vec::new();
        for (entry, path) in entries {
            // The scenario's validation refuses any other shape.
            let Node::Map(fields) = entry else { continue };
            let mut machine = Map { path, entries: std::mem::take(fields) };
            processors.push(self.machine(&mut machine, calibrated));
            *fields = machine.entries;
        }
        top.set("machines", machines);
        processors
    }

    fn calibration(&mut self, top: &mut Map) -> Processor {
        let mut calibration = self.submap(top, "calibration");
        self.sort_keys(&mut calibration, (&["cores", "sync", "costs"], &[]));
        if let Some(sync) = calibration.take("sync") {
            let mut disk = self.submap(top, "disk");
            if disk.get("latency").is_some() {
                self.notes.push("disk.latency overrides the calibration's.".to_string());
            } else {
                disk.set("latency", sync);
            }
            top.set("disk", Node::Map(disk.entries));
        }
        self.processor(&mut calibration)
    }

    fn machine(&mut self, machine: &mut Map, calibrated: Processor) -> Processor {
        if let Some(Node::Scalar(link)) = machine.get("link")
            && let Some(bytes) = bytes_of_bits(link)
        {
            machine.set("link", Node::Scalar(bytes.to_string()));
        }
        let has_cores = machine.get("cores").is_some() || calibrated.millicores.is_some();
        let own = self.processor(machine);
        let cost_nanos = std::array::from_fn(|cost| own.cost_nanos[cost].or(calibrated.cost_nanos[cost]));
        if has_cores {
            machine.set("cores", Node::Scalar("1".to_string()));
        } else if cost_nanos != [None; 6] {
            self.checker
                .refuse(machine.path.clone(), invalid("costs need `cores`; CPU time is free without".to_string()));
        }
        if own.cost_nanos != [None; 6] && calibrated.cost_nanos != [None; 6] {
            self.notes.push(format!("{} overrides the calibration's.", machine.path.key("costs")));
        }
        Processor { millicores: own.millicores.or(calibrated.millicores), cost_nanos }
    }

    fn processor(&mut self, map: &mut Map) -> Processor {
        let millicores = self.value(map, "cores", millicores);
        let mut costs = self.submap(map, "costs");
        self.sort_keys(&mut costs, (&COST_NAMES, &[]));
        Processor { millicores, cost_nanos: COST_NAMES.map(|name| self.value(&mut costs, name, cost_nanos)) }
    }
}

/// Links are sold in bits: `10Gbit/s`, `10Gb/s` or `100 Mbps`. `None` for any other unit.
fn bytes_of_bits(text: &str) -> Option<u64> {
    let symbol = || text.trim_end_matches("/s").strip_suffix('b').filter(|count| count.ends_with(['k', 'K', 'M', 'G']));
    let count = ["bit/s", "bit", "bps"].iter().find_map(|unit| text.strip_suffix(unit)).or_else(symbol)?;
    cluster::config::parse_count(&count.replace(' ', "")).ok().map(|bits| bits.div_ceil(8))
}

fn millicores(text: &str) -> Result<u64, Flaw> {
    let millicores = text.parse::<f64>().ok().map(|cores| (1_000.0 * cores).round());
    match millicores.filter(|millicores| MILLICORES.contains(millicores)) {
        Some(millicores) => Ok(millicores as u64),
        None => Err(Flaw::NotUnderstood { text: text.to_string(), expected: "a number from 0.01 to 1024" }),
    }
}

fn cost_nanos(text: &str) -> Result<u64, Flaw> {
    let nanos = match parse_duration(text) {
        Ok(time) => time.as_nanos(),
        // A node's syntax has no zero.
        Err(_) if text == "0ns" => 0,
        Err(_) => 1_000 * u128::from(units::time(text)?),
    };
    if nanos > COST_NANOS_MAX {
        return Err(Flaw::OutOfBounds { text: text.to_string(), least: "0s".to_string(), most: "1s".to_string() });
    }
    Ok(nanos as u64)
}
