//! Where a replica's requests go.

use std::net::SocketAddr;

use tokio::sync::watch;

/// Where requests go.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Route {
    /// Like `AnyAddress`, but no job may be sent yet, because it could reach a standby.
    Undecided,
    /// To whichever address of the judge connects first.
    #[default]
    AnyAddress,
    /// To these addresses, which all lead to one judger.
    Judger(Vec<SocketAddr>),
    /// Nowhere: judgers answer, but the active one does not.
    CutOff,
}

impl Route {
    /// Is the answer to a request that went by `earlier` no longer worth waiting for?
    pub(crate) fn abandons(&self, earlier: &Route) -> bool {
        match (earlier, self) {
            (Route::Judger(before), Route::Judger(now)) => !before.iter().any(|address| now.contains(address)),
            (Route::CutOff, _) => false,
            (_, now) => *now == Route::CutOff,
        }
    }
}

/// The route of all clients of one replica. [`Judgers`](crate::Judgers) sets it.
pub type SharedRoute = watch::Sender<Route>;
