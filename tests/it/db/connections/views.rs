//! What users have built on our views survives every upgrade.

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_store::db::migrations;

use super::connect;
use crate::harness::database::rows;

#[tokio::test]
async fn views_and_grants_of_users_survive_all_migrations_since_the_first_view() {
    // PostgreSQL would compile the queries of the empty views, which takes seconds.
    let postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("jit", "off")).unwrap();
    let (admin, url) = (connect(&postgres.url()).await, postgres.url().replace("postgres@", "relay@"));
    let roles = "create role relay login; create role jury; create role reader;
                 grant all on schema public to relay; create schema site authorization jury";
    rows(&admin, roles).await;
    let own = connect(&url).await;
    rows(&own, "create table __diesel_schema_migrations (version varchar(50) primary key, run_on timestamp not null default now())").await;
    let directory = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/migrations")).unwrap();
    let mut paths: Vec<_> = directory.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    for path in paths {
        let version = path.file_name().unwrap().to_str().unwrap().split('_').next().unwrap().replace('-', "");
        let sql = std::fs::read_to_string(path.join("up.sql")).unwrap();
        assert!(
            version == "20261224120000" || !sql.to_lowercase().contains("drop view"),
            "{version}: use create or replace"
        );
        if *version < *"20261224120000" {
            rows(&own, &format!("{sql}; insert into __diesel_schema_migrations values ('{version}')")).await;
        }
    }
    let built = r#"
        grant select on user_stats_now, problem_stats_now, scope_user_stats_now, first_accepts_now to jury with grant option;
        grant select (tenant) on problem_stats_now to reader;
        set role jury;
        create view site."Rank list" with (security_barrier) as select * from user_stats_now;
        create view site.top as select count(*) from site."Rank list", first_accepts_now, scope_user_stats_now;
        create materialized view site.frozen as select * from problem_stats_now;
        create index on site.frozen (tenant);
        comment on view site.top is 'the jury''s';
        grant select on site.top to reader, public;
        reset role"#;
    rows(&admin, built).await;
    let described = "select relname, relowner::regrole, relacl, obj_description(oid),
                            case when relnamespace = 'site'::regnamespace then reloptions end,
                            array(select attacl::text from pg_attribute where attrelid = oid and attacl is not null)
                     from pg_class where relnamespace = 'site'::regnamespace or relname ~ '(stats|accepts)_now$' order by 1";
    let before = rows(&admin, described).await;

    let refusal = migrations::run(&url).await.unwrap_err().to_string();
    assert!(refusal.contains("GRANT jury TO relay"), "{refusal}");
    assert_eq!(rows(&admin, described).await, before);
    rows(&admin, "grant jury to relay").await;
    migrations::run(&url).await.unwrap();
    assert_eq!(rows(&admin, described).await, before);
    assert_eq!(rows(&admin, "set role jury; select * from site.top").await, ["0"]);
}
