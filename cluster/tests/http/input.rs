//! Every parameter, header and option is honoured or refused, over HTTP and on the command line.
//! The checks share one node.

use serde_json::{Value, json};

use super::served::{ALLOWED_ORIGIN, Served, header};

#[test]
fn input_is_honoured_or_refused() {
    let served = Served::new();
    served.must("keyspace create w --kind wide --family f --family g --family recent:age=7d");
    served.must("keyspace create d --kind document");
    served.keyspace("carts", "siblings");
    served.expect(200, "PUT /v1/keys/k", "whole");
    for cell in ["a?column=f:x", "a?column=g:y", "b?column=f:x"] {
        served.expect(200, &format!("PUT /v1/cells/w/{cell}"), "1");
    }
    refused_requests_change_nothing(&served);
    refused_commands_change_nothing(&served);
    assert_eq!(served.ask("GET /v1/keys/k", b"").2, b"whole");
    assert_eq!(cells(&served, "", "row"), ["a", "a", "b"]);
    no_endpoint_takes_an_unknown_parameter(&served);
    cell_parameters_mean_what_they_say(&served);
    preconditions_follow_rfc_9110(&served);
    a_context_fits_only_its_key(&served);
    only_known_origins_are_served(&served);
    a_schema_file_may_have_a_byte_order_mark(&served);
}

/// One field of each cell that a read of the keyspace `w` returns.
fn cells(served: &Served, rest: &str, field: &str) -> Vec<Value> {
    let page = served.expect(200, &format!("GET /v1/cells/w{rest}"), "");
    page["cells"].as_array().unwrap().iter().map(|cell| cell[field].clone()).collect()
}

fn refused_requests_change_nothing(served: &Served) {
    let (invalid, unsupported) = ((400, "invalid_request"), (400, "unsupported_operation"));
    for (request, body, (status, code)) in [
        ("DELETE /v1/cells/w/a?column=", "", invalid),
        ("DELETE /v1/cells/w/a?column=f:x&at=", "", invalid),
        ("DELETE /v1/cells/w/a?column=f:x&at=18446744073709551615", "", invalid),
        ("DELETE /v1/cells/w/a?column=f:x,g:y", "", invalid),
        ("DELETE /v1/cells/w/a?column=typo", "", invalid),
        ("DELETE /v1/cells/w/a", "column=f", invalid),
        ("DELETE /v1/cells/w/a\nIf-Match: \"x\"", "", unsupported),
        ("PUT /v1/cells/w/a?column=f:x\nIf-None-Match: *", "2", unsupported),
        ("PUT /v1/cells/w/a?column=f:x&at=1797940800000", "2", invalid),
        ("PUT /v1/cells/w/a?column=f:x&at=2026-06-01T12:00:00.25+02:00", "2", invalid),
        ("PUT /v1/cells/carts/a?column=f:x", "2", unsupported),
        ("GET /v1/cells/w/a?reverse", "", invalid),
        ("GET /v1/cells/w/a?prefix=b", "", invalid),
        ("GET /v1/cells/w/a?column=f,typo", "", invalid),
        ("GET /v1/cells/w/a?latest=0", "", invalid),
        ("GET /v1/cells/w/a?latest=4294967297", "", invalid),
        ("GET /v1/cells/w/a?limit=4294967297", "", invalid),
        ("GET /v1/cells/w/a?before=0", "", invalid),
        ("GET /v1/cells/w/a?since=", "", invalid),
        ("GET /v1/cells/w?reverse=perhaps", "", invalid),
        ("GET /v1/keys/a?keyspace=w", "", unsupported),
        ("PUT /v1/keys/a?keyspace=w", "2", unsupported),
        ("PUT /v1/keys/k\nContent-Range: bytes 2-3/10", "ab", unsupported),
        ("PUT /v1/keys/k\nContent-Encoding: gzip", "ab", (415, "invalid_request")),
        ("PUT /v1/keys/k\nIf-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT", "ab", unsupported),
        ("PUT /v1/keys/k\nStormglass-Context: CgA=", "ab", unsupported),
        ("PUT /v1/keys/k\nStormglass-Contxt: CgA=", "ab", unsupported),
        ("PUT /v1/keys/k?timeout=18446744073709551615s", "ab", invalid),
        ("DELETE /v1/keys/k?keyspace=carts", "", invalid),
        ("GET /v1/keys?report", "", invalid),
        ("DELETE /v1/documents//k", "", invalid),
        ("PUT /v1/documents/carts/a", "{}", unsupported),
        ("POST /v1/documents/d\nIf-None-Match: *", "{}", unsupported),
        ("GET /v1/documents/d?on=a&equals=1&from=0", "", invalid),
        ("GET /v1/documents/usres/a", "", (404, "keyspace_not_found")),
        ("GET /v1/system/levels?key=a", "", invalid),
    ] {
        assert_eq!(served.expect(status, request, body)["code"], code, "{request}");
    }
}

