//! The size of the ping workload, and its measurement, for the programs that compare the simulators' packages.
//!
//! The simulators take turns, so that a busy machine slows them alike.

use std::time::Instant;

pub const PINGS: u32 = 10_000;
pub const PAYLOAD: [u8; 64] = [7; 64];
pub const PORT: u16 = 7;
const ROUNDS: usize = 5;

/// Prints a table. Each function runs the workload with a number of clients.
pub fn compare<const N: usize>(names: [&str; N], simulators: [fn(u8); N]) {
    println!("round trips per second, median of {ROUNDS}\nclients{}", names.map(|name| format!("{name:>12}")).concat());
    for clients in [1, 16] {
        let rate = |run: fn(u8)| {
            let began = Instant::now();
            run(clients);
            (f64::from(PINGS) * f64::from(clients) / began.elapsed().as_secs_f64()) as u64
        };
        let rounds = [(); ROUNDS].map(|()| simulators.map(rate));
        let median = |simulator: usize| {
            let mut rates = rounds.map(|round| round[simulator]);
            rates.sort_unstable();
            format!("{:12}", rates[ROUNDS / 2])
        };
        println!("{clients:7}{}", (0..N).map(median).collect::<String>());
    }
}
