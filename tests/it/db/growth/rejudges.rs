//! The work of one step of a rejudge batch, or of one page about it, must not grow with the batch.

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_store::Pool;
use judge_relay_store::delivery::transitions::RejudgeItem;
use judge_relay_store::operator::dead_letters;
use judge_relay_store::operator::rejudge_batches::differences::{self, DifferenceFilter};
use judge_relay_store::operator::rejudge_batches::{self as batches, work};
use tokio_postgres::Client;
use uuid::Uuid;

use super::plans::{PlanLog, Work};
use crate::harness::database::{connect, pool, rows};
use crate::harness::seed::TENANT;

/// The second contest has twenty times as many submissions.
const CONTESTS: [&str; 2] = ["small", "large"];

/// A private PostgreSQL that holds `rejudges.sql` and logs its plans. Its statistics know only finished batches.
struct Site {
    pool: Pool,
    database: Client,
    log: PlanLog,
    _postgres: PrivatePostgres,
}

impl Site {
    async fn new() -> Site {
        let postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("autovacuum", "off")).unwrap();
        judge_relay_store::db::migrations::run(&postgres.url()).await.unwrap();
        let database = connect(&postgres.url()).await;
        database.batch_execute(&include_str!("rejudges.sql").replace("$tenant", TENANT)).await.unwrap();
        rows(&database, "vacuum analyze").await;
        let log = PlanLog::start(&postgres, &database).await;
        // The check of each item's foreign key would fill the log.
        rows(&database, "alter role current_user set auto_explain.log_nested_statements = off").await;
        Site { pool: pool(&postgres.url(), 1), database, log, _postgres: postgres }
    }

    async fn id(&self, sql: &str) -> Uuid {
        rows(&self.database, sql).await[0].parse().unwrap()
    }

    async fn start_batch(&self, contest: &str, is_shadow: bool) -> Uuid {
        let insert = format!(
            "insert into rejudge_batches (id, tenant, created_by, selection, lane, open_max, is_shadow)
             values (new_id(), '{TENANT}', 'ann', '{{\"contest_id\": \"{contest}\"}}', 'rejudge', 50, {is_shadow})
             returning id"
        );
        self.id(&insert).await
    }

    /// The work of all statements since the last call.
    fn work(&mut self) -> Work {
        let statements = self.log.take();
        Work {
            rows: statements.values().map(|work| work.rows).sum(),
            blocks: statements.values().map(|work| work.blocks).sum(),
        }
    }
}

#[track_caller]
fn assert_no_growth(what: &str, small_and_large: &[Work]) {
    let [small, large] = small_and_large else { panic!("{small_and_large:?}") };
    assert!(small.rows > 0, "PostgreSQL logs no work");
    assert!(large.rows < 2 * small.rows && large.blocks < 2 * small.blocks, "{what}: {small:?} became {large:?}");
}

#[actix::test]
async fn a_step_of_a_selection_reads_only_its_own_submissions() {
    let mut site = Site::new().await;
    let mut costs = Vec::new();
    for contest in CONTESTS {
        let batch = site.start_batch(contest, false).await;
        site.work();
        assert_eq!(work::select(&site.pool, batch, 100).await.unwrap(), Some(100));
        costs.push(site.work());
    }
    assert_no_growth("selecting", &costs);
}

#[actix::test]
async fn starting_items_does_not_read_those_that_wait() {
    let mut site = Site::new().await;
    for is_shadow in [true, false] {
        let mut costs = Vec::new();
        for contest in CONTESTS {
            let batch = site.start_batch(contest, is_shadow).await;
            while work::select(&site.pool, batch, 5_000).await.unwrap().is_some() {}
            site.work();
            assert!(!work::finish(&site.pool, batch).await.unwrap());
            let item =
                |next: work::Next| RejudgeItem { submission: next.submission, from: next.from.unwrap(), request: None };
            let items: Vec<_> = work::next(&site.pool, batch, 20).await.unwrap().into_iter().map(item).collect();
            assert_eq!(work::begin(&site.pool, batch, &items).await.unwrap(), Some(20));
            assert!(work::settle(&site.pool, batch).await.unwrap().is_empty());
            costs.push(site.work());
        }
        assert_no_growth(if is_shadow { "comparing" } else { "rejudging" }, &costs);
    }
}

