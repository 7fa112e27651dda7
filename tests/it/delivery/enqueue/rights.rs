//! For which tenants a role may call `enqueue()` and read the views, and that it gains nothing else from the function's
//! rights.

use judge_relay_store::db::{migrations, privileges};
use uuid::Uuid;

use super::SIGNATURE;
use crate::db::migrations::migrated_until;
use crate::harness::database::TestDatabase;
use crate::harness::seed::request_text;

async fn new_role(database: &TestDatabase) -> String {
    let role = format!("role_{}", Uuid::new_v4().simple());
    database.execute(&format!("create role {role}")).await;
    role
}

/// `ok`, or the SQLSTATE.
async fn outcome(database: &TestDatabase, tenant: &str) -> String {
    let call =
        format!("select enqueue($${}$$::jsonb, 1, 2, 3, tenant => '{tenant}', external_id => 4)", request_text(1));
    database
        .client
        .simple_query(&call)
        .await
        .map_or_else(|error| error.code().unwrap().code().to_owned(), |_| "ok".to_owned())
}

#[tokio::test]
async fn a_role_is_bound_by_its_login_and_its_memberships() {
    let database = TestDatabase::fresh().await;
    let (login, team, school) = tokio::join!(new_role(&database), new_role(&database), new_role(&database));
    let (free, service, monitor) = tokio::join!(new_role(&database), new_role(&database), new_role(&database));
    let setup = format!(
        "grant {school} to {team}; grant {team}, {free} to {login}; grant execute on function {SIGNATURE} to {free};
         insert into enqueue_bindings values ('{login}', 'own'), ('{school}', 'school');
         grant {free} to {service}, {monitor}; grant all on all tables in schema public to {service};
         grant select on all tables in schema public to {monitor}"
    );
    database.execute(&setup).await;
    for (session, expected) in [
        ("default".to_owned(), ["ok", "ok", "ok", "ok", "22023"]),
        (service, ["ok", "ok", "ok", "ok", "22023"]),
        (monitor, ["ok", "42501", "42501", "42501", "42501"]),
        (free.clone(), ["ok", "42501", "42501", "42501", "42501"]),
        (login.clone(), ["42501", "ok", "ok", "42501", "42501"]),
        (format!("{login}; set role {free}"), ["42501", "ok", "ok", "42501", "42501"]),
    ] {
        database.execute(&format!("set session authorization {session}")).await;
        for (tenant, expected) in ["default", "own", "school", "foreign", "~shadow:own"].into_iter().zip(expected) {
            assert_eq!(outcome(&database, tenant).await, expected, "{session}: {tenant}");
        }
    }
}

#[tokio::test]
async fn a_membership_counts_unless_it_has_neither_inherit_nor_set() {
    let database = TestDatabase::fresh().await;
    let (school, service) = tokio::join!(new_role(&database), new_role(&database));
    let setup =
        format!("insert into enqueue_bindings values ('{school}', 'school'); grant insert on submissions to {service}");
    database.execute(&setup).await;
    // Before PostgreSQL 16, every member can use SET ROLE.
    let memberships: &[_] = match &*database.row("select current_setting('server_version_num')::int / 10000").await {
        "14" | "15" => &[("", true), ("with admin option", true)],
        _ => &[
            ("with inherit true, set true", true),
            ("with inherit true, set false", true),
            ("with inherit false, set true", true),
            ("with inherit false, set false", false),
            ("with admin true, inherit false, set false", false),
        ],
    };
    for (options, counts) in memberships {
        for (role, as_member) in [(&school, ["42501", "ok"]), (&service, ["ok", "ok"])] {
            let login = new_role(&database).await;
            let grant = format!(
                "alter role {login} noinherit; grant execute on function {SIGNATURE} to {login};
                 grant {role} to {login} {options}; set session authorization {login}"
            );
            database.execute(&grant).await;
            let outcomes = [outcome(&database, "default").await, outcome(&database, "school").await];
            assert_eq!(outcomes, if *counts { as_member } else { ["ok", "42501"] }, "{grant}");
            database.execute("reset session authorization").await;
        }
    }
}

/// Gives a tenant a row in every public view. The user's ID is a number only in the tenant `own`.
async fn fill_views(database: &TestDatabase, tenant: &str) {
    let user = if tenant == "own" { "42" } else { "ann" };
    let rows = format!(
        "insert into submissions (id, tenant, idempotency_key, user_id, problem_id, lane)
         values (md5('{tenant}')::uuid, '{tenant}', 'key', '{user}', 'sum', 'default');
         insert into counter_moves
         values (gen_random_uuid(), now(), '{{{tenant}}}', '{{{user}}}', '{{sum}}', '{{cup}}', '{{cs1}}', '{{1}}', '{{1}}', '{{1}}');
         insert into accepted_submissions values ('{tenant}', 'sum', '{user}', now(), gen_random_uuid());
         insert into counted_scores values ('{tenant}', 'sum', '{user}', gen_random_uuid(), now(), null, null, 1, 1);
         insert into names (tenant, kind, id, name) values ('{tenant}', 'user', '{user}', 'Ann')"
    );
    database.execute(&rows).await;
}

