//! Reads a list page by page.

use judge_relay_operations::Outcome;
use judge_relay_operations::common::api_client::Request;
use judge_relay_operations::common::cursor::cursor_of;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use super::Service;

const PAGE_MAX: usize = 200;

/// A list's response. One without pages has no `next`.
#[derive(Deserialize)]
pub(crate) struct Page<T> {
    pub(crate) items: Vec<T>,
    next: Option<String>,
}

impl Service {
    /// Up to `limit` items of a list, from those that follow the item `after`.
    pub(crate) async fn list<T: DeserializeOwned>(
        &self,
        request: Request,
        after: Option<Uuid>,
        limit: i64,
    ) -> Outcome<Vec<T>> {
        let limit = usize::try_from(limit).unwrap_or(usize::MAX);
        let mut after = after.map(cursor_of);
        let mut all = Vec::new();
        loop {
            let size = PAGE_MAX.min(limit - all.len());
            let request = request.clone().query("limit", &size.to_string()).query_if("after", after);
            let Page { items, next } = self.json(request).await?;
            all.extend(items);
            if next.is_none() || all.len() >= limit {
                return Ok(all);
            }
            after = next;
        }
    }
}