fn refused_commands_change_nothing(served: &Served) {
    for (words, code) in [
        ("cell put a f:x 2 --at 1797940800000 --keyspace w", "invalid_request"),
        ("cell put a f:x 2 --keyspace carts", "unsupported_operation"),
        ("cell delete a typo --keyspace w", "invalid_request"),
        ("cell get a --latest 0 --keyspace w", "invalid_request"),
        ("cell get a --limit 0 --keyspace w", "invalid_request"),
        ("get a --keyspace w", "unsupported_operation"),
        ("put k part --context CgA=", "unsupported_operation"),
        ("put k {} --context CgA= --keyspace d", "unsupported_operation"),
        ("put k part --timeout 18446744073709551615s", "invalid_request"),
        ("delete k --keyspace carts", "invalid_request"),
        ("document put a {} --keyspace carts", "unsupported_operation"),
        ("scan --report", "invalid_request"),
        ("keyspace alter w --family f:versions=1 --family f:versions=2", "invalid_request"),
    ] {
        let printed = served.command(words);
        let error: Value = serde_json::from_str(&printed.out).unwrap();
        assert_eq!((printed.code, &error["code"]), (2, &json!(code)), "{words}: {error}");
    }
}

fn no_endpoint_takes_an_unknown_parameter(served: &Served) {
    for (path, item) in served.openapi["paths"].as_object().unwrap() {
        for (method, _) in item.as_object().unwrap().iter().filter(|(_, operation)| operation["tags"][0] != "dashboard")
        {
            let request = format!("{} {}?surprise", method.to_uppercase(), path.replace(['{', '}'], ""));
            assert!(served.expect(400, &request, "")["detail"].as_str().unwrap().contains("`surprise`"), "{request}");
        }
    }
}

fn cell_parameters_mean_what_they_say(served: &Served) {
    assert_eq!(cells(served, "?reverse=false", "row"), ["a", "a", "b"]);
    assert_eq!(cells(served, "?reverse", "row"), ["b", "a", "a"]);
    for list in ["f,g", "f%2Cg", "f:x,g:y", "f:x%2Cg:y", "f:x&column=g"] {
        assert_eq!(cells(served, &format!("/a?column={list}"), "qualifier"), ["x", "y"], "{list}");
    }
    for reverse in ["false", "true"] {
        let (mut after, mut count) = (json!(""), 0);
        while let Some(place) = after.as_str().map(|place| place.replace('+', "%2B")) {
            let page = served.expect(200, &format!("GET /v1/cells/w?reverse={reverse}&limit=1&after={place}"), "");
            (after, count) = (page["next"].clone(), count + page["cells"].as_array().unwrap().len());
        }
        assert_eq!(count, 3);
    }
    let next = served.expect(200, "GET /v1/cells/w/a?limit=1", "")["next"].as_str().unwrap().replace('+', "%2B");
    assert_eq!(cells(served, &format!("/a?after={next}"), "qualifier"), ["y"]);
    served.expect(400, &format!("GET /v1/cells/w/b?after={next}"), "");

    served.expect(200, "PUT /v1/cells/w/c?column=f:Paris", "1");
    served.expect(200, "PUT /v1/cells/w/c?column=f:Paris%2CTX&at=2026-06-01T12:00:00.25%2B02:00", "1");
    assert_eq!(cells(served, "/c?column=f:Paris%2CTX", "time"), ["2026-06-01T10:00:00.250000Z"]);
    served.must("cell put c g:t 1 --at @1797940800000ms --keyspace w");
    assert_eq!(cells(served, "/c?column=g", "time"), ["2026-12-22T12:00:00.000000Z"]);
    let expired = served.expect(200, "PUT /v1/cells/w/c?column=recent:t&at=8d", "1");
    assert!(expired["warnings"][0].as_str().unwrap().contains("already expired"), "{expired}");
    assert!(served.command("cell put c recent:t 1 --at 8d --keyspace w").err.contains("already expired"));
}

