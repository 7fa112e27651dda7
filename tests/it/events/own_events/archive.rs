//! Expired history goes to verified files, and its events can be replayed from there.

use std::fs;
use std::path::Path;

use judge_relay::actors::periodic::Periodic;
use judge_relay::actors::upkeep::archive_writer::ArchiveWriter;
use judge_relay::actors::upkeep::retention_sweeper;
use judge_relay_operations::upkeep::archive::files;
use serde_json::Value;

use super::{command, deliver, delivered, entries, events, finish_replays};
use crate::harness::app::{Builder, ByHand, TestApp};
use crate::harness::seed::new_submission;

fn archiving(directory: &Path) -> Builder {
    let directory = directory.to_str().unwrap();
    let variables = [("JUDGE_RELAY_ARCHIVE_DIRECTORY", directory), ("JUDGE_RELAY_KEEP_SUBMISSIONS_DAYS", "90")];
    TestApp::builder().variables(&variables)
}

async fn expire_all(relay: &TestApp<ByHand>) -> anyhow::Result<()> {
    let age = "update own_events set changed_at = '2000-01-01'; update outbox_events set published_at = '2000-01-01';
               update submissions set updated_at = '2000-01-01'; update restored_events set restored_at = '2000-01-01'";
    relay.database.execute(age).await;
    retention_sweeper::pass(relay.engine()).await?;
    ArchiveWriter(relay.engine().clone()).pass().await.map(drop)
}

#[actix::test]
async fn archived_events_return_with_their_ids_also_without_their_submission() {
    let directory = tempfile::tempdir().unwrap();
    let replay = format!("events replay --from-archive {}", directory.path().display());
    let relay = &archiving(directory.path()).by_hand().await;
    relay.database.judged(new_submission("k"), "Accepted").await;
    relay.publish().await;
    let ids = relay.database.rows(&(events("a", 3) + "select publish('order', 'x', 'T', '{}', 'other')")).await;
    deliver(relay).await;
    expire_all(relay).await.unwrap();
    let left = "select count(*) from (select from own_events union all select from outbox_events union all select from archive_queue) t";
    assert_eq!(relay.database.row(left).await, "0");
    let text = std::process::Command::new("zcat").args(files::list(directory.path()).unwrap()).output().unwrap().stdout;
    let lines: Vec<Value> = str::from_utf8(&text).unwrap().lines().map(|line| line.parse().unwrap()).collect();
    for table in ["own_events", "outbox_events", "submissions", "judge_requests", "judge_attempts", "results"] {
        assert!(lines.iter().any(|line| line["table"] == table), "{table}");
    }
    for (selection, count) in
        [("", 4), ("--problem problem", 1), ("--aggregate-type order", 3), ("--from 2001-01-01T00:00:00Z", 0)]
    {
        assert_eq!(command(relay, &format!("{replay} {selection} --dry-run"), 0)["events"], count, "{selection}");
    }
    let narrowed = command(relay, &format!("{replay} --dry-run"), 0)["selection"].take();
    let preview = command(relay, &format!("{replay} --dry-run --to {}", narrowed["to"].as_str().unwrap()), 0);
    assert!(preview["selected"] == 4 && preview["selection"] == narrowed, "{preview}");
    assert_eq!(relay.database.row(left).await, "0");

    relay.database.execute(&events("a", 1)).await;
    deliver(relay).await;
    command(relay, &format!("{replay} --id {}", ids[1]), 0);
    retention_sweeper::pass(relay.engine()).await.unwrap();
    finish_replays(relay).await;
    assert_eq!(delivered(relay).await, "a1 a2 a3 x1 a4 a2 a3 a4");
    assert_eq!(entries(relay, "own-events", &["event_id"]).await[5], ids[1]);

    // The second round finds the events in several files.
    for copies in [2, 3] {
        command(relay, &replay, 0);
        finish_replays(relay).await;
        let verdicts = entries(relay, "events", &["event_id", "generation", "cause", "occurred_ms", "payload"]).await;
        assert_eq!(verdicts, vec![verdicts[0].clone(); copies]);
        assert!(delivered(relay).await.ends_with(&" a1 a2 a3 a4".repeat(copies - 1)));
        expire_all(relay).await.unwrap();
        assert_eq!(relay.database.row(left).await, "0");
    }
    assert_eq!(relay.database.row("select count(*) from event_log where aggregatetype = 'submission'").await, "3");
    let new = &TestApp::builder().by_hand().await;
    command(new, &replay, 0);
    new.database.execute(&events("a", 1)).await;
    finish_replays(new).await;
    assert_eq!(delivered(new).await, "a1 a2 a3 a4 a5");
}

#[actix::test]
async fn rows_wait_while_the_directory_fails_and_a_damaged_file_sends_nothing() {
    let parent = tempfile::tempdir().unwrap();
    let directory = parent.path().join("volume");
    let relay = &archiving(&directory).by_hand().await;
    relay.database.execute(&events("a", 2)).await;
    deliver(relay).await;
    assert!(expire_all(relay).await.unwrap_err().to_string().contains("JUDGE_RELAY_ARCHIVE_DIRECTORY"));
    relay.database.execute("update archive_queue set queued_at = queued_at - interval '2 hours'").await;
    let (status, _) = crate::harness::command::json_of(&relay.database, &["status", "--json"]);
    assert!(status["problems"].to_string().contains("archive_stalled"));
    fs::create_dir(&directory).unwrap();
    expire_all(relay).await.unwrap();
    let verify = format!("archive verify {}", directory.display());
    assert_eq!(command(relay, &verify, 0)["rows"], 2);

    let file = files::list(&directory).unwrap().remove(0);
    let bytes = fs::read(&file).unwrap();
    let text = files::read(&file).unwrap();
    for at in 0..bytes.len() {
        fs::write(&file, &bytes[..at]).unwrap();
        assert!(files::read(&file).is_err(), "cut at {at}");
        fs::write(&file, [&bytes[..at], &[!bytes[at]], &bytes[at + 1..]].concat()).unwrap();
        assert!(files::read(&file).ok().is_none_or(|read| read == text), "changed at {at}");
    }
    let shorter = files::write(parent.path(), Default::default(), &[text.lines().next().unwrap().to_owned()]);
    fs::rename(shorter.unwrap(), &file).unwrap();
    assert!(command(relay, &verify, 1)["problems"][0].as_str().unwrap().contains("checksum"));
    command(relay, &format!("events replay --from-archive {}", directory.display()), 1);
    assert_eq!(relay.database.row("select count(*) from event_replays").await, "0");

    for discarded in [1, 0] {
        relay.database.execute(&(events("a", 1) + "delete from own_events")).await;
        assert_eq!(command(relay, "archive stop", 1)["discarded"], discarded);
        assert_eq!(command(relay, "archive stop --confirm", 0)["discarded"], discarded);
    }
}
