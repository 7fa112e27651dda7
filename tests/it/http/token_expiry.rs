//! A client's token that expires is reported while it is in use. Other refusals are only counted.

use judge_relay_base::telemetry::METRICS;
use judge_relay_operations::reports::status::{Facts, Notice};
use judge_relay_protocol::token::hash_of;
use judge_relay_store::Pool;
use judge_relay_store::operator::dead_letters::TenantScope;
use judge_relay_store::operator::tokens;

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
                 last_used_at = now() - {unused_for}::interval"
        );
        database.execute(&change).await;
        assert_eq!(notice(&database.pool, "judge").await.map(|notice| notice.urgent), is_urgent, "{change}");
        assert_eq!(notice(&database.pool, "other").await, None);
    }
}

#[actix::test]
async fn a_refused_token_is_urgent_until_revoked() {
    let scene = api().await;
    let database = connect(scene.database_url()).await;
    token_row(&scene.pool, "viewer", "judge", "viewer").await.unwrap();
    rows(&database, "update api_tokens set expires_at = now(), last_used_at = now() - interval '1 s'").await;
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
    rows(&database, "update api_tokens set revoked_at = now()").await;
    assert_eq!(notice(&scene.pool, "judge").await, None);
}
