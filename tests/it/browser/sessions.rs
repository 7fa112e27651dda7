//! Signing out, and managing tokens.

use super::on_dashboard;
use crate::harness::database::until;

#[test]
#[ignore = "slow"]
fn sign_out_works_after_another_tab_has_signed_in() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        let admin = dashboard.token("ann", "admin").await;
        dashboard.go("audit").await;
        let [first, second] = browser.open_tab().await;
        browser.size(1280, 900).await;
        dashboard.go("audit").await;
        dashboard.switch_to(&admin).await;

        browser.switch_tab(&first).await;
        browser.press("#palette").await;
        browser.write("dialog input", "sign out\n").await;
        browser.until("document.querySelector('main input[name=token]')").await;
        browser.switch_tab(&second).await;
        dashboard.go("tokens").await;
        browser.until("document.querySelector('main input[name=token]')").await;
    });
}

#[test]
#[ignore = "slow"]
fn an_admin_changes_a_token_and_is_warned_about_revoking_their_own() {
    on_dashboard(async |dashboard| {
        let browser = &dashboard.browser;
        dashboard.switch_to(&dashboard.token("ann", "admin").await).await;
        browser.press("#palette").await;
        browser.write("dialog input", "create token\n").await;
        browser.until("location.pathname.endsWith('/tokens') && document.activeElement.name === 'name'").await;

        browser.press("tr[data-key^=ann] [data-method=DELETE] button").await;
        browser.until_it_says("You're signed in with this token.").await;
        browser.press("dialog button.plain").await;

        dashboard.token("bob", "operator").await;
        browser.press("tr[data-key^=bob] summary").await;
        browser.run("document.querySelector('tr[data-key^=bob] [name=expires_at]').value = '2099-01-01T00:00'").await;
        browser.press("tr[data-key^=bob] option[value=false]").await;
        for width in [390, 1280] {
            browser.size(width, 900).await;
            dashboard.check(&format!("token-settings-{width}")).await;
        }
        browser.press("tr[data-key^=bob] [data-method=PATCH] button").await;
        browser.press("dialog button[value=yes]").await;
        let stored = "select expires_at = '2099-01-01 00:00Z', shared_controls from api_tokens where name = 'bob'";
        until(&dashboard.app.database.client, stored, "t f").await;
    });
}
