//! Each tenant's requests follow its own address rules. Loopback stands in for a private network.

use std::sync::Arc;

use judge_relay::actors::events::webhook_sender::WebhookSender;
use judge_relay::actors::periodic::Periodic;
use judge_relay_base::tls;
use judge_relay_controller::Request;
use judge_relay_judging::job::{Callbacks, Origin};
use judge_relay_protocol::webhook::address::ByTenant;
use judge_relay_store::events::webhooks::endpoints::{self, EndpointChange, Target, WebhookSettings};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::TcpListener;

use super::addresses::policy;
use super::receiver::Receiver;
use crate::harness::app::TestApp;
use crate::harness::process::{controller, engine};
use crate::harness::wait::until_contains;

#[actix::test]
async fn a_webhook_is_sent_by_its_tenants_rules() {
    let app = TestApp::builder().by_hand().await;
    let receiver = Receiver::start().await;
    let mut config = app.config_towards(&format!("http://127.0.0.1:{}/", receiver.port()));
    config.access.webhook_addresses = ByTenant { trusted: policy("127.0.0.1", ""), others: policy("", "") };
    let mut sender = WebhookSender::new(engine(&Arc::new(config)), Arc::new(tls::system_client_config()));
    for tenant in ["school", "default"] {
        let create = EndpointChange::Create(WebhookSettings { url: Some(receiver.url()), ..Default::default() });
        endpoints::change(&app.database.pool, Target { tenant, name: "hook", by: "test" }, &create).await.unwrap();
        super::log_events(&app.database.client, tenant, "a1").await;
    }
    until_contains("JUDGE_RELAY_WEBHOOK_ALLOW", async || {
        sender.pass().await.unwrap();
        app.database.row("select last_attempt from webhook_endpoints where tenant = 'school'").await
    })
    .await;
    assert_eq!(receiver.answer(200).await.event["tenant"], "default");
}

#[actix::test]
async fn a_judge_that_has_not_responded_yet_is_told_about_an_untrusted_tenant() {
    let app = TestApp::builder().by_hand().await;
    let judge = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let config = app.config_towards(&format!("http://{}/c/v1", judge.local_addr().unwrap()));
    let controller = controller(&engine(&Arc::new(config)));
    let request = Request::Heng {
        text: crate::delivery::journey::request("").to_string(),
        callbacks: Callbacks { update: String::new(), finish: String::new() },
        origin: Origin { tenant: "school".to_owned(), ..Origin::default() },
    };
    let first_line = async { BufReader::new(judge.accept().await.unwrap().0).lines().next_line().await.unwrap() };
    let (_, line) = tokio::join!(controller.send(&request), first_line);
    assert!(line.as_ref().unwrap().contains("?tenant=school&"), "{line:?}");
}
