//! Imports that need the user's attention, and exports whose name states their format.

use std::fs;

use serde_json::Value;

use crate::http::served::Served;

#[test]
fn a_corrected_file_resumes_and_replaced_rows_are_reported() {
    let served = Served::new();
    let file = served.folder.path().join("rows.csv");
    let rows = |bad: &str| {
        let row =
            |number: usize| format!("k{},{}\n", number % 390, if number % 50 == 7 && number > 100 { bad } else { "1" });
        format!("id,n\n{}", String::from_iter((0..400).map(row)))
    };
    let import =
        format!("import {} --key id --type n=number --max-errors 3 --batch-size 8 --concurrency 2", file.display());
    fs::write(&file, rows("n/a")).unwrap();
    assert_eq!(served.command(&import).code, 2);
    fs::write(&file, rows("0")).unwrap();
    let summary: Value = serde_json::from_str(&served.must(&format!("{import} --resume"))).unwrap();
    assert_eq!(
        ["imported", "rejected", "replaced", "resumed_after"].map(|field| summary[field].as_u64().unwrap()),
        [400, 0, 10, 98]
    );
    assert_eq!(served.must("scan --all").lines().count(), 390);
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