#[actix::test]
async fn filtered_items_and_lists_do_not_read_the_whole_batch() {
    let mut site = Site::new().await;
    let (mut by_user, mut by_problem) = (Vec::new(), Vec::new());
    for contest in CONTESTS {
        let batch = site.id(&format!("select id from rejudge_batches where reason = '{contest}'")).await;
        let user = DifferenceFilter { user_id: Some(format!("{contest}7")), ..DifferenceFilter::default() };
        let problem = DifferenceFilter { problem_id: Some(contest.to_owned()), ..DifferenceFilter::default() };
        for (filter, costs) in [(user, &mut by_user), (problem, &mut by_problem)] {
            let first = differences::list(&site.pool, TENANT, batch, &filter, None, 4).await.unwrap();
            assert_eq!(first.len(), 4);
            site.work();
            let after = Some(first[3].submission_id);
            assert_eq!(differences::list(&site.pool, TENANT, batch, &filter, after, 100).await.unwrap().len(), 6);
            costs.push(site.work());
        }
    }
    assert_no_growth("a user's items", &by_user);
    assert_no_growth("a problem's items", &by_problem);

    let counted = batches::list(&site.pool, TENANT, None, 10).await.unwrap();
    assert!(site.work().rows > 4_000);
    assert_eq!(batches::list(&site.pool, TENANT, None, 10).await.unwrap(), counted);
    assert!(site.work().rows < 100);

    // Applying a comparison opens a finished batch again.
    let apply = "update rejudge_batches set state = 'applying', finished_at = null;
                 update rejudge_items set state = 'applied'";
    site.database.batch_execute(apply).await.unwrap();
    for is_finished in [false, true] {
        for batch in batches::list(&site.pool, TENANT, None, 10).await.unwrap() {
            assert_eq!((batch.items.judged, batch.items.applied), (0, i64::from(batch.item_count)));
            assert_eq!(work::finish(&site.pool, batch.id).await.unwrap(), !is_finished);
        }
    }
}

#[actix::test]
async fn a_filter_by_language_skips_indexed_items_in_bulk_and_finds_the_others() {
    let mut site = Site::new().await;
    // Every hundredth is in Go. A third of those are waiting for the index, and a third were indexed without a source.
    let add_languages = r#"
        create temp view numbered as select *, right(id::text, 4)::int as n from submissions;
        update judge_requests set body = '{"user":{"language":"go"}}' where submission_id::text like '%00';
        insert into submission_search (tenant, submission_id, user_id, problem_id, language, search_text, tokens)
        select tenant, id, user_id, problem_id,
            case when n % 100 > 0 then 'cpp' when n % 300 = 100 then 'go' end, '', '{}'
        from numbered where n % 300 > 0;
        insert into names (tenant, kind, id, version, search_text)
        select distinct tenant, 'language', language, 0, '' from submission_search where language is not null;
        analyze"#;
    site.database.batch_execute(add_languages).await.unwrap();
    let batch = site.id("select id from rejudge_batches where reason = 'large'").await;
    let expected = rows(&site.database, "select id from numbered where n > 4000 and n % 100 = 0 order by id").await;
    let filter = DifferenceFilter { language: Some("go".to_owned()), ..DifferenceFilter::default() };
    for limit in [1, 7, 100] {
        let mut found: Vec<Uuid> = Vec::new();
        loop {
            let page =
                differences::list(&site.pool, TENANT, batch, &filter, found.last().copied(), limit).await.unwrap();
            assert_eq!(page.len(), (expected.len() - found.len()).min(usize::try_from(limit).unwrap()));
            if page.is_empty() {
                break;
            }
            found.extend(page.iter().map(|item| item.submission_id));
        }
        assert_eq!(Vec::from_iter(found.iter().map(Uuid::to_string)), expected);
    }

    site.work();
    differences::list(&site.pool, TENANT, batch, &filter, None, 100).await.unwrap();
    let work = site.work();
    assert!(work.blocks < 8_000, "there's a lookup for each item: {work:?}");
}

#[actix::test]
async fn the_status_looks_up_parked_submissions_again_only_for_other_tenants() {
    let mut site = Site::new().await;
    let park = "insert into dead_letters (id, boundary, cause_class, message, submission_id, generation)
                select id, 'ResultApplier', 'system_error', '', id, 1 from submissions";
    rows(&site.database, park).await;
    assert_eq!(dead_letters::count_by_tenant(&site.pool, 0).await.unwrap(), [(TENANT.to_owned(), 4_200)]);
    let with_lookups = site.work();
    assert!(dead_letters::count_by_tenant(&site.pool, 4_200).await.unwrap().is_empty());
    assert!(3 * site.work().rows < with_lookups.rows, "{with_lookups:?}");
}