fn preconditions_follow_rfc_9110(served: &Served) {
    let merge = "Content-Type: Application/Merge-Patch+JSON";
    served.expect(412, &format!("PATCH /v1/documents/d/a\nIf-Match: *\n{merge}"), "{}");
    let mut version = served.expect(200, "PUT /v1/documents/d/a\nIf-None-Match: \"old\"", "{}")["version"].clone();
    for (method, condition, status) in [
        ("PUT", "If-Match: \"1.000000+0@n1\", NOW", 200),
        ("PUT", "If-Match: \"old\"\nIf-Match: NOW", 200),
        ("PUT", "If-Match: W/NOW", 412),
        ("PUT", "If-Match: \"old\"", 412),
        ("PUT", "If-Match: old", 400),
        ("PUT", "If-None-Match: \"old\", W/NOW", 412),
        ("PUT", "If-Match: *\nIf-None-Match: \"old\"", 200),
        ("PATCH", "If-Match: *", 200),
        ("PATCH", "If-Match: \"old\", NOW, \"1.000000+0@n1\"", 200),
        ("PATCH", "If-Match: \"old\"", 412),
        ("GET", "If-Match: NOW", 200),
        ("GET", "If-Match: \"old\"", 412),
        ("GET", "If-None-Match: \"old\"\nIf-None-Match: NOW", 304),
        ("GET", "Range: bytes=0-0", 200),
        ("DELETE", "If-Match: \"old\", NOW, \"1.000000+0@n1\"", 200),
    ] {
        let request =
            format!("{method} /v1/documents/d/a\n{merge}\n{}", condition.replace("NOW", &version.to_string()));
        let (found, head, _) = served.ask(&request, if method.starts_with('P') { b"{}" } else { b"" });
        assert_eq!(found, status, "{request}");
        version = header(&head, "etag").map_or(version, |tag| serde_json::from_str(tag).unwrap());
    }
    assert_eq!(header(&served.ask("GET /v1/keys/k", b"").1, "vary"), Some("Accept"));
    let (status, head, body) = served.ask("HEAD /v1/keys/k", b"");
    assert_eq!((status, header(&head, "content-length"), body.len()), (200, Some("5"), 0));
}

fn a_context_fits_only_its_key(served: &Served) {
    served.must("put bob tea --keyspace carts");
    served.must("put ann milk --keyspace carts");
    let context = |key| {
        header(&served.ask(&format!("GET /v1/keys/{key}?keyspace=carts"), b"").1, "stormglass-context")
            .unwrap()
            .to_string()
    };
    served.expect(400, &format!("PUT /v1/keys/bob?keyspace=carts\nStormglass-Context: {}", context("ann")), "rum");
    served.must("put bob gin --keyspace carts");
    let both = served.expect(300, "GET /v1/keys/bob?keyspace=carts\nIf-None-Match: *", "");
    assert_eq!(both["siblings"], json!([{ "value": "gin" }, { "value": "tea" }]));
    served.must(&format!("delete bob --keyspace carts --context {}", context("bob")));
    served.expect(404, "GET /v1/keys/bob?keyspace=carts", "");
}

fn only_known_origins_are_served(served: &Served) {
    let port = served.port;
    for (origin, status) in [
        (format!("http://127.0.0.1:{port}"), 200),
        (format!("http://localhost:{port}"), 200),
        (format!("{ALLOWED_ORIGIN}\nSec-Fetch-Site: cross-site"), 200),
        (format!("http://other.example:{port}\nSec-Fetch-Site: same-origin"), 403),
        ("http://localhost".to_string(), 403),
        ("null".to_string(), 403),
    ] {
        served.expect(status, &format!("PUT /v1/keys/o\nOrigin: {origin}"), "1");
    }
    let preflight = format!("OPTIONS /v1/keys/o\nOrigin: {ALLOWED_ORIGIN}\nAccess-Control-Request-Method: PUT");
    let (status, head, _) = served.ask(&preflight, b"");
    assert_eq!((status, header(&head, "access-control-allow-origin")), (204, Some(ALLOWED_ORIGIN)));
}

fn a_schema_file_may_have_a_byte_order_mark(served: &Served) {
    let file = served.folder.path().join("schema.json");
    std::fs::write(&file, "\u{feff}{\"type\": \"object\"}\r\n").unwrap();
    served.must(&format!("keyspace schema set d {} --refuse", file.display()));
    assert_eq!(served.expect(400, "PUT /v1/documents/d/a", "[]")["code"], "schema_violation");
}
