//! Files as other tools save them: MongoDB, DynamoDB, pandas, R, gzip and web APIs.

use std::io::Write as _;

use flate2::write::GzEncoder;

use super::Model;
use super::tests::{assert_starts, listed};

fn documents(text: impl AsRef<[u8]>, options: &str) -> Vec<String> {
    listed(text, options, Model::Documents)
}

#[test]
fn mongoexport_files_import_under_their_ids() {
    let row = r#"{"_id":{"$oid":"65e1"},"at":{"$date":{"$numberLong":"-86400000"}},"n":[{"$numberLong":"7"}]}"#;
    for key in ["_id", "_id.$oid", "/_id/$oid"] {
        assert_eq!(documents(row, &format!("f --key {key}")), [format!("1 65e1={row}")]);
    }
    let plain = r#"1 65e1={"_id":"65e1","at":"1969-12-31T00:00:00Z","n":[7]}"#;
    assert_eq!(documents(row, "f --key _id --plain-values"), [plain]);
    let uuid = r#"{"_id":{"$binary":{"base64":"AAECAwQFBgcICQoLDA0ODw==","subType":"04"}}}"#;
    assert_starts(documents(uuid, "f --key _id"), &["1 00010203-0405-0607-0809-0a0b0c0d0e0f="]);
    let id = "65e1c2a0aaaaaaaaaaaaaa01";
    let table = format!("_id,home.city,name,home.zip\nObjectId({id}),Oslo,Ada,0150\n");
    let nested = format!(r#"2 {id}={{"_id":"{id}","home":{{"city":"Oslo","zip":"0150"}},"name":"Ada"}}"#);
    assert_eq!(documents(table, "f.csv --key _id --nest --plain-values"), [nested]);
    assert_starts(
        documents("id,a,a.b\n", "f.csv --key id --nest"),
        &["line 1: --nest: the column `a` is also the parent"],
    );
}

#[test]
fn dynamodb_items_lose_their_type_wrappers() {
    let item =
        r#"{"pk":{"S":"a"},"sk":{"N":"1.50"},"m":{"M":{"l":{"L":[{"NULL":true},{"BOOL":false}]}}},"s":{"NS":["1"]}}"#;
    let expected = [r#"1 a/1.50={"pk":"a","sk":1.50,"m":{"l":[null,false]},"s":[1]}"#];
    for text in [format!(r#"{{"Item":{item}}}"#), format!(r#"{{"Items":[{item}],"Count":1}}"#)] {
        assert_eq!(documents(text, "f --key pk --key sk"), expected);
    }
    let lookalike = r#"{"pk":"a","size":{"S":"small"}}"#;
    assert_eq!(documents(lookalike, "f --key pk"), [format!("1 a={lookalike}")]);
}

#[test]
fn the_row_labels_of_pandas_and_r_become_a_column() {
    for text in [
        ",id,n\n1,a,.5\n2,b,\n",
        "\"\",\"id\",\"n\"\n\"1\",\"a\",0.5\n\"2\",\"b\",NA\n",
        "\"id\" \"n\"\n\"1\" \"a\" +0.5\n\"2\" \"b\" NA\n",
    ] {
        let expected = [r#"2 a={"index":"1","id":"a","n":0.5}"#, r#"3 b={"index":"2","id":"b","n":null}"#];
        assert_eq!(documents(text, "f --key id --type n=number"), expected, "{text}");
    }
    let by_column = documents(r#"{"id":{"0":"a","1":"b"}}"#, "f --key id");
    assert!(by_column[0].contains(r#"orient="records""#), "{by_column:?}");
}

#[test]
fn an_array_within_an_object_is_found_or_named() {
    let text =
        "{\"total\": 2, \"tags\": [{\"t\": \"]\"}], \"data\": [\n{\"id\": 1},\n{\"id\": 2}\n], \"next\": null}\n";
    let expected = [r#"2 1={"id":1}"#, r#"3 2={"id":2}"#];
    assert_eq!(documents(text, "f --key id"), expected);
    assert_eq!(documents(text, "f --key id --rows data"), expected);
    let pages = r#"{"r":{"items":[{"id":1}]},"more":true} {"r":{"items":[]}} {"r":{"items":[{"id":2}]}}"#;
    assert_eq!(documents(pages, "f --key id --rows r.items"), [r#"1 1={"id":1}"#, r#"1 2={"id":2}"#]);
    assert_starts(documents(text, "f --key id --rows rows"), &["line 4: --rows: found no member `rows`"]);
    let order = r#"{"lines":[{"id":1}],"id":9}"#;
    assert_eq!(documents(order, "f --key id"), [format!("1 9={order}")]);
}

#[test]
fn gzip_is_unpacked_and_a_truncated_archive_is_refused() {
    let member = |text: &str| {
        let mut encoder = GzEncoder::new(Vec::new(), Default::default());
        encoder.write_all(text.as_bytes()).unwrap();
        encoder.finish().unwrap()
    };
    let archive = [member("id\tn\n"), member("a\t1\n")].concat();
    assert_eq!(documents(&archive, "f.tsv.gz --key id"), [r#"2 a={"id":"a","n":"1"}"#]);
    assert_starts(
        documents(&archive[..archive.len() - 3], "f --key id"),
        &["cannot read the input: its gzip data is truncated"],
    );
}

#[test]
fn composite_keys_are_unambiguous_and_generated_ones_repeatable() {
    let text = "a,b\nx/y,z\nx,y/z\n";
    assert_starts(documents(text, "f --key a --key b"), &["2: the key field `a` contains the separator", "3 x/y/z="]);
    assert_starts(documents(text, "f --key a --key b --key-separator #"), &["2 x/y#z=", "3 x#y/z="]);
    let generated = documents("a\n1\n1\n", "f --generate-keys");
    assert!(generated[0][2..] < generated[1][2..], "{generated:?}");
    assert_eq!(generated, documents("a\n1\n1\n", "f --generate-keys"));
}

#[test]
fn a_time_before_1970_is_refused() {
    let rows = listed("id,day,t\na,1950-01-01,1\n", "f --key id --family f --time day", Model::Cells);
    assert_starts(rows, &["2: time `1950-01-01` is out of range"]);
}

#[test]
fn one_row_with_a_field_too_many_does_not_shift_the_columns() {
    let text = "\"id\",\"name\"\n\"1\",Lee, Bo\n\"2\",Ada\n";
    assert_starts(documents(text, "f --key id"), &["2: expected 2 fields", r#"3 2={"id":"2","name":"Ada"}"#]);
    assert_starts(documents("\"id\",\"name\"\n\"1\",Lee,Bo\n", "f --key id"), &["2: expected 2 fields"]);
}

#[test]
fn a_lone_row_with_an_array_keeps_its_fields_under_a_generated_key() {
    let order = r#"{"total":5,"items":[{"sku":"a"},{"sku":"b"}]}"#;
    let rows = documents(order, "f --generate-keys");
    assert!(rows.len() == 1 && rows[0].ends_with(order), "{rows:?}");
    assert_eq!(documents(order, "f --generate-keys --rows items").len(), 2);
    assert_eq!(documents(r#"{"items":[{"sku":"a"},{"sku":"b"}]}"#, "f --generate-keys").len(), 2);
}

#[test]
fn a_refusal_names_what_the_other_tool_wrote() {
    let carriage_returns = "{\"id\":1}\r{\"id\":2}\r";
    for (text, cause) in [
        (r#"{"id":1,"n":NaN}"#, "no NaN"),
        (carriage_returns, "carriage return"),
        ("```json\n", "Markdown"),
        (r#"{"columns":["id"],"data":[[1]]}"#, "pandas"),
    ] {
        let rows = documents(text, "f.jsonl --key id");
        assert!(rows[0].contains(cause), "{rows:?}");
    }
    assert_eq!(documents(carriage_returns, "f --key id --format json").len(), 2);
}
