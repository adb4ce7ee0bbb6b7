//! Prints what the service logs through `tracing` or `log`, with the virtual time and the node.
//!
//! `STORMGLASS_LOG` selects levels and targets, as in `info,my_crate=debug`. Only the runs that are shown or saved print.

use std::any::Any;
use std::{fmt, io};

use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::prelude::*;

const VARIABLE: &str = "STORMGLASS_LOG";

fn write_prefix(writer: &mut Writer<'_>) -> fmt::Result {
    write!(writer, "{:>13}", stormglass_harness::log_prefix())
}

/// The other runs format their lines too, so that a side effect of logging cannot make a run differ from its replay.
pub(crate) fn start(is_shown: bool) -> Option<Box<dyn Any>> {
    let text = std::env::var(VARIABLE).ok().filter(|text| !text.is_empty())?;
    let targets: Targets = text.parse().unwrap_or_else(|error| panic!("{VARIABLE} is invalid: {error}"));
    let output = move || -> Box<dyn io::Write> { if is_shown { Box::new(io::stderr()) } else { Box::new(io::sink()) } };
    let prefix: fn(&mut Writer<'_>) -> fmt::Result = write_prefix;
    let lines = tracing_subscriber::fmt::layer().with_ansi(false).with_timer(prefix).with_writer(output);
    Some(Box::new(tracing_subscriber::registry().with(lines).with(targets).set_default()))
}
