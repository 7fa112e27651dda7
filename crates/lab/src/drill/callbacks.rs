//! Injects repeated, late, conflicting, forged and oversized callbacks, each derived from a real one for a judged
//! submission. This module checks the responses; the oracle checks the effects.

use std::collections::HashSet;
use std::fmt;

use anyhow::ensure;
use futures_util::{StreamExt, stream};
use judge_relay_fake_controller::{CallbackOutcome, Journal};
use judge_relay_protocol::CallbackKind;
use judge_relay_store::Pool;
use serde_json::json;

use super::client::Client;
use super::environment::DrillEnvironment;
use super::oracle::whose;
use crate::sql::totals;

/// In progress at once; together with the controller's own.
const CONCURRENCY: usize = 32;
/// More than the controller can send.
const HUGE: usize = 11 * 1024 * 1024;

/// A sort of callback.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sort {
    /// A finish that was taken comes again.
    Repeated,
    /// Progress comes after the finish.
    Late,
    /// A second finish of an attempt has another verdict.
    Contradicting,
    /// The tag does not fit the address: another attempt, another generation, or a guess.
    Forged,
    /// A body beyond every limit.
    Huge,
}

impl fmt::Display for Sort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Sort::Repeated => "finishes that were taken, again",
            Sort::Late => "progress after the finish",
            Sort::Contradicting => "second finishes with another verdict",
            Sort::Forged => "forged addresses",
            Sort::Huge => "bodies of 11 MiB",
        })
    }
}

/// A finish that was taken, and its addresses.
struct Taken {
    update_url: String,
    finish_url: String,
    body: String,
}

/// Sends this many of one sort, spread over everything that was judged so far, old generations included. Returns what was wrong with the answers.
pub(super) async fn send(
    sort: Sort,
    count: usize,
    (environment, client, pool): (&DrillEnvironment, &Client, &Pool),
) -> anyhow::Result<Vec<String>> {
    let judged = judged(pool).await?;
    let taken = environment.controller.with_journal(|journal| taken(journal, &judged));
    ensure!(!taken.is_empty(), "no finish was taken yet");
    let sent = spread(&taken, count).enumerate().map(|(number, taken)| {
        let (url, body) = made(sort, number, taken);
        async move { (client.call_back(&url, body).await.ok(), url) }
    });
    let answers: Vec<(Option<u16>, String)> = stream::iter(sent).buffer_unordered(CONCURRENCY).collect().await;
    let mut wrong: Vec<String> = answers
        .iter()
        .filter_map(|(status, url)| Some((status.as_ref()?, url)))
        .filter(|(status, _)| !is_right(sort, **status))
        .map(|(status, url)| format!("of {sort}, one was answered {status}: {}", url.split('?').next().unwrap_or(url)))
        .collect();
    if answers.iter().all(|(status, _)| status.is_none()) {
        wrong.push(format!("of {sort}, none was answered"));
    }
    Ok(wrong)
}

/// Ids of the submissions that are judged at this moment, as callbacks name them. Only their attempts' finishes can change nothing.
pub(super) async fn judged(pool: &Pool) -> anyhow::Result<HashSet<String>> {
    let standings = totals::standings(pool).await?;
    Ok(standings.into_iter().filter(|(_, state, _)| state == "judged").map(|(id, _, _)| id.to_string()).collect())
}

/// Picks items evenly, repeating some if there are too few.
pub(super) fn spread<T>(all: &[T], count: usize) -> impl Iterator<Item = &T> {
    (0..count).filter_map(move |number| all.get(number * all.len() / count.max(1)))
}

fn taken(journal: &Journal, judged: &HashSet<String>) -> Vec<Taken> {
    let finishes = journal.callbacks().filter(|record| {
        record.kind == CallbackKind::Finish
            && matches!(record.outcome, CallbackOutcome::Delivered { swallowed: false, .. })
    });
    let taken = finishes.filter_map(|record| {
        let job = journal.job(record.job)?;
        let (submission, _) = whose(&job.finish_url)?;
        judged.contains(&submission).then(|| Taken {
            update_url: job.update_url.clone(),
            finish_url: job.finish_url.clone(),
            body: record.body.to_string(),
        })
    });
    taken.collect()
}

fn made(sort: Sort, number: usize, taken: &Taken) -> (String, String) {
    let Taken { update_url, finish_url, body } = taken;
    match sort {
        Sort::Repeated => (finish_url.clone(), body.clone()),
        Sort::Late => (update_url.clone(), json!({ "state": "judging" }).to_string()),
        Sort::Contradicting => {
            let kind = if body.contains("WrongAnswer") { "RuntimeError" } else { "WrongAnswer" };
            let case = json!({ "kind": kind, "time": 1, "memory": 1 });
            (finish_url.clone(), json!({ "result": { "cases": [case] } }).to_string())
        }
        Sort::Forged => (forged(finish_url, number), body.clone()),
        Sort::Huge => (finish_url.clone(), format!("{{\"result\":\"{}\"}}", "x".repeat(HUGE))),
    }
}

/// The address with one thing changed that its tag covers, or with another tag.
fn forged(url: &str, number: usize) -> String {
    match number % 3 {
        0 => url.replacen("g=", "g=1", 1),
        1 => url.replacen("/heng/finish/", "/heng/update/", 1),
        _ => match url.rsplit_once("t=") {
            Some((load_balancer, tag)) => format!("{load_balancer}t={}", tag.chars().rev().collect::<String>()),
            None => format!("{url}x"),
        },
    }
}

fn is_right(sort: Sort, status: u16) -> bool {
    match sort {
        Sort::Forged => status == 404,
        // 503 asks for a retry, which is valid for every callback.
        _ => status == 200 || status == 503,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_forged_address_differs_from_the_real_one_in_one_thing() {
        let real = "http://127.0.0.1:1/heng/finish/a/b?g=1&k=demo&t=0123";
        assert_eq!(forged(real, 0), "http://127.0.0.1:1/heng/finish/a/b?g=11&k=demo&t=0123");
        assert_eq!(forged(real, 1), "http://127.0.0.1:1/heng/update/a/b?g=1&k=demo&t=0123");
        assert_eq!(forged(real, 2), "http://127.0.0.1:1/heng/finish/a/b?g=1&k=demo&t=3210");
    }

    #[test]
    fn what_is_spread_reaches_from_the_first_to_the_last() {
        let all: Vec<usize> = (0..10).collect();
        assert_eq!(spread(&all, 5).copied().collect::<Vec<_>>(), [0, 2, 4, 6, 8]);
        assert_eq!(spread(&all, 20).count(), 20);
        assert_eq!(spread(&all, 0).count(), 0);
    }
}
