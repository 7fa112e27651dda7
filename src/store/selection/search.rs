//! The search by an external id, or by the first digits of a submission's, an attempt's or an event's id.
//!
//! Attempts and events have no index by tenant. A text that matches few of them is resolved through their primary keys. Otherwise the
//! search scans the tenant's own submissions, a bounded number at a time, so the size of other tenants never adds to its cost.

use diesel::sql_types::{Array, BigInt, Bool, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use crate::store::statement::statement;
use crate::store::{Pool, StoreResult};

/// Submissions that one call finds.
const FOUND_MAX: u16 = 200;
/// Submissions that one call scans.
const SCANNED_MAX: u16 = 2_000;
/// From this many matches in one index, the search scans.
const PROBED_MAX: u16 = 16;
/// Fewer digits of an id say nothing: ids of the same day begin with the same ones.
const DIGITS_MIN: usize = 6;
/// Ids begin with 48 bits of milliseconds. A submission is older than its attempts and events, give or take a minute of clock skew.
const SKEW: u128 = 60_000 << 80;

/// One step of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// The submissions, the newest first.
    pub ids: Vec<Uuid>,
    /// The search stopped at its limit, and continues before this submission of the tenant.
    pub next: Option<Uuid>,
}

const PROBE: &str = "
    select array(select id from submissions where tenant = $1 and external_id = $4 limit $5),
           array(select submission_id from judge_attempts where judge_id between $2 and $3 order by judge_id limit $5),
           array(select aggregate_id from outbox_events where event_id between $2 and $3 order by event_id limit $5)";

/// With `tenant = $1`, PostgreSQL may scan the primary key and filter. The array keeps it on the index by tenant.
const RESOLVE: &str = "
    (select id from submissions where tenant = any(array[$1]) and id between $2 and $3 and id < $5
     order by tenant, id desc limit $6 + 1)
    union
    select s.id from unnest($4::uuid[]) as probed (id)
    cross join lateral (select id from submissions where id = probed.id and tenant = $1 offset 0) s where s.id < $5
    order by id desc limit $6 + 1";

const SCAN: &str = "
    select id, (id between $2 and $3 or external_id = $4
                or (select bool_or(judge_id between $2 and $3) from judge_attempts where submission_id = s.id)
                or (select bool_or(event_id between $2 and $3) from outbox_events where aggregate_id = s.id)) is true
    from submissions s where tenant = any(array[$1]) and id < $5
    order by tenant, id desc limit $6";

/// The tenant's submissions older than `before` that match `text`: their whole external id, or six or more of the first digits of an id,
/// with or without dashes.
pub async fn look_up(pool: &Pool, tenant: &str, text: &str, before: Option<Uuid>) -> StoreResult<Found> {
    let (first, last) = ids_beginning_with(text).unzip();
    let mut search = Search { tenant, text, first, last, before: before.unwrap_or(Uuid::max()) };
    let mut connection = pool.get().await?;
    let probed = search.probe(&mut connection).await?;
    let mut found = if probed.iter().all(|ids| ids.len() < usize::from(PROBED_MAX)) {
        search.resolve(&mut connection, &probed.concat()).await?
    } else {
        let [by_external_id, ..] = &probed;
        if let Some(last) = last.filter(|_| by_external_id.is_empty()) {
            search.before = search.before.min(Uuid::from_u128(last.as_u128().saturating_add(SKEW)));
        }
        search.scan(&mut connection).await?
    };
    if found.ids.len() > usize::from(FOUND_MAX) {
        found.ids.truncate(FOUND_MAX.into());
        found.next = found.ids.last().copied();
    }
    Ok(found)
}

struct Search<'a> {
    tenant: &'a str,
    text: &'a str,
    first: Option<Uuid>,
    last: Option<Uuid>,
    before: Uuid,
}

/// Binds `$1` to `$3`.
macro_rules! bound {
    ($statement:expr, $search:expr) => {
        $statement
            .bind::<Text, _>($search.tenant)
            .bind::<Nullable<SqlUuid>, _>($search.first)
            .bind::<Nullable<SqlUuid>, _>($search.last)
    };
}

impl Search<'_> {
    async fn probe(&self, connection: &mut AsyncPgConnection) -> StoreResult<[Vec<Uuid>; 3]> {
        type Ids = Array<SqlUuid>;
        let probed: (Vec<Uuid>, Vec<Uuid>, Vec<Uuid>) = bound!(statement::<(Ids, Ids, Ids)>(PROBE), self)
            .bind::<Text, _>(self.text)
            .bind::<BigInt, _>(i64::from(PROBED_MAX))
            .get_result(connection)
            .await?;
        Ok(probed.into())
    }

    async fn resolve(&self, connection: &mut AsyncPgConnection, probed: &[Uuid]) -> StoreResult<Found> {
        let ids = bound!(statement::<SqlUuid>(RESOLVE), self)
            .bind::<Array<SqlUuid>, _>(probed)
            .bind::<SqlUuid, _>(self.before)
            .bind::<BigInt, _>(i64::from(FOUND_MAX))
            .load(connection)
            .await?;
        Ok(Found { ids, next: None })
    }

    async fn scan(&self, connection: &mut AsyncPgConnection) -> StoreResult<Found> {
        let rows: Vec<(Uuid, bool)> = bound!(statement::<(SqlUuid, Bool)>(SCAN), self)
            .bind::<Text, _>(self.text)
            .bind::<SqlUuid, _>(self.before)
            .bind::<BigInt, _>(i64::from(SCANNED_MAX))
            .load(connection)
            .await?;
        let next = rows.get(usize::from(SCANNED_MAX) - 1).map(|(id, _)| *id);
        Ok(Found { ids: rows.into_iter().filter_map(|(id, matches)| matches.then_some(id)).collect(), next })
    }
}

/// The first and the last id that begin so; none if it is no beginning of an id.
fn ids_beginning_with(text: &str) -> Option<(Uuid, Uuid)> {
    let digits: String = text.trim().chars().filter(|character| *character != '-').collect();
    if !(DIGITS_MIN..=32).contains(&digits.len()) || !digits.chars().all(|digit| digit.is_ascii_hexdigit()) {
        return None;
    }
    let filled = |with: char| {
        let text: String = digits.chars().chain(std::iter::repeat(with)).take(32).collect();
        Uuid::try_parse(&text).ok()
    };
    Some((filled('0')?, filled('f')?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_known_by_its_beginning_with_and_without_dashes() {
        let (first, last) = ids_beginning_with(" 0192F3a4-5b ").expect("a beginning");
        assert_eq!(first.to_string(), "0192f3a4-5b00-0000-0000-000000000000");
        assert_eq!(last.to_string(), "0192f3a4-5bff-ffff-ffff-ffffffffffff");
        let whole = Uuid::from_u128(7);
        assert_eq!(ids_beginning_with(&whole.simple().to_string()), Some((whole, whole)));
        for text in ["", "01234", "a-user", "0123456789abcdef0123456789abcdef0"] {
            assert_eq!(ids_beginning_with(text), None, "{text}");
        }
    }
}
