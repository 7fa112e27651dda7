//! Texts and numbers that survive one program and not the next: refused with their place, or carried byte for byte.

use crate::http::{CLIENT, api, submission};

#[actix::test]
async fn numbers_that_javascript_would_print_otherwise_are_refused_with_their_path() {
    let scene = api().await;
    let text = submission().to_string();
    for number in
        ["1000.00000000000000000001", "1e-3", "1E21", "9007199254740993", "1e400", "1000.5", "18446744073709551616"]
    {
        let changed = text.replacen(r#""cpuTime":1000,"#, &format!(r#""cpuTime":{number},"#), 1);
        assert_ne!(changed, text);
        let paths = scene.send("POST", "/v1/submissions", CLIENT, &[("Idempotency-Key", "k")], changed).await.paths();
        assert_eq!(paths, ["$.request.judge.user.limit.runtime.cpuTime"], "{number}");
        let changed = text.replacen(r#""arch":"x64""#, &format!(r#""arch":"x64","options":{{"o":{number}}}"#), 1);
        let paths = scene.send("POST", "/v1/submissions", CLIENT, &[("Idempotency-Key", "k")], changed).await.paths();
        assert!(
            paths.iter().any(|path| path.starts_with("$.request.judge.user.environment.options.o")),
            "{number}: {paths:?}"
        );
    }
}

#[actix::test]
async fn a_lone_surrogate_is_refused_and_a_pair_is_one_character() {
    let scene = api().await;
    let text = submission().to_string();
    let language = |escape: &str| text.replacen(r#""language":"cpp""#, &format!(r#""language":"{escape}""#), 1);
    for lone in [r"\ud800", r"\udc00", r"\ud83dx"] {
        let answer = scene.send("POST", "/v1/submissions", CLIENT, &[("Idempotency-Key", "k")], language(lone)).await;
        assert_eq!(answer.paths(), ["$.request.judge.user.environment.language"], "{lone}");
    }
    let pair = language(r"\ud83d\ude00");
    assert_eq!(scene.send("POST", "/v1/submissions", CLIENT, &[("Idempotency-Key", "k")], pair).await.status, 202);
}
