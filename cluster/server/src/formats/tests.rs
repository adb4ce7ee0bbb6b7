//! Files as people save them, files with faults, and the round trip of every format.

use std::io::Cursor;

use bytes::Bytes;
use clap::Parser;
use engine::world::WallTime;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::Value;
use stormglass_node::cells::Address;
use stormglass_node::client::Expiry;

use super::*;

#[derive(Parser)]
struct Options {
    file: String,
    #[command(flatten)]
    input: InputArguments,
}

fn read(text: &[u8], options: &str, model: Model) -> (Vec<Row>, Option<Error>) {
    let Options { file, input } = Options::parse_from(["import"].into_iter().chain(options.split(' ')));
    let mut rows = Vec::new();
    let source: Box<dyn Read + Send> = Box::new(Cursor::new(text.to_vec()));
    let result = Reader::new((source, Path::new(&file)), &input, model, 7).and_then(|mut reader| {
        while let Some(row) = reader.next_row()? {
            rows.push(row);
        }
        Ok(())
    });
    (rows, result.err())
}

/// `LINE KEY=VALUE` for each write, `LINE: MESSAGE` for a bad row, and the message of a fatal error.
pub(super) fn listed(text: impl AsRef<[u8]>, options: &str, model: Model) -> Vec<String> {
    let (rows, failed) = read(text.as_ref(), options, model);
    let mut lines = Vec::new();
    for Row { line, puts } in rows {
        let name =
            |key: &Bytes| Address::of_key(key).map_or(String::from_utf8_lossy(key).into(), |cell| cell.to_string());
        let show = |put: &BatchPut| format!("{line} {}={}", name(&put.key), String::from_utf8_lossy(&put.value));
        lines.extend(
            puts.map_or_else(|bad| vec![format!("{line}: {}", bad.message)], |puts| puts.iter().map(show).collect()),
        );
    }
    lines.extend(failed.map(|failed| failed.to_string()));
    lines
}

#[track_caller]
pub(super) fn assert_starts(found: Vec<String>, expected: &[&str]) {
    let is_same =
        found.len() == expected.len() && found.iter().zip(expected).all(|(found, start)| found.starts_with(start));
    assert!(is_same, "{found:#?}");
}

#[test]
fn csv_reads_the_same_in_every_encoding_delimiter_and_line_ending() {
    for (delimiter, end) in [(",", "\n"), (";", "\r\n"), ("\t", "\r\n"), ("|", "\r")] {
        let text =
            format!("Key~ value~{end}{end}007~\"a,;{end}\"\"b\"~{end}~~{end}ü~'=5\" 😀~").replace('~', delimiter);
        let expected = [format!("3 007=a,;{end}\"b"), "6 ü='=5\" 😀".to_string()];
        let marked = format!("\u{feff}{text}");
        let little: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
        assert_eq!(listed(&little[2..], "- --encoding utf-16le", Model::Values), expected);
        for bytes in [text.into_bytes(), marked.into_bytes(), little, big] {
            assert_eq!(listed(bytes, "-", Model::Values), expected);
        }
    }
    assert_eq!(listed("sep=;\r\nkey;value\r\na;1,5", "-", Model::Values), ["3 a=1,5"]);
    assert_starts(
        listed("key, value\na,  1\nb, \"2\"", "-", Model::Values),
        &["2 a= 1", "3: column 2: remove the space"],
    );
    assert_eq!(listed("Title\r\nkey,value\r\na,1", "- --skip-lines 1", Model::Values), ["3 a=1"]);
    assert_eq!(listed(b"key,value\na,\x80\xfc", "- --encoding windows-1252", Model::Values), ["2 a=€ü"]);
}

#[test]
fn a_bad_csv_row_is_named_by_its_line_and_the_next_one_is_read() {
    let found = listed(b"key,value\na\nb,1,2\nc,\"1\"2\nd,\xfc\n,1\nkey,value\ne,1\n", "-", Model::Values);
    let fields = "expected 2 fields as in the header";
    let rest = ["6: the key is empty", "7: the row repeats", "8 e=1"];
    let first = [&format!("2: {fields}"), &format!("3: {fields}"), "4: text follows", "5: the text is not valid"];
    assert_starts(found, &[&first[..], &rest].concat());
    let lone_surrogate: Vec<u8> =
        "\u{feff}key,value\na,".encode_utf16().chain([0xd800, 10]).flat_map(u16::to_le_bytes).collect();
    assert_starts(listed(lone_surrogate, "-", Model::Values), &["2: the text is not valid"]);
}

