//! The uploaded problems that the rows of a file name. Each is read once.

use std::collections::HashMap;

use judge_relay_store::problems::{self, Version};
use judge_relay_store::{Pool, StoreResult};

/// The current versions, by problem id.
#[derive(Default)]
pub(super) struct UploadedProblems(HashMap<String, Version>);

impl UploadedProblems {
    pub(super) async fn load(&mut self, pool: &Pool, tenant: &str, mut ids: Vec<&str>) -> StoreResult<()> {
        ids.retain(|id| !self.0.contains_key(*id));
        if !ids.is_empty() {
            let versions = problems::current(&mut *pool.get().await?, tenant, &ids).await?;
            self.0.extend(versions.into_iter().map(|version| (version.problem_id.clone(), version)));
        }
        Ok(())
    }

    pub(super) fn get(&self, id: &str) -> Option<&Version> {
        self.0.get(id)
    }
}
