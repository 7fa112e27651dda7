//! What must hold for any bytes whatever. The fuzz targets call these, and so do the service's own tests with the corpus and with
//! changed copies of recorded traffic.

use judge_relay_judging::languages::BUILT_IN_LANGUAGES;
use judge_relay_judging::tokenizer::imports::{c_includes, python_modules};
use judge_relay_judging::tokenizer::{rewrite, scan};
use judge_relay_protocol::callback_url::{AuthenticCallback, CallbackKeys};
use judge_relay_protocol::heng::json::{Value, Violation, canonical, parse, stringify};
use judge_relay_protocol::heng::request::{
    Expected, JudgeRequest, callback_host_problem, is_accepted_url, validate, with_callback_urls,
};
use judge_relay_protocol::heng::result::{CasesDecision, FinishOutcome, parse_finish, parse_update};
use judge_relay_protocol::heng::signing::{BODY_BYTES_MAX, Credentials, received_canonical, sign};
use judge_relay_protocol::{CallbackKind, Destination, Generation, JudgeId, SubmissionId, connection_string};
use judge_relay_stream::{BufferedFinish, Entry, EventOut, JudgeRequested, Undecodable};
use serde_json::Value as Theirs;
use uuid::Uuid;

/// Nesting that other readers take.
const SHALLOW: usize = 100;

/// What the controller would print for a text is what we print, and stays what it is.
pub fn javascript(data: &[u8]) {
    let Ok(value) = parse(data) else {
        assert!(canonical(data).is_err(), "no JSON, but canonical");
        return;
    };
    let printed = stringify(&value);
    let again = parse(printed.as_bytes()).expect("what was printed is JSON");
    assert_eq!(stringify(&again), printed, "printing is stable");
    // Another reader finds the same in it, unless it refuses what JavaScript takes: halves of surrogate pairs, deep nesting.
    if let Ok(theirs) = serde_json::from_str::<Theirs>(&printed) {
        assert!(is_same(&again, &theirs), "{printed}");
    } else {
        assert!(printed.contains("\\ud") || depth(&value) > SHALLOW, "only JavaScript reads {printed}");
    }
    if let Ok((value, text)) = canonical(data) {
        assert_eq!(text, printed, "canonical is what the controller prints");
        assert_eq!(canonical(text.as_bytes()).expect("canonical text"), (value, text));
        is_signed_as_received(&printed);
    }
}

/// The controller comes to our signature for a body that we send.
fn is_signed_as_received(body: &str) {
    if !body.starts_with(['{', '[']) || body.len() > BODY_BYTES_MAX {
        return;
    }
    let credentials = Credentials::new("ak", "secret");
    let signed = sign(&credentials, "POST", "http://c.example/c/v1/judges", body, "17", 1_700_000_000);
    let received = received_canonical("POST", "/c/v1/judges", &signed.pairs(), body.as_bytes()).expect("it is taken");
    assert_eq!(credentials.signature(&received.canonical), signed.signature, "{body}");
}

fn depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or(0),
        Value::Object(object) => 1 + object.iter().map(|(_, field)| depth(field)).max().unwrap_or(0),
        _ => 0,
    }
}

fn is_same(ours: &Value, theirs: &Theirs) -> bool {
    match (ours, theirs) {
        (Value::Null, Theirs::Null) => true,
        (Value::Bool(ours), Theirs::Bool(theirs)) => ours == theirs,
        // The other reader rounds the last digit as it likes.
        (Value::Number(ours), Theirs::Number(theirs)) => {
            let (ours, theirs) = (ours.as_f64(), theirs.as_f64().unwrap_or(f64::NAN));
            (ours - theirs).abs() <= (ours.abs() * 1e-15).max(f64::MIN_POSITIVE)
        }
        (Value::String(ours), Theirs::String(theirs)) => ours.as_str() == Some(theirs),
        (Value::Array(ours), Theirs::Array(theirs)) => {
            ours.len() == theirs.len() && ours.iter().zip(theirs).all(|(ours, theirs)| is_same(ours, theirs))
        }
        (Value::Object(ours), Theirs::Object(theirs)) => {
            let has = |(key, field): (&String, &Theirs)| ours.get(key).is_some_and(|ours| is_same(ours, field));
            ours.len() == theirs.len() && theirs.iter().all(has)
        }
        _ => false,
    }
}

