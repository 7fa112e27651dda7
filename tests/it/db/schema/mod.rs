//! `crates/schema/src/lib.rs` and `docs/schema/tables.sql` are what the migrations make: they are generated from the
//! catalogue of a migrated database.

mod sources;
mod statements;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use diesel::{ExpressionMethods, QueryDsl};
use judge_relay_store::schema::submissions;
use judge_relay_store::{StoreResult, sql};

use crate::db::migrations::{apply, before, migrated_until};
use crate::harness::database::TestDatabase;
use crate::harness::generated::assert_current;
use crate::harness::wait::{Wait, until_ok};

const UPDATE: &str = "TEST_UPDATE=1 cargo test schema_matches_the_migrations";

const COLUMNS: &str = "
    select c.relname, a.attname, t.typname, case when a.attnotnull then 'some' else 'none' end
    from pg_class c
    join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
    join pg_type t on t.oid = a.atttypid
    where c.relkind = 'r' and c.relnamespace = 'public'::regnamespace and c.relname not like '\\_\\_diesel%'
    order by c.relname, a.attnum";

const KEYS: &str = "
    select c.relname, string_agg(a.attname, ',' order by k.place)
    from pg_index i
    join pg_class c on c.oid = i.indrelid and c.relnamespace = 'public'::regnamespace
    cross join unnest(i.indkey) with ordinality as k (attnum, place)
    join pg_attribute a on a.attrelid = c.oid and a.attnum = k.attnum
    where i.indisprimary group by c.relname";

const HEADER: &str = "\
//! The tables for diesel's query builder. This file is generated, so don't edit it. See this crate's README.md.
";

fn words(row: &str) -> Vec<&str> {
    row.split(' ').collect()
}

fn diesel_type(postgres: &str) -> &str {
    match postgres {
        "text" => "Text",
        "int2" => "Int2",
        "int4" => "Int4",
        "int8" => "Int8",
        "float8" => "Float8",
        "numeric" => "Numeric",
        "_numeric" => "Array<Numeric>",
        "bool" => "Bool",
        "uuid" => "Uuid",
        "regrole" => "Oid",
        "bytea" => "Bytea",
        "timestamptz" => "Timestamptz",
        "jsonb" => "Jsonb",
        "_uuid" => "Array<Uuid>",
        "_int8" => "Array<Int8>",
        "_int4" => "Array<Int4>",
        "_text" => "Array<Text>",
        "group_results" => "Record<(Text, Array<Numeric>, Array<Numeric>, Array<Int2>)>",
        other => panic!("no diesel type is known for {other}"),
    }
}

/// The most columns of one `table!`. With its next size, diesel takes several times as long to compile.
const COLUMNS_MAX: usize = 32;

struct Column {
    name: String,
    /// Its lines in a `table!`.
    declaration: String,
}

/// `head` is what stands before the columns: the table's name and key.
fn table<'a>(head: &str, columns: impl IntoIterator<Item = &'a Column>) -> String {
    let mut text = format!("\ndiesel::table! {{\n    {head} {{\n");
    for column in columns {
        writeln!(text, "        {}", column.declaration).expect("a string takes everything");
    }
    text + "    }\n}\n"
}

