//! Reads a route's right and query parameters from the types of its handler's arguments.
//!
//! A handler whose first argument does not say who may call it has no [`Signature`], so its route does not compile.

use actix_web::{Handler, web};
use utoipa::openapi::path::Parameter;

use crate::Permission;
use crate::call::{Call, Public, Right};
use crate::query::{FromQuery, QueryString};

/// What a handler's arguments say about its route.
pub(crate) struct Signature {
    /// `None` if the route needs no token.
    pub permission: Option<Permission>,
    pub query: Vec<Parameter>,
    pub takes_tenant: bool,
}

impl Signature {
    pub fn of<A>(handler: impl RouteHandler<A>) -> Signature {
        handler.signature()
    }
}

/// A handler whose arguments `A` give a signature.
#[diagnostic::on_unimplemented(
    message = "this handler does not say who may call it, or has an unknown argument",
    label = "its first argument must be `Public`, or a `Call` such as `Call<Operate>`",
    note = "further arguments can be `web::Path` of strings, `QueryString` and `web::Payload`"
)]
pub(crate) trait RouteHandler<A> {
    fn signature(&self) -> Signature;
}

#[diagnostic::do_not_recommend]
impl<A: Arguments, H: Handler<A>> RouteHandler<A> for H {
    fn signature(&self) -> Signature {
        A::signature()
    }
}

/// The first argument of a handler.
trait Access {
    const PERMISSION: Option<Permission>;
}

impl<R: Right> Access for Call<R> {
    const PERMISSION: Option<Permission> = Some(R::PERMISSION);
}

impl Access for Public {
    const PERMISSION: Option<Permission> = None;
}

/// A further argument. Extracting it refuses no request, so 401 and 403 come before all other errors.
trait Argument {
    fn add_to(signature: Signature) -> Signature {
        signature
    }
}

impl Argument for web::Path<String> {}
impl Argument for web::Path<(String, String)> {}
impl Argument for web::Payload {}

impl<Q: FromQuery> Argument for QueryString<Q> {
    fn add_to(signature: Signature) -> Signature {
        Signature { query: Q::documented(), takes_tenant: signature.takes_tenant && Q::TAKES_TENANT, ..signature }
    }
}

/// All arguments of a handler, as a tuple.
trait Arguments {
    fn signature() -> Signature;
}

macro_rules! arguments {
    ($($further:ident),*) => {
        impl<First: Access, $($further: Argument),*> Arguments for (First, $($further),*) {
            fn signature() -> Signature {
                let permission = First::PERMISSION;
                let signature = Signature { permission, query: Vec::new(), takes_tenant: permission.is_some() };
                $(let signature = $further::add_to(signature);)*
                signature
            }
        }
    };
}

arguments!();
arguments!(A);
arguments!(A, B);
arguments!(A, B, C);
