//! Index queries and cell retention on three real nodes. The parts share one cluster.

use serde_json::{Value, json};

use crate::support::{ClusterFiles, Printed, stormglass, wait_until};

struct Commands(String);

impl Commands {
    /// Runs a command whose arguments contain no spaces.
    fn attempt(&self, line: &str) -> Printed {
        stormglass(&line.split(' ').chain(["--node", &self.0]).collect::<Vec<_>>())
    }

    fn run(&self, line: &str) -> Printed {
        let printed = self.attempt(line);
        assert_eq!(printed.code, 0, "{line:.200}: {}", printed.err);
        printed
    }

    fn documents(&self, keyspace: &str, documents: &[(&str, Value)]) {
        self.run(&format!("keyspace create {keyspace} --kind document"));
        for (key, document) in documents {
            self.run(&format!("document put {key} {document} --keyspace {keyspace}"));
        }
    }

    /// The keys that a query finds. They must be the same in pages of one.
    fn keys(&self, query: &str) -> String {
        let keys = |out: &str| out.lines().map(|line| &line[..line.find('\t').unwrap()]).collect::<String>();
        let (mut paged, mut after) = (String::new(), Some(String::new()));
        while let Some(position) = after {
            let page = self.run(&format!("document query {query} --limit 1{position}"));
            assert!(page.out.lines().count() <= 1);
            paged += &keys(&page.out);
            after = page
                .err
                .split_once("--after ")
                .map(|(_, rest)| format!(" --after={}", &rest[..rest.find(',').unwrap()]));
        }
        assert_eq!(keys(&self.run(&format!("document query {query} --all")).out), paged);
        paged
    }
}

#[test]
fn queries_and_retention_give_the_right_answers() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = ClusterFiles::new(folder.path(), 3, "");
    let _servers = [1, 2, 3].map(|node| cluster.serve(node));
    let commands = Commands(cluster.address(1));
    wait_until("the metadata group has a leader", || commands.attempt("keyspace create first").code == 0);
    a_second_index_changes_no_answer(&commands);
    long_values_and_large_arrays_sort_by_value(&commands);
    filters_fields_and_counts(&commands);
    expired_cells_stay_expired(&commands);
}

fn a_second_index_changes_no_answer(commands: &Commands) {
    commands.documents("tagged", &[("a", json!({ "tags": ["red", "big"] }))]);
    commands.run("keyspace index create tagged by-tag --on tags --each");
    commands.run("keyspace index create tagged a-tag --on tags");
    assert_eq!(commands.keys("tags --equals red --keyspace tagged"), "a");
    assert_eq!(commands.keys("a-tag --equals red --keyspace tagged"), "");
}

fn long_values_and_large_arrays_sort_by_value(commands: &Commands) {
    let long = |end: &str| json!({ "v": format!("{}{end}", "x".repeat(600)) });
    let many = |first: u32| json!({ "v": Vec::from_iter((0..6_000).map(|number| first + 2 * number)) });
    let numbers = [("f", many(100)), ("g", json!({ "v": [50, 200] })), ("h", many(0)), ("i", json!({ "v": 101 }))];
    let strings = [("a", long("3")), ("b", long("1")), ("c", long("2")), ("d", json!({ "v": "y" })), ("e", long(""))];
    commands.documents("sorted", &[&strings[..], &numbers].concat());
    commands.run("keyspace index create sorted v --on v --range --each");
    assert_eq!(commands.keys("v --from a --keyspace sorted"), "ebcad");
    assert_eq!(commands.keys("v --from 0 --keyspace sorted"), "hgfi");
    assert_eq!(commands.keys("v --from 101 --until 103 --keyspace sorted"), "ifh");
    assert_eq!(commands.keys("v --equals 50 --keyspace sorted"), "hg");
    // A rewritten document gets a new summary.
    commands.run(&format!("document put f {} --keyspace sorted", many(1)));
    assert_eq!(commands.keys("v --equals 101 --keyspace sorted"), "fi");
}

fn filters_fields_and_counts(commands: &Commands) {
    let person = |city, age| json!({ "city": city, "age": age, "name": "n" });
    let people =
        [("a", person("Oslo", 70)), ("b", person("Oslo", 9)), ("c", person("Rome", 30)), ("d", person("Oslo", 30))];
    commands.documents("people", &people);
    commands.run("keyspace index create people city --on city");
    commands.run("keyspace index create people both --on city --on age --range");
    assert_eq!(commands.keys("both --equals Oslo --keyspace people"), "bda");
    assert_eq!(commands.keys(r#"both --from ["Oslo",18] --keyspace people"#), "da");
    assert_eq!(commands.attempt("keyspace index create people each --on city --on age --each").code, 2);
    let oslo = "city --equals Oslo --keyspace people";
    assert_eq!(commands.keys(&format!("{oslo} --where age>=30")), "ad");
    let run = |options: &str| commands.run(&format!("document query {oslo} {options}")).out;
    assert_eq!(run("--where age>9 --where age!=70 --field age"), "d\t{\"age\":30}\n");
    assert_eq!([run("--count"), run("--count --where age<0 --json")], ["3\n", "{\"count\":0}\n"]);
    for wrong in ["--where age", "--where age==1", "--where age=[1]", "--count --limit 1", "--field /~"] {
        assert_eq!(commands.attempt(&format!("document query {oslo} {wrong}")).code, 2, "{wrong}");
    }
}

fn expired_cells_stay_expired(commands: &Commands) {
    commands.run("keyspace create wide --kind wide --family f:versions=1 --family g:age=1h");
    let put = |cell: &str| commands.run(&format!("cell put r {cell} --keyspace wide"));
    for cell in ["f:x 1", "f:x 2", "f:x 3", "g:x old --at 2h"] {
        put(cell);
    }
    commands.run("keyspace alter wide --family f:versions=5 --family g");
    put("f:x 4");
    put("g:x late --at 3h");
    let read = commands.run("cell get r --keyspace wide --consistency all").out;
    assert_eq!(Vec::from_iter(read.lines().filter_map(|line| line.rsplit('\t').next())), ["4", "3", "late"]);
}
