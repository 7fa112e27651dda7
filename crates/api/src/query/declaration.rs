//! Queries, each declared once: `query!` makes the struct, its reader and its parameters in the OpenAPI document.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::marker::PhantomData;

use actix_web::dev::Payload;
use actix_web::{FromRequest, HttpRequest};
use utoipa::openapi::path::Parameter;

use super::{Parameters, Query};
use crate::ApiError;

/// Declares a query. After each field's `=` stands the method of [`Parameters`] that reads it, without the argument
/// `name`. Errors come in the order of the fields.
///
/// `impl Type { field = method(), }` makes a query of an existing struct that derives `IntoParams`.
macro_rules! query {
    (
        $(#[$meta:meta])*
        pub struct $name:ident { $($(#[$field_meta:meta])* $field:ident: $kind:ty = $method:ident $arguments:tt,)+ }
    ) => {
        $(#[$meta])*
        #[derive(utoipa::IntoParams)]
        #[into_params(parameter_in = Query)]
        pub struct $name {
            $($(#[$field_meta])* pub $field: $kind,)+
        }

        query!(impl $name { $($field = $method $arguments,)+ });
    };
    (impl $name:ident { $($field:ident = $method:ident($($argument:expr),*),)+ }) => {
        impl $crate::query::FromQuery for $name {
            fn from_parameters(parameters: &mut $crate::query::Parameters<'_>) -> Self {
                $name { $($field: parameters.$method(stringify!($field), $($argument),*),)+ }
            }

            fn documented() -> Vec<utoipa::openapi::path::Parameter> {
                <$name as utoipa::IntoParams>::into_params(|| None)
            }
        }
    };
}
pub(crate) use query;

/// A struct that `query!` has declared, or a pair of them, such as a filter and [`Paging`](crate::paging::Paging).
pub trait FromQuery {
    /// Whether the query may also have `tenant`, which authentication reads.
    const TAKES_TENANT: bool = true;

    fn from_parameters(parameters: &mut Parameters<'_>) -> Self;

    fn documented() -> Vec<Parameter>;
}

impl<A: FromQuery, B: FromQuery> FromQuery for (A, B) {
    fn from_parameters(parameters: &mut Parameters<'_>) -> Self {
        (A::from_parameters(parameters), B::from_parameters(parameters))
    }

    fn documented() -> Vec<Parameter> {
        [A::documented(), B::documented()].concat()
    }
}

/// A query that refuses `tenant`, because its answer covers all tenants.
pub struct AllTenants<Q>(pub Q);

impl<Q: FromQuery> FromQuery for AllTenants<Q> {
    const TAKES_TENANT: bool = false;

    fn from_parameters(parameters: &mut Parameters<'_>) -> Self {
        AllTenants(Q::from_parameters(parameters))
    }

    fn documented() -> Vec<Parameter> {
        Q::documented()
    }
}

/// The argument of a handler whose route takes the query `Q`. The handler reads it when it needs it, and so decides
/// the order of errors.
pub struct QueryString<Q> {
    pub(crate) raw: Query,
    declared: PhantomData<Q>,
}

impl<Q: FromQuery> QueryString<Q> {
    /// Refuses unknown parameters.
    pub fn read(&self) -> Result<Q, ApiError> {
        self.raw.read()
    }

    /// Ignores unknown parameters.
    pub fn read_lenient(&self) -> Result<Q, ApiError> {
        Parameters::lenient(&self.raw).read()
    }

    /// For a query that names a lane.
    pub fn read_with_lanes(&self, lanes: &[String]) -> Result<Q, ApiError> {
        Parameters::of(&self.raw).with_lanes(lanes).read()
    }
}

impl<Q> FromRequest for QueryString<Q> {
    type Error = Infallible;
    type Future = Ready<Result<Self, Infallible>>;

    fn from_request(request: &HttpRequest, _: &mut Payload) -> Self::Future {
        ready(Ok(QueryString { raw: Query::parse(request.query_string()), declared: PhantomData }))
    }
}
