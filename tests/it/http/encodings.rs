//! What HTTP clients do to bodies and queries is accepted, or refused with the real reason.

use super::{ADMIN, CLIENT, api, submission};

#[actix::test]
async fn a_body_is_accepted_or_refused_with_its_real_fault() {
    let scene = api().await;
    let text = submission().to_string();
    let marked = format!("\u{feff}{text}");
    let utf16 = |text: &str| text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
    for (body, encoding, status, reason) in [
        (text.clone().into_bytes(), "Identity", 202, ""),
        (marked.clone().into_bytes(), "identity", 400, "byte order mark"),
        (vec![0x1f, 0x8b, 8], "gzip", 415, "Content-Encoding"),
        (vec![0x1f, 0x8b, 8], "identity", 400, "gzip"),
        (utf16(&marked), "identity", 400, "UTF-16"),
        (utf16(&text), "identity", 400, "UTF-16"),
        (b"{\"user_id\":\"\xd6\xd0\"}".to_vec(), "identity", 400, "not valid UTF-8 (byte 12)"),
        (Vec::new(), "identity", 400, "empty"),
    ] {
        let headers = [("Idempotency-Key", "k"), ("Content-Type", "application/json"), ("Content-Encoding", encoding)];
        let answer = scene.send("POST", "/v1/submissions", CLIENT, &headers, body).await.json_with(status);
        assert!(answer["detail"].as_str().unwrap_or_default().contains(reason), "{answer}");
    }
}

#[actix::test]
async fn an_empty_body_counts_as_none_whatever_its_type() {
    let scene = api().await;
    let path = format!("/v1/admin/submissions/{}:rejudge", scene.made("k").await);
    for (kind, body, status) in [
        ("application/json", "", 202),
        ("application/json", "null", 202),
        ("text/plain", "\n", 202),
        ("text/plain", "{}", 415),
    ] {
        assert_eq!(
            scene.send("POST", &path, ADMIN, &[("Content-Type", kind)], body).await.status,
            status,
            "{kind} {body}"
        );
    }
}

#[actix::test]
async fn the_plus_sign_of_an_offset_need_not_be_escaped() {
    let scene = api().await;
    scene.made("k").await;
    let soon =
        scene.one(r#"select to_char(now() at time zone 'UTC' + interval '4 hours', 'YYYY-MM-DD"T"HH24:MI:SS')"#).await;
    for (offset, count) in [("+08:00", 1), ("%2B08:00", 1), (".5+0800", 1), ("+02:00", 0), ("-08:00", 0), ("Z", 0)] {
        let answer = scene.get(&format!("/v1/submissions?from={soon}{offset}"), CLIENT).await;
        assert_eq!(answer.json()["items"].as_array().map(Vec::len), Some(count), "{offset}: {answer:?}");
    }
    assert_eq!(scene.get(&format!("/v1/submissions?from={soon}"), CLIENT).await.paths(), ["query from"]);
}
