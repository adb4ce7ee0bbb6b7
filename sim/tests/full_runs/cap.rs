//! The runs behind the CAP report give the same results with any number of jobs, and count each stale read once.

use cluster::coordinator::Level;
use parking_lot::Mutex;
use reports::cap::CapRun;
use sim::cap::{Case, Condition, Done, Keys, Settings, survey_cases};

const SETTINGS: Settings = Settings { seed: 3, duration_micros: Settings::DURATION_MICROS_MIN };

fn at_level_one(fault: Condition) -> Case {
    Case { nodes: 3, read: Level::ONE, write: Level::ONE, fault, keys: Keys::Rows }
}

#[test]
fn jobs_change_no_result_and_what_is_done_is_not_done_again() {
    let cells = [Condition::None, Condition::Flapping].map(at_level_one);
    let heard = Mutex::new(Done::new());
    let hear = |cell: usize, run: u64, measured: &CapRun| {
        heard.lock().insert((cells[cell].to_string(), run), measured.clone());
    };
    let one = survey_cases(&cells, &SETTINGS, 2, 1, &Done::new(), &hear);
    let done = heard.into_inner();
    assert_eq!((one.len(), one[0].len(), done.len()), (2, 2, 4));
    let nothing = |cell: usize, run: u64, _: &CapRun| panic!("{cell} {run} was repeated");
    assert_eq!(survey_cases(&cells, &SETTINGS, 2, 2, &done, &nothing), one);
    assert_eq!(survey_cases(&cells, &SETTINGS, 2, 2, &Done::new(), &|_, _, _| {}), one);
}

#[test]
fn every_stale_read_is_among_those_of_its_age() {
    let cell = at_level_one(Condition::MinorityCutOff);
    let measured = cell.measure(&SETTINGS, 0);
    assert!(measured.stale > 0, "reads at level one are stale on the isolated side");
    let classes = measured.reads_by_age.iter().zip(&measured.stale_by_age);
    assert!(classes.clone().all(|(reads, stale)| stale <= reads), "{measured:?}");
    assert_eq!(measured.stale_by_age.iter().sum::<u64>(), measured.stale);
    assert_eq!(measured.reads_by_age.iter().sum::<u64>(), measured.examined);
    assert_eq!(measured, cell.measure(&SETTINGS, 0));
}

#[test]
fn skew_and_a_lost_disk_lose_writes_only_where_theory_allows_it() {
    let lost = |name: &str| {
        let case = Case::all().into_iter().find(|case| case.to_string() == name).expect("a cell of the report");
        let runs = [0, 1, 2].map(|run| case.measure(&SETTINGS, run));
        assert!(runs.iter().all(|run| run.kept > 100 && run.unsettled.is_none()), "{name}: {runs:?}");
        runs.iter().map(|run| run.lost).sum::<u64>()
    };
    for name in ["n3-one-one-skewed-clocks", "n3-one-one-lost-disk"] {
        assert!(lost(name) > 0, "{name}");
    }
    for name in ["n3-one-quorum-lost-disk", "n3-registers-lost-disk", "n3-registers-skewed-clocks"] {
        assert_eq!(lost(name), 0, "{name}");
    }
}