/// Declares a table in two parts, and joins them in one module. The builder takes the columns of the second part for
/// columns of the first, so a statement can mix them.
fn wide_table(name: &str, key: &str, columns: &[Column]) -> String {
    let (first, rest) = columns.split_at(COLUMNS_MAX);
    let keys = first.iter().filter(|column| key.split(", ").any(|part| part == column.name));
    let mut text = table(&format!("#[sql_name = \"{name}\"]\n    {name}_first ({key})"), first);
    text += &table(&format!("#[sql_name = \"{name}\"]\n    {name}_rest ({key})"), keys.chain(rest));
    text += &format!(
        "
/// All columns of `{name}`, which is too wide for one `table!`. Name the columns that a statement selects: by
/// default it gets only the first {COLUMNS_MAX}.
pub mod {name} {{
    use diesel::query_source::{{AppearsInFromClause, Once}};

    pub use super::{name}_first::*;

    impl AppearsInFromClause<super::{name}_rest::table> for table {{
        type Count = Once;
    }}
"
    );
    for Column { name: column, .. } in rest {
        text += &format!("\n    pub use super::{name}_rest::{column};\n");
        text += &format!("    impl diesel::SelectableExpression<table> for {column} {{}}\n");
    }
    text + "}\n"
}

/// The tables that statements of the query builder use. Each takes time to compile, and each pair that may be joined does too.
const QUERIED: &[&str] = &[
    "actor_orders",
    "api_tokens",
    "archive_queue",
    "archive_switch",
    "controller_reports",
    "cutover_rules",
    "data_losses",
    "dead_letters",
    "event_log",
    "event_log_start",
    "event_replays",
    "feed_readers",
    "instances",
    "journey_statistics",
    "journey_statistics_mark",
    "judge_requests",
    "judging_event_subscriptions",
    "lanes",
    "operator_actions",
    "outbox_events",
    "own_aggregates",
    "own_events",
    "problem_stats",
    "rejudge_batches",
    "rejudge_keys",
    "results",
    "stream_losses",
    "stream_marks",
    "submission_keys",
    "submissions",
    "webhook_deliveries",
    "webhook_endpoints",
];
const JOINED: &[(&str, &str)] =
    &[("dead_letters", "submissions"), ("judge_requests", "submissions"), ("webhook_deliveries", "webhook_endpoints")];

async fn generated(database: &TestDatabase) -> String {
    let mut tables: BTreeMap<String, Vec<Column>> = BTreeMap::new();
    for row in database.rows(COLUMNS).await {
        let [relation, column, sql_type, presence] = words(&row)[..] else { panic!("unexpected: {row}") };
        let declared = if column == "type" { "#[sql_name = \"type\"]\n        type_" } else { column };
        let known = diesel_type(sql_type);
        let shown = if presence == "some" { known.to_owned() } else { format!("Nullable<{known}>") };
        let column = Column { name: column.to_owned(), declaration: format!("{declared} -> {shown},") };
        tables.entry(relation.to_owned()).or_default().push(column);
    }
    let keys = database.rows(KEYS).await;
    let keys: BTreeMap<&str, &str> = keys.iter().filter_map(|row| row.split_once(' ')).collect();
    let mut text = HEADER.to_owned();
    for name in QUERIED {
        let key = keys[name].replace(',', ", ");
        text += &match &tables[*name] {
            columns if columns.len() > COLUMNS_MAX => wide_table(name, &key, columns),
            columns => table(&format!("{name} ({key})"), columns),
        };
    }
    text.push('\n');
    for (one, other) in JOINED {
        text += &format!("diesel::allow_tables_to_appear_in_same_query!({one}, {other});\n");
    }
    text += "\n/// All tables of the service.\npub const TABLES: &[&str] = &[\n";
    for name in tables.keys() {
        text += &format!("    \"{name}\",\n");
    }
    text + "];\n"
}

#[tokio::test]
async fn schema_matches_the_migrations() {
    let database = TestDatabase::fresh().await;
    assert_current("crates/schema/src/lib.rs", &generated(&database).await, UPDATE);
    let header = format!(
        "-- The tables as the migrations make them; ../internals/database.md explains them. Generated by\n-- {UPDATE}"
    );
    let statements = database.rows(include_str!("tables.sql")).await.join("\n\n");
    assert_current("docs/schema/tables.sql", &format!("{header}\n\n{statements}\n"), UPDATE);
}

/// The definitions of the service's tables, functions, views and triggers. Dumps have no privileges, so they're left out.
pub async fn definitions(database: &TestDatabase) -> BTreeSet<String> {
    database.execute(concat!("begin;\n", include_str!("restore_views.sql"))).await;
    let all = [database.rows(include_str!("tables.sql")).await, database.rows(include_str!("objects.sql")).await];
    database.execute("rollback").await;
    let of_others = ["CREATE TABLE __diesel", "CREATE TABLE my_", "views my_"];
    let ours = all.iter().flatten().filter(|text| !of_others.iter().any(|start| text.starts_with(start)));
    ours.filter_map(|text| text.split("privileges: ").next()).map(str::to_owned).collect()
}

#[tokio::test]
async fn the_builder_sees_all_of_a_wide_table() {
    let database = TestDatabase::fresh().await;
    database.submit(1).await;
    let query = submissions::table.filter(submissions::group_scores.is_null()).select((
        submissions::generation,
        submissions::score.is_null(),
        submissions::max_score.is_null(),
    ));
    let rows =
        diesel_async::RunQueryDsl::load::<(i32, bool, bool)>(query, &mut database.pool.get().await.unwrap()).await;
    assert_eq!(rows.unwrap(), [(1, true, true)]);
}

#[tokio::test]
async fn the_manual_describes_every_table_and_no_other() {
    let names = "select relname from pg_class where relkind = 'r' and relnamespace = 'public'::regnamespace";
    let existing: BTreeSet<String> = TestDatabase::fresh().await.rows(names).await.into_iter().collect();
    let page = include_str!("../../../../docs/internals/database.md");
    let first_cells = page.lines().filter_map(|line| line.strip_prefix('|')?.split('|').next());
    let described = first_cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).map(str::to_owned).collect();
    let differences: Vec<_> = existing.symmetric_difference(&described).collect();
    assert!(differences.is_empty(), "either docs/internals/database.md or the database lacks {differences:?}");
}

#[tokio::test]
async fn enqueue_gets_no_more_overloads() {
    let overloads = "select count(*) from pg_proc where proname = 'enqueue'";
    let found = TestDatabase::fresh().await.row(overloads).await;
    assert_eq!(found, "121", "existing calls need all of these; give a new way to call it a function of another name");
}

#[tokio::test]
async fn migrating_again_changes_nothing() {
    let database = TestDatabase::fresh().await;
    let applied = judge_relay_store::db::migrations::run(&database.stores.database_url).await.unwrap();
    assert_eq!(applied, Vec::<String>::new());
}

#[tokio::test]
async fn replicas_that_migrate_together_do_it_once() {
    let database = TestDatabase::fresh().await;
    database.execute("drop schema public cascade; create schema public").await;
    let url = &database.stores.database_url;
    let (one, other) =
        tokio::join!(judge_relay_store::db::migrations::run(url), judge_relay_store::db::migrations::run(url));
    let mut applied = [one.unwrap().len(), other.unwrap().len()];
    applied.sort_unstable();
    let directory = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/migrations")).unwrap();
    assert_eq!(applied, [0, directory.count()]);
}

const TEXTS_OF_A_LANGUAGE: &str = "
    select c.relname || '.' || a.attname
    from pg_class c join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
    where c.relkind = 'r' and c.relnamespace = 'public'::regnamespace and c.relname not like '\\_\\_diesel%'
      and a.attcollation not in (0, 'pg_catalog.\"C\"'::regcollation)";

#[tokio::test]
async fn texts_are_compared_byte_by_byte_whatever_the_database_was_made_for() {
    let others = TestDatabase::fresh().await.rows(TEXTS_OF_A_LANGUAGE).await;
    assert_eq!(others, [""; 0], "add collate \"C\" to these columns");
}

#[tokio::test]
async fn requests_and_results_are_compressed_by_the_faster_method_where_the_server_has_it() {
    let database = TestDatabase::fresh().await;
    let has_it = "select 'lz4' = any(enumvals) from pg_settings where name = 'default_toast_compression'";
    if database.row(has_it).await == "t" {
        let columns =
            "select attrelid::regclass::text, attname from pg_attribute where attcompression = 'l' order by 1, 2";
        assert_eq!(database.rows(columns).await, ["judge_requests body", "results body", "results report"]);
    }
}

/// PostgreSQL remembers 256 of these pieces that are to be summed up, and forgets the others until the next vacuum.
#[tokio::test]
async fn an_index_by_time_sums_up_no_less_than_a_megabyte_at_once() {
    let database = TestDatabase::fresh().await;
    let ranges = "select relname, coalesce((select option_value::int from pg_options_to_table(reloptions)
                                            where option_name = 'pages_per_range'), 128) >= 128
                  from pg_class where relam = (select oid from pg_am where amname = 'brin') order by 1";
    let expected = ["dead_letters_by_time t", "judge_attempts_by_time t", "results_by_time t", "submissions_by_time t"];
    assert_eq!(database.rows(ranges).await, expected);
}