#[tokio::test]
async fn views_show_a_role_only_its_tenants() {
    let database = TestDatabase::fresh().await;
    let all = ["default", "foreign", "own"];
    for tenant in all {
        fill_views(&database, tenant).await;
    }
    let public = "select viewname from pg_views where schemaname = 'public' and viewname ~ '_now$|^display_names$'";
    let views = database.rows(public).await;
    assert_eq!(views.len(), 8);
    let (bound, free) = tokio::join!(new_role(&database), new_role(&database));
    let (service, switching) = tokio::join!(new_role(&database), new_role(&database));
    let setup = format!(
        "grant select on {} to {free}; grant {free} to {bound}; insert into enqueue_bindings values ('{bound}', 'own');
         grant all on all tables in schema public to {service}; grant {bound} to {service};
         alter role {switching} noinherit; grant {service} to {switching}; set jit = off",
        views.join(", ")
    );
    database.execute(&setup).await;
    let with_mode = "select tenant from unnest('{default, foreign, own}'::text[]) tenant
                     where submission_mode(md5(tenant)::uuid) = 'live'";
    for (session, expected) in [
        ("default".to_owned(), &all[..]),
        (service.clone(), &all),
        (format!("{switching}; set role {service}"), &all),
        (free.clone(), &["default"]),
        (format!("{bound}; set role {free}"), &["own"]),
        (bound, &["own"]),
    ] {
        database.execute(&format!("set session authorization {session}")).await;
        for view in &views {
            let tenants = database.rows(&format!("select distinct tenant from {view} order by 1")).await;
            assert_eq!(tenants, expected, "{session}: {view}");
        }
        assert_eq!(database.rows(with_mode).await, expected, "{session}");
    }

    // A backend's cast would fail on another tenant's ID, and the error would quote it.
    for query in ["display_names where id::int = 42", "best_scores_now where user_id::int = 42"] {
        assert_eq!(database.rows(&format!("select tenant from {query}")).await, ["own"]);
    }
    let barriers = "select relname from pg_class where 'security_barrier=true' = any(reloptions) and relname !~ '^pg_'";
    assert_eq!(database.rows(barriers).await.len(), views.len());
}

#[tokio::test]
async fn a_grant_of_before_the_upgrade_covers_the_overloads_and_nobody_else_may_use_them() {
    let database = migrated_until("20261225010100").await;
    let (granted, other) = tokio::join!(new_role(&database), new_role(&database));
    database.execute("grant usage on schema public to public").await;
    database.execute(&format!("grant execute on function enqueue to {granted}")).await;
    migrations::run(&database.stores.database_url).await.unwrap();
    for (role, expected) in [(granted, "ok"), (other, "42501")] {
        database.execute(&format!("set role {role}")).await;
        assert_eq!(outcome(&database, "default").await, expected);
    }
}

#[tokio::test]
async fn functions_and_operators_that_others_put_into_the_schema_are_never_called() {
    let database = TestDatabase::fresh().await;
    // Each matches a call better than the one of pg_catalog.
    for function in [
        "int8send(integer) returns bytea",
        "to_json(text) returns json",
        "joined(text, bigint) returns text",
        "cardinality(uuid[]) returns integer",
        "unnest(uuid[]) returns uuid",
        "unnest(uuid[], text[], integer[], integer[], integer[]) returns record",
        "times(bigint, interval) returns interval",
    ] {
        database
            .execute(&format!("create function public.{function} language plpgsql as $$ begin raise 'called'; end $$"))
            .await;
    }
    database.execute("create operator public.|| (leftarg = text, rightarg = bigint, function = joined)").await;
    database.execute("create operator public.* (leftarg = bigint, rightarg = interval, function = times)").await;
    assert_eq!(outcome(&database, "t").await, "ok");
    let exposed = "select proname from pg_proc where prosecdef and ('search_path=pg_catalog, pg_temp' = any(proconfig)) is not true";
    assert_eq!(database.rows(exposed).await, [""; 0]);
}

#[tokio::test]
async fn the_schema_may_have_any_name() {
    let database = TestDatabase::fresh().await;
    let (name, schema) = (database.row("select quote_ident(current_database())").await, r#""Judge's relay""#);
    let setup = format!(
        "drop schema public cascade; create schema {schema}; alter database {name} set search_path = {schema}; set search_path = {schema}"
    );
    database.execute(&setup).await;
    migrations::run(&database.stores.database_url).await.unwrap();
    assert_eq!(outcome(&database, "t").await, "ok");
}

#[tokio::test]
async fn the_warning_about_the_schema_gives_the_command_that_ends_it() {
    let database = TestDatabase::fresh().await;
    let role = new_role(&database).await;
    for grantees in ["PUBLIC".to_owned(), role.clone(), format!("PUBLIC, {role}")] {
        database.execute(&format!("grant create on schema public to {grantees}")).await;
        let warning = privileges::schema_warning(&database.pool).await.unwrap().unwrap();
        assert!(warning.ends_with(&format!("REVOKE CREATE ON SCHEMA public FROM {grantees};")), "{warning}");
        database.execute(warning.split_once("run: ").unwrap().1).await;
        assert_eq!(privileges::schema_warning(&database.pool).await.unwrap(), None);
    }
}
