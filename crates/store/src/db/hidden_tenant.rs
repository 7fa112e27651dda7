//! Hidden tenants: where rows are stored that must appear in no list, counter or event of the tenant that owns them.
//!
//! A hidden tenant's name is a prefix and the owner's name. Only this module and the database's functions, views and
//! triggers know the prefixes. They are in stored rows, triggers and indexes, so they cannot change.

use crate::db::sql::{Sql, sql};

/// The hidden tenants that each tenant has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HiddenTenant {
    /// Submissions that are judged but do not count: those of a shadow rejudge or a cutover, and a problem's trials.
    Shadows,
    /// Runs. They are stored as the shadows of shadows, so every test for shadows also finds them.
    Runs,
    /// The versions of deleted problems.
    DeletedProblems,
    /// Versions of a problem that exist only to be verified: those with other rules, and candidates.
    Variants,
}

impl HiddenTenant {
    const fn prefix(self) -> &'static str {
        match self {
            HiddenTenant::Shadows => "~shadow:",
            HiddenTenant::Runs => "~shadow:~shadow:",
            HiddenTenant::DeletedProblems => "~deleted:",
            HiddenTenant::Variants => "~verify:",
        }
    }

    /// The name of the owner's hidden tenant.
    pub fn of(self, owner: &str) -> String {
        format!("{}{owner}", self.prefix())
    }

    /// Whether a tenant is a hidden one of this kind.
    pub fn matches(self, tenant: &str) -> bool {
        tenant.starts_with(self.prefix())
    }

    /// [`HiddenTenant::of`] for the owner in a column.
    pub(crate) fn of_column(self, column: &'static str) -> Sql<'static> {
        sql!("('{prefix}' || {column})", prefix = Sql::fixed(self.prefix()), column = Sql::fixed(column))
    }

    /// [`HiddenTenant::matches`] for a column. The pattern is a literal, so that a generic plan can use an index.
    pub(crate) fn matches_column(self, column: &'static str) -> Sql<'static> {
        sql!("({column} like '{prefix}%')", prefix = Sql::fixed(self.prefix()), column = Sql::fixed(column))
    }
}

/// The tenant that owns a submission or shadow, given the column of its stored tenant. For a run, the result is still
/// hidden, so a run finds none of its owner's keys or rules.
pub(crate) fn owner_unless_run(column: &'static str) -> Sql<'static> {
    let prefix = Sql::fixed(HiddenTenant::Shadows.prefix());
    sql!("regexp_replace({column}, '^{prefix}', '')", prefix, column = Sql::fixed(column))
}

/// The tenant that owns a submission, shadow or run, given the tenant under which that is stored.
pub fn owner_of_submission(tenant: &str) -> &str {
    tenant.trim_start_matches(HiddenTenant::Shadows.prefix())
}

/// The tenant that owns a version or variant, given the tenant under which that is stored.
pub fn owner_of_variant(tenant: &str) -> &str {
    tenant.strip_prefix(HiddenTenant::Variants.prefix()).unwrap_or(tenant)
}

// The messages for users who name a hidden tenant.
pub const RESERVED_FOR_SHADOWS: &str = "must not begin with ~shadow:, which is reserved for hidden submissions";
pub const RESERVED_FOR_DELETED: &str = "must not begin with ~deleted:, which is reserved for deleted problems";
pub const SHADOWS_GET_NO_TOKENS: &str =
    "tenants that begin with ~shadow: get no new tokens; read them with JUDGE_RELAY_ADMIN_TOKEN";