#[test]
fn a_stray_quote_never_swallows_the_following_rows() {
    assert_starts(
        listed("key,value\na,1\nb,\"2\nc,3\n", "-", Model::Values),
        &["2 a=1", "line 3: a quoted field has no"],
    );
    assert_starts(listed("key,value\nb,\"2\nc,\"3\"\n", "-", Model::Values), &["line 2: text follows a closing quote"]);
}

#[test]
fn a_row_without_an_end_is_not_read_beyond_the_limit() {
    for start in ["key,value\na,\"", "\n{\"key\":\"", "[\n{\"key\":\""] {
        let endless: Box<dyn Read + Send> = Box::new(start.as_bytes().chain(io::repeat(b'x')));
        let mut reader = Reader::new((endless, Path::new("-")), &InputArguments::default(), Model::Values, 0).unwrap();
        assert!(reader.next_row().unwrap_err().to_string().starts_with("line 2: the row is longer than 32 MiB"));
    }
}

#[test]
fn csv_text_stays_text_unless_its_column_has_a_type() {
    let text = "id,zip,n,ok,tags\n1,007,1.50,TRUE,\"[1, 2]\"\n2,,,,\n3,1,\"1,5\",true,1\n";
    let found = listed(text, "- --key id --type n=number --type ok=boolean --type tags=json", Model::Documents);
    let first = r#"2 1={"id":"1","zip":"007","n":1.50,"ok":true,"tags":[1,2]}"#;
    let second = r#"3 2={"id":"2","zip":"","n":null,"ok":null,"tags":null}"#;
    assert_starts(found, &[first, second, "4: column `n`: expected a number"]);
}

#[test]
fn an_option_or_a_header_that_does_not_fit_fails_before_any_row() {
    for (text, options, model, message) in [
        ("a,b\n1,2", "- --key id", Model::Documents, "line 1: the header has no column `id`, only `a`, `b`"),
        ("id,name\n1,2", "-", Model::Documents, "line 1: unknown field `id`"),
        ("id,a,a\n1,2,3", "- --key id", Model::Documents, "line 1: the header has the column `a` twice"),
        ("id\n1", "- --key id --type n=number", Model::Documents, "line 1: --type: the column `n`"),
        ("{}", "- --delimiter ;", Model::Values, "--delimiter, --type and --nest apply only to CSV"),
        ("{}", "- --key id", Model::Cells, "in a wide keyspace, --key needs --family"),
        ("PK\x03\x04", "-", Model::Values, "the input is a zip archive"),
    ] {
        assert_starts(listed(text, options, model), &[message]);
    }
}

#[test]
fn json_is_read_as_lines_as_an_array_or_as_indented_objects() {
    let a = r#"a={"id":"a","n":1.0,"s":"] \" ,"}"#;
    let b = r#"7={"id":7}"#;
    let text = "{\"id\": \"a\", \"n\": 1.0, \"s\": \"] \\\" ,\"}";
    let found = |text: String| listed(text, "x.json --key id", Model::Documents);
    assert_eq!(found(format!("{text}\r\n\r\n{{\"id\":7}}")), [format!("1 {a}"), format!("3 {b}")]);
    assert_eq!(found(format!("[\n{text},\n{{\n\"id\":7}}]")), [format!("2 {a}"), format!("3 {b}")]);
    assert_eq!(found(format!("{{\n\"id\":7\n}}\n{text}")), [format!("1 {b}"), format!("4 {a}")]);
}

