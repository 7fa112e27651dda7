//! The jury corrects a problem, compares the verdicts and decides.

use super::{ACCEPTED, json, jury, on_dashboard};
use crate::harness::database::{connect, rows, until};
use crate::harness::problems::zip_of_pairs;

const VERDICTS: &str = "select string_agg(left(coalesce(verdict, '-'), 1), '' order by external_id) from submissions where tenant = 'default'";

/// An expression for the words of everything that a selector finds.
fn text_of(selector: &str) -> String {
    format!(
        "[...document.querySelectorAll({})].map((one) => one.innerText).join(' ').trim().replace(/\\s+/g, ' ')",
        json!(selector)
    )
}

#[test]
#[ignore = "slow"]
fn corrected_tests_are_uploaded_compared_and_applied_although_one_submission_hangs() {
    on_dashboard(async |dashboard| {
        let (browser, folder) = (&dashboard.browser, tempfile::tempdir().unwrap());
        let database = connect(dashboard.app.database_url()).await;
        let shows = async |selector, expected: &str| {
            browser.until(&format!("{} === {}", text_of(selector), json!(expected))).await
        };
        let upload = async |version: usize| {
            let path = folder.path().join(format!("{version}.zip"));
            std::fs::write(&path, zip_of_pairs(&[("1 2", "3"), ("2 2", "4")][..version])).unwrap();
            browser.press("[data-opens=upload]").await;
            if version == 1 {
                browser.write("[name=problem_id]", "sum").await;
                browser.write("[name=time_limit_ms]", "60000").await;
            }
            browser.write("[name=zip]", path.to_str().unwrap()).await;
            browser.press("form[data-uploading] button").await;
            browser.press("dialog button[value=yes]").await;
            browser.until_it_says(&format!("sum · Version {version}")).await;
        };
        dashboard.go("problems").await;
        upload(1).await;
        // Each user's verdict with the old and the new tests. The fake controller reads the first.
        let plan = [
            ("Ann", "ac", "wa"),
            ("Bob", "wa", "ac"),
            ("Cem", "ac", "ac"),
            ("Dai", "ac", "never"),
            ("Eva", "ac", "tle"),
        ];
        for (number, (user, old, new)) in (1..).zip(plan) {
            let source = format!("// verdict: {old}\n// later: {new}");
            let sql = format!(
                "select enqueue_source('sum', '{user}', 'cpp', '{source}', '{number}', external_id => '{number}')"
            );
            rows(&database, &sql).await;
        }
        until(&database, VERDICTS, "awaaa").await;
        rows(
            &database,
            "update judge_requests set body = replace(replace(body, 'verdict:', 'was:'), 'later:', 'verdict:')",
        )
        .await;

        upload(2).await;
        browser.press("form[data-url$=rejudge-batches] button").await;
        browser.press("dialog button[value=yes]").await;
        shows(".progress-counts", "4 / 5 · 1 unfinished").await;
        shows("#replacements dl", "Problem sum Version 1 → Version 2 added Case 2").await;
        shows(".matrix tbody", "Accepted 1 1 1 Wrong answer 1 – –").await;
        let batch = format!("rejudges/{}", rows(&database, "select id from rejudge_batches").await[0]);
        browser.press("[data-change=same] a").await;
        shows("#differences a.name[href*=user_id]", "Cem").await;
        browser.press("a[href*='state=unfinished']").await;
        shows("#differences a.name[href*=user_id]", "Dai").await;
        browser.until("document.querySelector(\"#differences form[data-url$='items:cancel']\")").await;
        let pages =
            [("comparison-hangs", batch.clone()), ("comparison-unfinished", format!("{batch}?state=unfinished"))];
        dashboard.check_in_all_views(&pages).await;
        browser.size(1280, 900).await;
        dashboard.go("look?language=en&to=settings").await;

        dashboard.go(&format!("{batch}?change=loses_accepted")).await;
        let file =
            browser.run("return fetch(document.querySelector('a.csv').href).then((answer) => answer.text())").await;
        let lines: Vec<&str> = file.as_str().unwrap().lines().collect();
        assert!(
            lines.len() == 3 && lines[1].contains(r#""1","Ann","","sum","","cpp","accepted","wrong_answer""#),
            "{lines:?}"
        );

        browser.press("form[data-url$=':apply'] button").await;
        browser.until_it_says("Lose Accepted: 2. Gain Accepted: 1.").await;
        shows("dialog .alarm + div tbody", "4 Dai sum").await;
        dashboard.check("apply-what-is-finished").await;
        browser.press("dialog button[value=yes]").await;
        browser.until_it_says("The new verdicts were applied").await;
        assert_eq!(rows(&database, VERDICTS).await, ["waaat"]);
        assert_eq!(
            rows(&database, "select count(*) from submissions where state in ('pending', 'judging')").await,
            ["0"]
        );
        shows("#replacements dl", "Problem sum Version 1 → Version 2 added Case 2").await;
    });
}

#[test]
#[ignore = "slow"]
fn limits_and_a_checker_are_changed_in_the_form_and_a_hanging_row_is_cancelled() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        jury::submit(dashboard, 1, 0, 0, ACCEPTED).await;
        until(&database, VERDICTS, "a").await;
        rows(&database, "update judge_requests set body = replace(body, 'verdict: accepted', 'verdict: never')").await;
        dashboard.open_form("rejudges").await;
        browser.write("[name='selection.problem_id']", "800").await;
        browser.press("form.act > details:not(.more-filters) > summary").await;
        browser.write("[name='patch.limits.user.runtime.cpuTime']", "2500").await;
        browser.write("[name='patch.limits.user.runtime.memory']", "512").await;
        browser.press("[data-group=spj] summary").await;
        browser.write("[name='patch.spj.source.content']", "int main() { return 0; }").await;
        browser.press("[data-group=tests] summary").await;
        for width in [390, 1280] {
            browser.size(width, 900).await;
            dashboard.check(&format!("patch-form-{width}")).await;
        }
        browser.press("form.act button").await;
        browser.until_it_says("The patch is valid for the request that was checked.").await;
        dashboard.check("patch-confirmation").await;
        browser.press("dialog button[value=yes]").await;
        let sent = "select judge ->> 'type', judge #>> '{spj,source,content}', judge #>> '{spj,environment,language}',
                        judge #>> '{user,limit,runtime,cpuTime}', judge #>> '{user,limit,runtime,memory}'
                    from rejudge_items i join judge_requests r on r.submission_id = i.shadow_id, jsonb_extract_path(r.body::jsonb, 'judge') judge";
        browser.until_it_says("Memory limit (MiB): 512").await;
        until(&database, "select count(shadow_id) from rejudge_items", "1").await;
        assert_eq!(rows(&database, sent).await, ["special int main() { return 0; } cpp 2500 536870912"]);

        let batch = format!("rejudges/{}", rows(&database, "select id from rejudge_batches").await[0]);
        dashboard.go(&format!("{batch}?state=begun")).await;
        browser.press("form[data-url$='items:cancel'] button").await;
        browser.press("dialog button[value=yes]").await;
        until(&database, "select b.state, i.state from rejudge_batches b, rejudge_items i", "compared cancelled").await;
        dashboard.check_in_all_views(&[("comparison-patched", batch)]).await;
    });
}

#[test]
#[ignore = "slow"]
fn a_new_score_is_not_called_a_new_verdict() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let database = connect(dashboard.app.database_url()).await;
        jury::submit(dashboard, 1, 0, 0, ACCEPTED).await;
        until(&database, VERDICTS, "a").await;
        dashboard.open_form("rejudges").await;
        browser.write("[name='selection.problem_id']", "800").await;
        browser.press("form.act button").await;
        browser.press("dialog button[value=yes]").await;
        until(&database, "select max(state) from rejudge_batches", "compared").await;
        // The fake judge gives no points.
        let batch =
            rows(&database, "update rejudge_items set score_before = 40, score_after = 70 returning batch_id").await;

        dashboard.go(&format!("rejudges/{}", batch[0])).await;
        browser.press("form[data-url$=':apply'] button").await;
        let summary = "document.querySelector('dialog p b')?.innerText";
        browser.until(&format!("{summary} === '1 submission will keep its verdict but get a different score.'")).await;
    });
}
