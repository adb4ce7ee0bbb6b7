//! The staleness curve against a Monte Carlo simulation of the paper's model, which shares no code with the simulator,
//! and the recommendation against the targets.

use cluster::coordinator::Level;
use engine::world::Rng;

use super::*;

const SYNC_MEDIAN_MICROS: f64 = 5_000.0;
const SYNC_P99_MICROS: f64 = 40_000.0;
const HOP_MICROS: f64 = 50.0;

/// The scenario format's latency distribution: linear between these quantiles.
fn draw_sync_micros(rng: &mut Rng) -> f64 {
    let (median, p99) = (SYNC_MEDIAN_MICROS, SYNC_P99_MICROS);
    let quantiles = [
        (0.0, median / 2.0),
        (0.5, median),
        (0.9, median + (p99 - median) / 4.0),
        (0.99, p99),
        (0.999, 2.0 * p99),
        (1.0, 4.0 * p99),
    ];
    let drawn = rng.below(1 << 30) as f64 / f64::from(1 << 30);
    let pair = quantiles.windows(2).find(|pair| drawn < pair[1].0).unwrap();
    pair[0].1 + (pair[1].1 - pair[0].1) * (drawn - pair[0].0) / (pair[1].0 - pair[0].0)
}

/// The WARS model. Each replica has a delay for the Write, its Acknowledgement, the Read and its reSponse. A write commits with the
/// `writes`-th acknowledgement, and a read is stale if it reached each of the first `reads` responders before the write did.
fn wars(replicas: usize, (reads, writes): (usize, usize), age_micros: f64, rng: &mut Rng) -> f64 {
    const TRIALS: u32 = 20_000;
    let mut stale = 0;
    for _ in 0..TRIALS {
        let stored: Vec<f64> = (0..replicas).map(|_| HOP_MICROS + draw_sync_micros(rng)).collect();
        let mut acknowledged: Vec<f64> = stored.iter().map(|micros| micros + HOP_MICROS).collect();
        acknowledged.sort_by(f64::total_cmp);
        // R and S are constant, so any replicas may respond first.
        stale += u32::from(
            stored[..reads].iter().all(|micros| *micros > acknowledged[writes - 1] + age_micros + HOP_MICROS),
        );
    }
    f64::from(stale) / f64::from(TRIALS)
}

/// The model assumes independent delays, and that the choice of responders does not depend on them. That holds where syncs dominate.
#[test]
fn the_staleness_curve_agrees_with_the_wars_model() {
    let text = "network: { latency: 50us }\ndisk: { latency: { median: 5ms, p99: 40ms } }\nworkload: { keys: 9 }";
    let file = WorkloadFile::parse("w.yaml", text).unwrap();
    let mut rng = Rng::from_seed(7);
    let runs = if std::env::var_os("THOROUGH").is_some() { 20 } else { 5 };
    for (reads, writes) in [(1, 1), (1, 2), (2, 1)] {
        let quorums = Quorums { replication: 3, read: Level::Number(reads), write: Level::Number(writes) };
        let trials: Vec<Trial> =
            (1..=runs).flat_map(|seed| staleness::run(&file, quorums, 4_000, seed).unwrap()).collect();
        let curve = staleness::curve(&file, &trials);
        assert!(curve.len() >= 10 && curve[0].stale_share > 0.15, "{curve:?}");
        let mut error_sum = 0.0;
        for point in &curve {
            let expected = wars(3, (reads.into(), writes.into()), point.age_micros as f64, &mut rng);
            // Three and a half standard errors, because there are 36 points.
            let margin = 0.01 + 3.5 * (expected * (1.0 - expected) / point.reads as f64).sqrt();
            assert!(
                (point.stale_share - expected).abs() <= margin,
                "{quorums}: {point:?}, but the model has {expected}"
            );
            println!("{quorums} after {} us: {:.3}, model {expected:.3}", point.age_micros, point.stale_share);
            error_sum += point.stale_share - expected;
        }
        assert!((error_sum / curve.len() as f64).abs() < 0.015, "{quorums}: the errors sum to {error_sum}");
    }
}

fn report_for(target: &str, targets: &str) -> (WorkloadFile, Report) {
    let text = format!(
        "cluster: {{ zones: {{ n1: eu, n2: us, n3: asia }} }}\nnetwork: {{ between_data_centres: 30ms }}\n\
         workload: {{ keys: 1M, rate: 40, target: {target} }}\ntargets: {{ {targets} }}"
    );
    let file = WorkloadFile::parse("w.yaml", &text).unwrap();
    let report = report(&file, 1, 1, &Work::QUIET).unwrap();
    (file, report)
}

#[test]
fn a_distant_quorum_gives_way_to_the_staleness_and_loss_that_the_targets_allow() {
    let (file, report) = report_for("lww", "p99: 20ms, staleness: { after: 100ms, share: 2% }, loss: recent");
    let chosen = &report.choices[report.recommended.unwrap()];
    assert_eq!(chosen.quorums.to_string(), "3 one/one");
    assert_eq!(chosen.degraded_served_share, Some(1.0));
    // Two of three nodes are 30 ms away from the write.
    assert!((0.5..0.8).contains(&chosen.staleness[1].stale_share), "{:?}", chosen.staleness);
    let own = &report.choices[0];
    assert!(own.misses == ["p99"] && own.writes.unwrap().p50_micros >= 60_000 && own.lost_writes == Some(0), "{own:?}");
    assert!(report.advice(&file, String::new()).recommendation.ends_with("may then lose recent writes."));
}

#[test]
fn large_values_on_a_slow_link_are_measured_without_overloading_it() {
    let text = "machines: { link: 1MB/s }\nworkload: { keys: 9, rate: 2, value_bytes: 100kB }";
    let file = WorkloadFile::parse("w.yaml", text).unwrap();
    let quorums = Quorums { replication: 3, read: Level::ONE, write: Level::ONE };
    let samples = runs::run(&file, Quorums { write: Level::Quorum, ..quorums }, 1).unwrap();
    let writes = Latency::of(&samples.write_micros).unwrap();
    // Two copies share the link for 200 ms.
    assert!(
        samples.failed == 0 && writes.requests > 70 && (190_000..260_000).contains(&writes.p50_micros),
        "{writes:?}"
    );
    let curve = staleness::curve(&file, &staleness::run(&file, quorums, 200, 1).unwrap());
    let after = |micros: u64| curve.iter().find(|point| point.age_micros > micros).unwrap().stale_share;
    assert!(after(80_000) > 0.5 && after(450_000) < 0.1, "{curve:?}");
}

#[test]
fn targets_that_nothing_meets_get_no_recommendation() {
    let (file, report) = report_for("linearizable", "p99: 20ms");
    let advice = report.advice(&file, String::new());
    assert!(advice.finding == Finding::Misses && advice.steps.is_empty());
    assert!(
        advice
            .recommendation
            .starts_with("No setting meets the targets. The closest is 3 replicas with reads at quorum")
    );
}

#[test]
fn a_shrunk_value_takes_as_long_as_the_real_one() {
    let text = "machines: { link: 10MB/s }\nworkload: { keys: 9, rate: 2, value_bytes: 1MB }";
    let file = WorkloadFile::parse("w.yaml", text).unwrap();
    let writes = Latency::of(&runs::run(&file, Quorums::of(&file), 1).unwrap().write_micros).unwrap();
    // Two copies share the link for 200 ms.
    assert!((190_000..260_000).contains(&writes.p50_micros), "{writes:?}");
}
