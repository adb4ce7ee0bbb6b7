//! Traces as programs and spreadsheets write them,
//! and traces drawn from known distributions.

use engine::world::Rng;
use stormglass_runner::scenario::KeyDistribution;
use stormglass_runner::workload::keys::KeyChooser;

use super::*;

const TRACE: &str =
    "time,operation,key,value_bytes\n0,put,a,1000\n0.25,get,a,\n0.5,get,b,\n0.75,put,c,2000\n1,delete,a,\n";

fn profile(text: &str) -> Result<Profile, String> {
    read(text.as_bytes(), std::io::empty(), &|_| {})
}

#[test]
fn a_trace_gives_its_rate_mix_keys_and_sizes() {
    let profile = profile(TRACE).unwrap();
    assert_eq!((profile.rate, profile.keys, profile.mix), (Some(4), 3, [400, 400, 200]));
    assert_eq!((profile.key_bytes, profile.value_bytes), (Some(1), Some(1_500)));
}

#[test]
fn a_stray_time_is_refused_and_a_tiny_rate_is_named() {
    let rows: String = (0..500).map(|second| format!("{},get,a\n", 1_700_000_000 + second)).collect();
    assert_eq!(profile(&format!("time,op,key\n{rows}")).unwrap().rate, Some(1));
    for stray in ["0", "1800000000"] {
        let error = profile(&format!("time,op,key\n{rows}{stray},get,a\n")).unwrap_err();
        assert!(error.contains("remove the stray rows"), "{error}");
    }
    let slow = profile("time,op,key\n0,get,a\n60,get,a\n").unwrap();
    assert!(slow.notes.iter().any(|note| note.contains("less than the lowest rate")), "{slow:?}");
}

#[test]
fn reads_give_the_size_if_no_write_does_and_uneven_sizes_are_named() {
    let reads = profile("op,key,size\nget,a,100\nget,b,miss\nget,c,0\nget,d,100\nget,e,100\nget,f,9700\n").unwrap();
    assert_eq!(reads.value_bytes, Some(2_500));
    assert!(reads.notes.iter().any(|note| note.starts_with("The largest value has 9,700 bytes.")), "{reads:?}");
    assert_eq!(profile(&TRACE.replace("get,b,", "get,b,7")), profile(TRACE));
}

#[test]
fn a_trace_reads_the_same_however_it_was_saved() {
    let with_times = |name: &str, times: [&str; 5]| {
        let rows = TRACE.lines().zip([name].into_iter().chain(times));
        rows.map(|(row, time)| format!("{time},{}\n", row.split_once(',').unwrap().1)).collect::<String>()
    };
    for text in [
        format!("\u{feff}{}", TRACE.replace('\n', "\r\n")),
        TRACE.replace('\n', "\r"),
        TRACE.replace(',', ";").replace('.', ",").replace("1000", "1.000"),
        TRACE.replace(',', "\t").replace("2000", "2kB"),
        TRACE.replace(',', " , ").replace("put", "PUT").replace("value_bytes", "Value Size (bytes)"),
        format!("Exported on Monday, by \"ops\n\n{TRACE},,,\n# the end\n"),
        TRACE.replace("0.5,", "time,operation,key,value_bytes\n0.5,").replace("1000", "\"1,000.00\""),
        TRACE.replace("2000", "2.000E+03"),
        with_times("time_days", ["46095", "46095.000003", "46095.000006", "46095.000009", "46095.0000116"]),
        with_times("time_ms", ["0", "250", "500", "750", "1000"]),
        with_times("ts", ["1700000000000", "1700000000250", "1700000001000", "1700000000750", "1700000000500"]),
        with_times(
            "Timestamp",
            [
                "2026-01-31 12:00:00",
                "2026-01-31T12:00:00.25Z",
                "2026-01-31T13:00:00.5+01:00",
                "2026-01-31T12:00:00.75",
                "2026-01-31T12:00:01Z",
            ],
        ),
    ] {
        assert_eq!(profile(&text), profile(TRACE), "{text}");
    }
}

#[test]
fn a_wrong_trace_is_refused_with_its_line_and_cause() {
    for (text, cause) in [
        (TRACE.replace("delete", "flush"), "line 6: `flush` is not an operation"),
        (TRACE.replace("delete", "flush").replace('\n', "\r\n"), "line 6: `flush`"),
        (format!("title\n{}", TRACE.replace("0.25", "\n01/02/2026")), "line 5: `01/02/2026` is not a time"),
        (TRACE.replace("0.25", "#VALUE!"), "line 3: `#VALUE!` is not a time"),
        (TRACE.replace("0.25", ""), "line 3: an empty cell is not a time"),
        (TRACE.replace("1000", "1.000"), "line 2: `1.000` is not a size"),
        (TRACE.replace("1000", "1,000"), "line 2: the row has 5 fields"),
        (TRACE.replace(",b,", ",\"b,"), "closing quote"),
        (TRACE.replace(",b,", ",,"), "line 4: the key is empty"),
        (TRACE.replace("value_bytes", "key"), "two columns are named `key`"),
        (TRACE.replace("operation", "what"), "no header"),
        ("op,key\n".to_string(), "no operations"),
        ("time,op,key\n1,get,a\n1,get,b\n".to_string(), "the same time"),
        ("time,op,key\n46095.375,get,a\n46095.376,get,b\n".to_string(), "`time_s` or `time_days`"),
        ("PK\x03\x04".to_string(), "workbook"),
    ] {
        let error = profile(&text).unwrap_err();
        assert!(error.contains(cause), "{text}: {error}");
    }
}

#[test]
fn the_skew_of_drawn_keys_is_recovered() {
    for (distribution, expected) in
        [(KeyDistribution::Uniform, 0.0), (KeyDistribution::Zipf { exponent_thousandths: 800 }, 0.8)]
    {
        let chooser = KeyChooser::new(500, distribution);
        let mut rng = Rng::from_seed(1);
        let rows: String = (0..20_000).map(|_| format!("get,k{}\n", chooser.choose(&mut rng))).collect();
        let profile = read(b"op,key\n", rows.as_bytes(), &|_| {}).unwrap();
        assert!((profile.zipf_exponent - expected).abs() < 0.03, "{profile:?}");
        assert_eq!((profile.keys, profile.rate, profile.value_bytes), (500, None, None));
    }
}