#[tokio::test]
async fn what_every_submission_changes_is_vacuumed_faster_than_by_default() {
    let database = TestDatabase::fresh().await;
    let fast = "select relname from pg_class where 'autovacuum_vacuum_cost_limit=2000' = any(reloptions) order by 1";
    assert_eq!(database.rows(fast).await, ["judge_attempts", "outbox_events", "submissions"]);
}

const BYTEWISE: &str = "20261224120000";

/// Applies the migration that changes the collation of all texts.
async fn migrate_to_bytewise(database: &TestDatabase) {
    let applied = apply(&database.stores.database_url, before("20261224120001")).await;
    assert_eq!(applied.unwrap(), [BYTEWISE]);
}

#[tokio::test]
async fn a_migration_of_all_tables_gives_way_to_who_has_one_of_them_and_needs_another() {
    let database = migrated_until(BYTEWISE).await;
    database.execute("begin; select from sweeps").await;
    let work = async {
        let has_begun = "select count(*) from pg_locks where relation = 'lanes'::regclass and mode = 'AccessExclusiveLock' and granted";
        let wait = Wait::new();
        while database.row(has_begun).await == "0" {
            wait.pause("the migration has no lock yet").await;
        }
        database.execute("select from lanes").await;
        database.execute("commit").await;
    };
    tokio::join!(migrate_to_bytewise(&database), work);
}

#[tokio::test]
async fn who_knew_the_tables_before_a_migration_continues_after_it() {
    let database = migrated_until(BYTEWISE).await;
    let names = async || -> StoreResult<Vec<String>> {
        let mut connection = database.pool.get().await?;
        Ok(diesel_async::RunQueryDsl::load(sql!("select name from lanes order by position"), &mut connection).await?)
    };
    let first = names().await.unwrap();
    migrate_to_bytewise(&database).await;
    // A connection that was closed just now fails once more.
    assert_eq!(until_ok(names).await, first);
}
