//! Recreates the users' consumer groups after Redis has lost them.
//!
//! A hash beside each stream marks every group that the service has seen. A missing group that's still marked was
//! deleted on purpose. One that has disappeared with its mark or with its stream was lost.

use std::collections::BTreeSet;

use judge_relay_protocol::Destination;

use super::error::classify;
use super::{GROUP, StreamResult, Streams, scripts};

/// The groups of one stream. Redis allows any bytes in their names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestoredGroups {
    /// Those that exist, and the lost ones that wait for their stream.
    pub all: BTreeSet<Vec<u8>>,
    /// Those that have just been recreated.
    pub recreated: Vec<Vec<u8>>,
}

impl Streams {
    /// Recreates the `known` groups that Redis has lost, at the start of their stream. It doesn't create the stream.
    pub async fn restore_groups(
        &self,
        stream: &Destination,
        known: &BTreeSet<Vec<u8>>,
    ) -> StreamResult<RestoredGroups> {
        let key = self.key(stream);
        let mut call = scripts::RESTORE_GROUPS.prepare_invoke();
        call.key(&key).key(format!("{key}:groups")).arg(GROUP).arg(known);
        let mut connection = self.connection().await?;
        let (all, recreated) = call.invoke_async(&mut **connection).await.map_err(|error| classify(error, &key))?;
        Ok(RestoredGroups { all, recreated })
    }
}