/// Whatever a judger sends is read, and what is kept of it can be stored and read by everybody.
pub fn callback_body(data: &[u8]) {
    parse_update(data);
    let report = parse_finish(data);
    let kept: Theirs = serde_json::from_str(&report.sanitised).expect("the copy is JSON");
    assert!(!has_nul(&kept), "{}", report.sanitised);
    assert!(report.time_max_ms <= report.time_total_ms && report.time_max_ms.is_none_or(|time| time >= 0));
    assert!(report.memory_max_bytes.is_none_or(|memory| memory >= 0));
    if let FinishOutcome::Verdict(verdict) = report.outcome(3) {
        assert!(report.cases_reported <= 3, "{verdict} by {} cases", report.cases_reported);
        let is_accepted = report.decision == CasesDecision::AllAccepted;
        assert!(!is_accepted || report.cases_reported >= 3, "{verdict} by {} cases", report.cases_reported);
    }
    if !report.sanitised_changed {
        let again = parse_finish(report.sanitised.as_bytes());
        assert_eq!(again, report, "the copy says the same");
        let words = kept["result"]["cases"].as_array().into_iter().flatten().map(|case| &case["kind"]);
        let is_accepted = words.clone().count() > 0 && words.into_iter().all(|word| word == "Accepted");
        assert_eq!(is_accepted, report.decision == CasesDecision::AllAccepted, "{kept}");
    }
}

/// PostgreSQL refuses U+0000 in any text.
fn has_nul(kept: &Theirs) -> bool {
    match kept {
        Theirs::String(text) => text.contains('\0'),
        Theirs::Array(items) => items.iter().any(has_nul),
        Theirs::Object(fields) => fields.iter().any(|(name, field)| name.contains('\0') || has_nul(field)),
        _ => false,
    }
}

const KEYS: &str = "new:0123456789abcdef0123456789abcdef,old:fedcba9876543210fedcba9876543210";

/// A URL is accepted exactly when no signed part was changed. The first bytes choose the ids and the rest choose the
/// edits. The whole input is also tried as a base URL.
pub fn callback_url(data: &[u8]) {
    let keys = CallbackKeys::parse(KEYS).expect("keys");
    let text = String::from_utf8_lossy(data);
    drop(CallbackKeys::parse(&text));
    if callback_host_problem(&text).is_none() {
        let url = keys.url(
            &text,
            CallbackKind::Finish,
            SubmissionId(Uuid::max()),
            Generation(i32::MAX),
            JudgeId(Uuid::max()),
        );
        assert!(is_accepted_url(&url), "{url}");
    }
    let Some((ids, edits)) = data.split_first_chunk::<8>() else { return };
    let seed = u128::from(u64::from_le_bytes(*ids));
    let (submission, judge_id) = (SubmissionId(Uuid::from_u128(seed)), JudgeId(Uuid::from_u128(!seed)));
    let generation = Generation(i32::from(ids[0]));
    let url = keys.url("http://a.example", CallbackKind::Finish, submission, generation, judge_id);
    let signed = url.strip_prefix("http://a.example/heng/finish/").expect("its form");
    let believed = verified(&keys, signed).expect("nothing was touched");
    assert_eq!((believed.submission(), believed.generation(), believed.judge_id()), (submission, generation, judge_id));
    let edited = edited(signed, edits);
    if let Some(callback) = verified(&keys, &edited) {
        assert_eq!(callback, believed, "{edited}");
        let parts = |text: &str| text.split(['/', '?', '&']).map(str::to_owned).collect::<Vec<_>>();
        let there = parts(&edited);
        assert!(parts(signed).iter().all(|part| there.contains(part)), "believed although it was touched: {edited}");
    }
}

fn verified(keys: &CallbackKeys, text: &str) -> Option<AuthenticCallback> {
    let (path, query) = text.split_once('?')?;
    let (submission, judge_id) = path.split_once('/')?;
    keys.verify(CallbackKind::Finish, submission, judge_id, query).ok()
}