#[test]
fn a_bad_json_row_is_named_by_its_line_and_a_truncated_array_fails() {
    let rows =
        [r#"{"key":"a"}"#, r#"{"key":"a",}"#, "7", r#"{"key":"a","value":1,"ttl":1}"#, r#"{"key":[],"value":1}"#];
    let expected = [
        "1: the field `value` is",
        "2: invalid JSON",
        "3: expected a JSON object",
        "4: unknown field `ttl`",
        "5: the key",
    ];
    assert_starts(listed(rows.join("\n"), "-", Model::Values), &expected);
    let found = listed(format!("[{}", rows.join(",\n")), "-", Model::Values);
    assert_starts(found, &[&expected[..], &["line 5: the input ends before the closing `]`"]].concat());
}

#[test]
fn fields_become_cells_and_an_edited_document_overrides_its_original() {
    let text = "id,at,t,w\ns1,1970-01-01T00:00:02Z,21.4,\ns2,5m,1,1";
    let expected = ["2 s1 f:t@2000000=21.4", "2 s1 f:w@2000000=", "3: invalid time `5m`"];
    assert_starts(listed(text, "- --key id --family f --time at", Model::Cells), &expected);
    assert_eq!(listed("row,family,qualifier,value\nr,f,q,v", "-", Model::Cells), ["2 r f:q@7=v"]);
    assert_eq!(listed(r#"{"key":"a","document":[2],"original":"[\n1]"}"#, "-", Model::Documents), ["1 a=[2]"]);
}

/// Arbitrary bytes, or text made of the pieces that formats treat specially.
fn bytes() -> impl Strategy<Value = Bytes> {
    let pieces =
        ["=", "+", "-", "@", "'", "\"", ",", ";", "\t", "\r", "\n", " ", "\\", "\0", "\u{feff}", "é", "a", "null", "]"];
    prop_oneof![1 => vec(any::<u8>(), 0..8), 4 => vec(select(pieces.to_vec()), 0..5).prop_map(|pieces| pieces.concat().into())]
        .prop_map(Bytes::from)
}

fn row(model: Model) -> impl Strategy<Value = (Bytes, Bytes)> {
    let space = || select(vec!["", "", " ", "\n", "\r\n\t"]);
    let key = bytes().prop_filter("a key is not empty", |key| !key.is_empty());
    let shape = (0..5, space(), space());
    (key, bytes(), bytes(), any::<u64>(), shape).prop_map(move |(key, value, qualifier, timestamp, (shape, a, b))| {
        let text = Value::from(String::from_utf8_lossy(&value));
        match (model, shape) {
            (Model::Cells, _) => (Address { row: key, family: "-f".to_string(), qualifier, timestamp }.key(), value),
            (Model::Documents, 0) => (key, format!("{a}{text}{b}").into()),
            (Model::Documents, 1) => (key, format!("\u{feff}null{b}").into()),
            (Model::Documents, 2) => (key, format!("{a}-1.50e0").into()),
            (Model::Documents, _) => (key, format!("{{{a}\"z\":{b}[{text}, 1.0],\"\\u0061\":{{}}}}").into()),
            _ => (key, value),
        }
    })
}

fn keyspace() -> impl Strategy<Value = (Model, Vec<BatchPut>)> {
    let put = |model| {
        (row(model), proptest::option::of(1..1_u64 << 52)).prop_map(move |((key, value), micros)| {
            let expiry = micros.filter(|_| model != Model::Cells).map(|micros| Expiry::At(WallTime { micros }));
            BatchPut::new(key, value).with_expiry(expiry)
        })
    };
    select(vec![Model::Values, Model::Documents, Model::Cells])
        .prop_flat_map(move |model| (Just(model), vec(put(model), 0..6)))
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn export_then_import_is_the_identity((model, rows) in keyspace()) {
        for format in [Format::Jsonl, Format::Json, Format::Csv] {
            let encoder = Encoder::new(format, model);
            let (first, second) = rows.split_at(rows.len() / 2);
            let (first, second) = (encoder.rows(first, true).unwrap(), encoder.rows(second, first.is_empty()).unwrap());
            let file = [encoder.start().as_bytes(), &first, &second, encoder.end().as_bytes()].concat();
            let (read, failed) = read(&file, "-", model);
            prop_assert!(failed.is_none(), "{failed:?}");
            let read: Vec<_> = read.into_iter().flat_map(|row| row.puts.unwrap()).collect();
            prop_assert_eq!(&read, &rows);
            prop_assert!(format != Format::Json || serde_json::from_slice::<Value>(&file).is_ok());
        }
    }

    #[test]
    fn no_csv_field_starts_a_formula_whichever_delimiter_a_spreadsheet_assumes((model, rows) in keyspace()) {
        let file = Encoder::new(Format::Csv, model).rows(&rows, true).unwrap();
        for delimiter in *b",;\t" {
            let mut builder = csv::ReaderBuilder::new();
            for record in builder.delimiter(delimiter).has_headers(false).flexible(true).from_reader(&file[..]).records() {
                let record = record.unwrap();
                prop_assert!(!record.iter().any(|field| field.trim_start().starts_with(['=', '+', '-', '@'])), "{record:?}");
            }
        }
    }

    #[test]
    fn no_input_panics(start in select(vec!["", "[", "{", "key,value\n", "key;value;escaped\r"]), rest in vec(bytes(), 0..8)) {
        read(&[start.as_bytes(), &rest.concat()].concat(), "-", Model::Values);
    }
}

#[test]
fn a_small_number_is_no_expiry_time() {
    let file = "key,value,expires\na,1,46388\nb,2,1830000000\nc,3,@1830000000s\nd,4,";
    assert_starts(listed(file, "-", Model::Values), &["2: ambiguous time", "3: ambiguous time", "4 c=3", "5 d=4"]);
}
