//! A client's token that expires is reported while it is in use. Other refusals are only counted.

use judge_relay_base::telemetry::METRICS;
use judge_relay_operations::reports::status::{Facts, Notice};
use judge_relay_protocol::token::hash_of;
use judge_relay_store::Pool;
use judge_relay_store::operator::dead_letters::TenantScope;
use judge_relay_store::operator::tokens::{self, Manager, TokenChange, WhichToken};

use super::{CLIENT, api, token_row};
use crate::harness::database::{TestDatabase, connect, rows};

async fn notice(pool: &Pool, tenant: &str) -> Option<Notice> {
    let facts = Facts::read(pool, TenantScope { tenant, include_unowned: false }, Some(0.0)).await.unwrap();
    facts.problems().into_iter().find(|notice| notice.code.as_str().starts_with("token_"))
}

#[tokio::test]
async fn only_a_token_in_use_is_reported() {
    let database = TestDatabase::fresh().await;
    token_row(&database.pool, CLIENT, "judge", "client").await.unwrap();
    for (role, expires_in, unused_for, is_urgent) in [
        ("client", "'13 days'", "'6 days'", Some(false)),
        ("client", "'15 days'", "'1 s'", None),
        ("client", "'13 days'", "'8 days'", None),
        ("client", "'13 days'", "null", None),
        ("client", "null", "'1 s'", None),
        ("viewer", "'13 days'", "'1 s'", None),
        ("client", "'-9 days'", "'23 hours'", Some(true)),
        ("client", "'-9 days'", "'25 hours'", None),
        ("client", "'-1 min'", "'2 min'", None),
    ] {
        let change = format!(
            "update api_tokens set role = '{role}', expires_at = now() + {expires_in}::interval,
                 last_used_at = now() - {unused_for}::interval, created_at = now() - interval '1 year'"
        );
        database.execute(&change).await;
        assert_eq!(notice(&database.pool, "judge").await.map(|notice| notice.urgent), is_urgent, "{change}");
        assert_eq!(notice(&database.pool, "other").await, None);
    }
}

#[tokio::test]
async fn a_short_token_is_not_reported() {
    let database = TestDatabase::fresh().await;
    token_row(&database.pool, CLIENT, "judge", "client").await.unwrap();
    for expires_in in ["1 hour", "-1 hour"] {
        for (lifetime, is_reported) in [("335 hours", false), ("337 hours", true)] {
            let change = format!(
                "update api_tokens set last_used_at = now(), expires_at = now() + interval '{expires_in}',
                     created_at = now() + interval '{expires_in}' - interval '{lifetime}'"
            );
            database.execute(&change).await;
            assert_eq!(notice(&database.pool, "judge").await.is_some(), is_reported, "{change}");
        }
    }
}

#[tokio::test]
async fn a_rotation_makes_no_token_short() {
    let database = TestDatabase::fresh().await;
    token_row(&database.pool, CLIENT, "judge", "client").await.unwrap();
    database.execute("update api_tokens set created_at = now() - interval '1 year'").await;
    let change = async |change: TokenChange<'_>| {
        let manager = Manager { name: "ann", tenant: None, shared_controls: true, expires_at: None };
        tokens::change(&database.pool, manager, "client of judge", change).await.unwrap().unwrap();
    };
    let use_until_tomorrow = "update api_tokens set last_used_at = now(), expires_at = now() + interval '1 day'";

    for successor in ["second", "third"] {
        change(TokenChange::Rotate(&hash_of(successor))).await;
        change(TokenChange::Revoke(WhichToken::Older)).await;
    }
    database.execute(use_until_tomorrow).await;
    assert!(notice(&database.pool, "judge").await.is_some());

    // The next exam's token has only the name in common with them.
    change(TokenChange::Revoke(WhichToken::Only)).await;
    token_row(&database.pool, "new", "judge", "client").await.unwrap();
    database.execute(use_until_tomorrow).await;
    assert_eq!(notice(&database.pool, "judge").await, None);
}

#[actix::test]
async fn a_refused_token_is_urgent_until_revoked() {
    let scene = api().await;
    let database = connect(scene.database_url()).await;
    token_row(&scene.pool, "viewer", "judge", "viewer").await.unwrap();
    rows(&database, "update api_tokens set expires_at = now(), last_used_at = now() - interval '1 s'").await;
    rows(&database, "update api_tokens set created_at = now() - interval '1 year'").await;
    assert_eq!(notice(&scene.pool, "judge").await, None);

    let refusals = METRICS.token_refusals_total.with_label_values(&["invalid"]);
    let before = refusals.get();
    for token in [CLIENT, CLIENT, "viewer", "unknown"] {
        scene.get("/v1/submissions", token).await.problem(401);
    }
    assert!(refusals.get() >= before + 4);
    let noted = rows(&database, "select name from api_tokens where last_used_at >= expires_at").await;
    assert_eq!(noted, ["client of judge"]);
    let found = tokens::find(&scene.pool, &[hash_of(CLIENT)]).await.unwrap();
    assert!(!found.values().next().unwrap().should_note_use, "the next refusal would be written");

    let expired = notice(&scene.pool, "judge").await.unwrap();
    assert!(expired.urgent && expired.text.contains("client of judge"), "{expired:?}");
    assert!(expired.advice.contains("`judge-relay tokens revoke 'client of judge' --tenant judge`"), "{expired:?}");
    assert!(expired.advice.contains("you need access to the database"), "{expired:?}");
    rows(&database, "update api_tokens set revoked_at = now()").await;
    assert_eq!(notice(&scene.pool, "judge").await, None);
}
