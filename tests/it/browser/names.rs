//! The jury knows names, not ids: it chooses a problem by part of its name, and finds parked work and actions by a user's name.

use serde_json::{Value, json};

use super::on_dashboard;
use crate::delivery::journey::read_until;
use crate::harness::database::{connect, rows, until};

#[test]
#[ignore = "slow"]
fn parked_work_is_found_by_names_and_a_button_acts_on_its_row() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        let [first, second] = dashboard.refuse_two().await;
        // Without SearchIndexer's lock, a step that is under way could write the old ids back into the index.
        let named = format!(
            "select pg_advisory_xact_lock(1936023922, 'submission_changes'::regclass::integer);
             update submissions set user_id = 'team-7', problem_id = 'b' where id = '{second}';
             update dead_letters set boundary = 'PelReaper' where submission_id = '{second}';
             delete from submission_search;
             insert into submission_changes (tenant, day, contest_id, state, verdict, delta, submission_ids)
             select tenant, 'epoch', '', 'pending', '', 0, array[id] from submissions;
             select note_names(array[tenant, tenant], '{{user,problem}}', array[user_id, problem_id],
                 case when id = '{second}' then array['Łukasz Øre', 'Prefix Sums'] else array['Ann Lee', 'Two Sums'] end)
             from submissions"
        );
        rows(&database, &named).await;
        // A search waits only briefly for the index.
        until(&database, "select count(*) from submission_changes", "0").await;
        let shows_only = |name: &str| {
            format!(
                "[...document.querySelectorAll('.named-submission small')].map((one) => one.textContent).join() === {}",
                json!(name)
            )
        };

        // One match is taken. Among several, the reader chooses.
        dashboard.go("dead-letters").await;
        browser.write("main [name=problem_id]", "prefix\n").await;
        browser.until(&shows_only("Łukasz Øre · Prefix Sums")).await;
        dashboard.go("dead-letters").await;
        browser.write("main [name=problem_id]", "sums\n").await;
        browser.until_it_says("Which one does “sums” mean?").await;
        dashboard.check("choose-problem").await;
        browser.press("dialog button[value='1000']").await;
        browser.until(&shows_only("Ann Lee · Two Sums")).await;

        dashboard.go("dead-letters").await;
        browser.write("main [name=search]", "ore lukasz\n").await;
        browser.until(&shows_only("Łukasz Øre · Prefix Sums")).await;

        // Both groups have the same problem and cause, so only the actor tells them apart.
        rows(&database, &format!("update submissions set problem_id = '1000' where id = '{second}'")).await;
        dashboard.go("dead-letters").await;
        browser.press("tr[data-key*=PelReaper] form[data-url$=':redrive'] button").await;
        browser.until_it_says("Redrive 1 parked item").await;
        browser.press("dialog button[value=yes]").await;
        browser.until(&shows_only("Ann Lee · Two Sums")).await;
        read_until(&dashboard.app, &second, "judged").await;

        dashboard.call(&format!("/v1/admin/submissions/{first}:cancel"), &Value::Null).await;
        dashboard.go("audit?q=lukasz").await;
        browser.until(&shows_only("Łukasz Øre · Two Sums")).await;
        dashboard.call("/v1/admin/lanes/contest:pause", &Value::Null).await;
        let pages = [
            ("named-parked", "dead-letters?state=all"),
            ("named-audit", "audit"),
            ("named-submissions", "submissions?q=sums"),
        ];
        dashboard.check_in_all_views(&pages.map(|(name, page)| (name, page.to_owned()))).await;
    });
}
