//! The display names of users, problems and contests. The SQL function `note_names` writes them.

use std::collections::{BTreeSet, HashMap};

use diesel::sql_types::{Array, Nullable, Text};
use diesel_async::RunQueryDsl;

use super::statement::statement;
use super::{Pool, StoreResult};

/// What has a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum NameKind {
    /// A user or team.
    User,
    /// A problem.
    Problem,
    /// A contest.
    Contest,
}

impl NameKind {
    /// Its value in the database.
    pub const fn as_str(self) -> &'static str {
        match self {
            NameKind::User => "user",
            NameKind::Problem => "problem",
            NameKind::Contest => "contest",
        }
    }
}

/// The result of [`look_up`].
#[derive(Clone, Debug, Default)]
pub struct Names(HashMap<(NameKind, String), String>);

impl Names {
    /// The name of this id, if it has one.
    pub fn get(&self, kind: NameKind, id: &str) -> Option<&str> {
        self.0.get(&(kind, id.to_owned())).map(String::as_str)
    }
}

const LOOK_UP: &str = "
    select (select name from display_names n where n.tenant = $1 and n.kind = asked.kind and n.id = asked.id)
    from unnest($2::text[], $3::text[]) with ordinality as asked (kind, id, place)
    order by place";

/// The current names of these ids.
pub async fn look_up(pool: &Pool, tenant: &str, ids: impl IntoIterator<Item = (NameKind, &str)>) -> StoreResult<Names> {
    let asked: BTreeSet<(NameKind, &str)> = ids.into_iter().collect();
    let (kinds, ids): (Vec<&str>, Vec<&str>) = asked.iter().map(|(kind, id)| (kind.as_str(), *id)).unzip();
    let found: Vec<Option<String>> = statement::<Nullable<Text>>(LOOK_UP)
        .bind::<Text, _>(tenant)
        .bind::<Array<Text>, _>(kinds)
        .bind::<Array<Text>, _>(ids)
        .load(&mut pool.get().await?)
        .await?;
    let named = asked.into_iter().zip(found).filter_map(|((kind, id), name)| Some(((kind, id.to_owned()), name?)));
    Ok(Names(named.collect()))
}
