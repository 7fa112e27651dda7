//! The display names of users, problems and contests. The SQL function `note_names` writes them.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use diesel_async::RunQueryDsl;
use judge_relay_protocol::named_enum;
use uuid::Uuid;

use crate::db::sql::{row, sql};
use crate::{Pool, StoreResult};

named_enum! {
    /// What has a name.
    #[derive(PartialOrd, Ord)]
    pub enum NameKind {
        /// A user or team.
        User = "user",
        /// A problem.
        Problem = "problem",
        /// A contest.
        Contest = "contest",
    }
}

/// The ids that have been looked up, each with its name if it has one.
#[derive(Clone, Debug, Default)]
pub struct Names(BTreeMap<NameKind, HashMap<String, Option<String>>>);

impl Names {
    /// The name of this id, if it has one.
    pub fn get(&self, kind: NameKind, id: &str) -> Option<&str> {
        self.0.get(&kind)?.get(id)?.as_deref()
    }

    /// Looks up the current names of those ids that it hasn't seen yet.
    pub async fn add(
        &mut self,
        pool: &Pool,
        tenant: &str,
        ids: impl IntoIterator<Item = (NameKind, &str)>,
    ) -> StoreResult<()> {
        let is_new = |(kind, id): &(NameKind, &str)| self.0.get(kind).is_none_or(|known| !known.contains_key(*id));
        let asked: BTreeSet<(NameKind, &str)> = ids.into_iter().filter(is_new).collect();
        if asked.is_empty() {
            return Ok(());
        }
        let (kinds, ids): (Vec<&str>, Vec<&str>) = asked.iter().map(|(kind, id)| (kind.as_str(), *id)).unzip();
        let look_up = sql!(
            "select (select name from display_names n
                 where n.tenant = {tenant} and n.kind = asked.kind and n.id = asked.id)
             from unnest({kinds}::text[], {ids}::text[]) with ordinality as asked (kind, id, place)
             order by place",
            tenant,
            kinds,
            ids
        );
        let found: Vec<Option<String>> = look_up.load(&mut pool.get().await?).await?;
        for ((kind, id), name) in asked.into_iter().zip(found) {
            self.0.entry(kind).or_default().insert(id.to_owned(), name);
        }
        Ok(())
    }
}

/// The current names of these ids.
pub async fn look_up(pool: &Pool, tenant: &str, ids: impl IntoIterator<Item = (NameKind, &str)>) -> StoreResult<Names> {
    let mut names = Names::default();
    names.add(pool, tenant, ids).await?;
    Ok(names)
}

row! {
    /// A submission as people know it.
    #[derive(Clone, Debug)]
    pub struct NamedSubmission {
        pub id: Uuid,
        /// The caller's own id.
        pub external_id: Option<String>,
        pub user_id: String,
        pub user_name: Option<String>,
        pub problem_id: String,
        pub problem_name: Option<String>,
    }
}

/// Those of these submissions that the tenant has.
pub async fn of_submissions(pool: &Pool, tenant: &str, ids: &[Uuid]) -> StoreResult<Vec<NamedSubmission>> {
    let query = sql!(
        "select s.id, s.external_id,
                s.user_id, (select name from display_names n
                where (n.tenant, n.kind, n.id) = ({tenant}, 'user', s.user_id)) as user_name,
                s.problem_id, (select name from display_names n
                where (n.tenant, n.kind, n.id) = ({tenant}, 'problem', s.problem_id)) as problem_name
         from unnest({ids}::uuid[]) as asked (id), lateral (select * from submissions where id = asked.id offset 0) s
         where s.tenant = {tenant}",
        tenant,
        ids
    );
    Ok(query.load(&mut pool.get().await?).await?)
}

/// Stores the names of these users, which are given by their ids.
pub async fn note_users(pool: &Pool, tenant: &str, names: &BTreeMap<String, String>) -> StoreResult<()> {
    let statement = sql!(
        "select note_names(array_agg({tenant}::text), array_agg('user'::text), array_agg(id), array_agg(name))
         from unnest({ids}::text[], {names}::text[]) as given (id, name)",
        tenant,
        ids = Vec::from_iter(names.keys().map(String::as_str)),
        names = Vec::from_iter(names.values().map(String::as_str))
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}