/// Replaces, inserts or removes characters, as triples of bytes say.
fn edited(text: &str, edits: &[u8]) -> String {
    let mut bytes = text.as_bytes().to_vec();
    for edit in edits.as_chunks::<3>().0.iter().take(8) {
        let at = usize::from(edit[0]) % bytes.len().max(1);
        match edit[1] % 3 {
            0 if at < bytes.len() => bytes[at] = edit[2],
            1 => bytes.insert(at, edit[2]),
            _ => drop(bytes.drain(at..bytes.len().min(at + 1 + usize::from(edit[2] % 8)))),
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// A request is refused with reasons, or the controller takes it as we keep, extend and sign it.
pub fn submit_body(data: &[u8]) {
    let request = match JudgeRequest::parse(data) {
        Err(problems) => {
            let is_whole = |problem: &Violation| problem.path.starts_with('$') && !problem.rule.is_empty();
            assert!(!problems.is_empty() && problems.iter().all(is_whole), "{problems:?}");
            return;
        }
        Ok(request) => request,
    };
    assert_eq!(JudgeRequest::parse(request.text.as_bytes()).expect("it passes again"), request);
    let url = |kind: &str| format!("http://relay.example/heng/{kind}/{}?t={}", Uuid::max(), "f".repeat(64));
    let sent = with_callback_urls(&request.text, &url("update"), &url("finish"));
    assert!(sent.len() <= BODY_BYTES_MAX, "{} bytes", sent.len());
    let value = parse(sent.as_bytes()).expect("JSON");
    assert_eq!(stringify(&value), sent, "what is sent is what the controller prints");
    assert_eq!(validate(&value, Expected::Present), [], "the controller takes it");
    is_signed_as_received(&sent);
}

/// The names that mean something in an entry.
const NAMES: [&str; 8] =
    ["schema_version", "event_id", "submission_id", "generation", "occurred_ms", "judge_id", "body", "other"];

/// An entry is read back as it was written, and a strange one is named as what it is. Fields are a byte for the name, one for the length,
/// and the value.
pub fn stream_entry(data: &[u8]) {
    let mut fields = Vec::new();
    let mut rest = data;
    while let [name, length, after @ ..] = rest {
        let (value, next) = after.split_at(after.len().min(usize::from(*length)));
        fields.push((NAMES[usize::from(*name) % NAMES.len()].to_owned(), value.to_vec()));
        rest = next;
    }
    let strange = Entry { key: "s".to_owned(), id: "1-0".to_owned(), fields };
    serde_json::from_slice::<Theirs>(&strange.to_json()).expect("a dead letter can be read");
    if let Err(Undecodable::Broken(why)) = JudgeRequested::read(&strange) {
        assert!(why.starts_with("field "), "{why}");
    }
    if let Ok(finish) = BufferedFinish::read(&strange) {
        assert_eq!(BufferedFinish::read(&entry(finish.fields())), Ok(finish));
    }
    let seed = data.iter().fold(0_u128, |seed, byte| seed.wrapping_mul(257).wrapping_add(u128::from(*byte)));
    let (id, generation) = (Uuid::from_u128(seed), Generation((seed >> 7) as i32));
    let finish =
        BufferedFinish { submission: SubmissionId(id), generation, judge_id: JudgeId(id), body: data.to_vec().into() };
    assert_eq!(BufferedFinish::read(&entry(finish.fields())), Ok(finish));
    let event = EventOut {
        destination: Destination::of_lane("default"),
        event_id: id,
        replay: 0,
        aggregate_id: id,
        sequence: 1,
        generation,
        event_type: "JudgeRequested".to_owned(),
        schema_version: 1,
        cause: "submit".to_owned(),
        occurred_ms: seed as i64,
        payload: String::from_utf8_lossy(data).into_owned(),
    };
    let wanted = JudgeRequested { event_id: id, submission: SubmissionId(id), generation, occurred_ms: seed as i64 };
    assert_eq!(JudgeRequested::read(&entry(event.fields())), Ok(wanted));
}

/// Parameters that are written as pairs read the same again.
pub fn connection_string(data: &[u8]) {
    let Ok(mut parameters) = connection_string::parse(&String::from_utf8_lossy(data)) else { return };
    parameters.retain(|_, value| str::from_utf8(value).is_ok());
    let pairs = parameters.iter().map(|(name, value)| connection_string::pair(name, &String::from_utf8_lossy(value)));
    let text = pairs.collect::<Vec<_>>().join(" ");
    assert_eq!(connection_string::parse(&text).unwrap_or_default(), parameters);
}

/// In every language, the tokens cover the source in order, and rewriting it keeps the line numbers.
pub fn tokenizer(data: &[u8]) {
    let source = String::from_utf8_lossy(data).into_owned();
    let is_blank = |text: &str| text.chars().all(|character| character.is_whitespace() || character == '\u{feff}');
    for language in BUILT_IN_LANGUAGES {
        let mut end = 0;
        for token in scan(language.name, &source) {
            assert!(is_blank(&source[end..token.start]));
            assert!(!token.text.is_empty() && token.text.contains(token.content()));
            assert_eq!(token.text, &source[token.start..token.end()]);
            end = token.end();
        }
        assert!(is_blank(&source[end..]));
        let rewritten = rewrite(language.name, &source, |literal| literal.text);
        assert_eq!(rewritten.matches('\n').count(), source.matches('\n').count());
    }
    assert!(c_includes(&source).iter().all(|path| source.contains(path)));
    assert!(python_modules(&source).is_empty() || source.contains("import"));
}

fn entry(fields: impl IntoIterator<Item = (&'static str, impl Into<Vec<u8>>)>) -> Entry {
    let fields = fields.into_iter().map(|(name, value)| (name.to_owned(), value.into())).collect();
    Entry { key: "s".to_owned(), id: "1-0".to_owned(), fields }
}
