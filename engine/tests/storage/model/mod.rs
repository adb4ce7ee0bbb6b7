//! Any sequence of operations on the whole API, with flushes, merges, reopenings under other options, kills and power
//! losses between them, against an ordered map that knows every version.
//!
//! ```text
//!   steps    operations as values, generated and shrunk by proptest
//!   oracle   the expected results
//!   play     runs both, comparing each step's reads and the final state
//! ```
//!
//! `MODEL_CASES=5000 cargo test -p engine` runs more than the default 128 cases, or 512 with `THOROUGH`.

pub(crate) mod oracle;
mod play;
pub(crate) mod steps;

use proptest::collection::vec;
use proptest::prelude::*;

use crate::support::run;

fn cases() -> u32 {
    let default = if std::env::var_os("THOROUGH").is_some() { 512 } else { 128 };
    std::env::var("MODEL_CASES").ok().and_then(|cases| cases.parse().ok()).unwrap_or(default)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: cases(), failure_persistence: None, max_shrink_iters: 1_500, ..ProptestConfig::default() })]

    #[test]
    fn the_engine_behaves_like_an_ordered_map_that_remembers_every_version(
        options in steps::options(),
        steps in vec(steps::step(), 1..160),
    ) {
        run(play::play(options, steps));
    }

    #[test]
    fn a_commit_fails_exactly_if_it_conflicts(
        options in steps::options(),
        transactions in vec(steps::transaction(), 1..20),
    ) {
        run(play::play(options, transactions.concat()));
    }
}
