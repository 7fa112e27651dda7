//! The Redis streams as an operator sees them.

use judge_relay_stream::{StreamReport, StreamResult, Streams};

/// The stream of each of these lanes, and those that every installation has.
pub async fn stream_reports(streams: &Streams, lanes: &[String]) -> StreamResult<Vec<StreamReport>> {
    let mut reports = Vec::with_capacity(lanes.len() + 2);
    for lane in lanes {
        reports.push(streams.report(&format!("judge:{lane}")).await?);
    }
    for name in ["results", "events"] {
        reports.push(streams.report(name).await?);
    }
    let own = streams.report(judge_relay_protocol::outgoing::OWN_EVENTS).await?;
    reports.extend(own.exists.then_some(own));
    Ok(reports)
}
