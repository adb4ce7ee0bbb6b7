//! Imports that need the user's attention, and exports whose name states their format.

use std::time::Duration;
use std::{fs, thread};

use serde_json::Value;

use crate::http::served::Served;
use crate::support::{ClusterFiles, stormglass};

#[test]
fn a_corrected_file_resumes() {
    let served = Served::new();
    let file = served.folder.path().join("rows.csv");
    let rows = |bad: &str| {
        let row =
            |number: usize| format!("k{},{}\n", number % 390, if number % 50 == 7 && number > 100 { bad } else { "1" });
        format!("id,n\n{}", String::from_iter((0..400).map(row)))
    };
    let import = format!(
        "import {} --key id --last-wins --type n=number --max-errors 3 --batch-size 8 --concurrency 2",
        file.display()
    );
    fs::write(&file, rows("n/a")).unwrap();
    assert_eq!(served.command(&import).code, 2);
    fs::write(&file, rows("0")).unwrap();
    let summary: Value = serde_json::from_str(&served.must(&format!("{import} --resume"))).unwrap();
    assert_eq!(["imported", "rejected", "resumed_after"].map(|field| summary[field].as_u64().unwrap()), [400, 0, 98]);
    assert_eq!(served.must("scan --all").lines().count(), 390);
}

#[test]
fn a_repeated_key_is_a_bad_row_unless_the_last_may_win() {
    let folder = tempfile::tempdir().unwrap();
    let served = Served::new();
    let file = folder.path().join("orders.csv");
    fs::write(&file, "key,value\nada,tea\nbob,jam\nada,rum\n").unwrap();
    for command in ["batch put --file", "import"] {
        let refused = served.command(&format!("{command} {}", file.display()));
        assert_eq!(refused.code, 2, "{command}");
    }
    assert!(served.must("get ada").contains("tea"));
    served.must(&format!("import {} --last-wins", file.display()));
    assert!(served.must("get ada").contains("rum"));
}

#[test]
fn an_import_that_began_before_the_cluster_formed_resumes() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let file = folder.path().join("rows.csv");
    let rows = |last: &str| {
        let good: String = (0..40).map(|number| format!("k{number},1\n")).collect();
        format!("id,n\n{good}last,{last}\n")
    };
    let import = |more: &str| {
        let options = "--key id --type n=number --max-errors 0 --batch-size 8 --timeout 30s --json";
        let words = format!("import {} {options} --node {} {more}", file.display(), cluster.address(1));
        stormglass(&words.split_whitespace().collect::<Vec<_>>())
    };
    fs::write(&file, rows("n/a")).unwrap();
    let _first = cluster.serve(1);
    let (stopped, _others) = thread::scope(|scope| {
        let early = scope.spawn(|| import(""));
        thread::sleep(Duration::from_millis(500));
        let others = [cluster.serve(2), cluster.serve(3)];
        (early.join().unwrap(), others)
    });
    assert_eq!(stopped.code, 2, "{stopped:?}");
    assert!(folder.path().join("rows.csv.import-checkpoint").exists(), "{stopped:?}");

    fs::write(&file, rows("0")).unwrap();
    let resumed = import("--resume");
    assert_eq!(resumed.code, 0, "{resumed:?}");
    let summary: Value = serde_json::from_str(&resumed.out).unwrap();
    assert_eq!(summary["imported"], 41, "{summary}");
}

#[test]
fn an_export_writes_the_format_that_its_name_states_or_refuses() {
    let served = Served::new();
    served.keyspace("copy", "lww");
    served.must("put k a,=1\tb");
    let path = |name: &str| served.folder.path().join(name).display().to_string();
    served.must(&format!("export {}", path("rows.tsv.gz")));
    assert!(fs::read(path("rows.tsv.gz")).unwrap().starts_with(b"\x1f\x8b"));
    served.must(&format!("import {} --format tsv --keyspace copy", path("rows.tsv.gz")));
    assert!(served.must("get k --keyspace copy").contains(r#""a,=1\tb""#));
    for name in ["rows.xlsx", "rows.csv.zst"] {
        assert_eq!(served.command(&format!("export {}", path(name))).code, 2, "{name}");
    }
}
