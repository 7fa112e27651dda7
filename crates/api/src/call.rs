//! Who may call a route. The first argument of every handler says so: [`Call`] or [`Public`].

use std::future::{Ready, ready};
use std::marker::PhantomData;

use actix_web::dev::Payload;
use actix_web::{FromRequest, HttpRequest, HttpResponse, web};
use futures_util::future::LocalBoxFuture;
use judge_relay_operations::Session;
use judge_relay_store::{Pool, StoreResult};

use crate::{Api, ApiError, Caller, Permission, auth};

/// What a handler returns.
pub type Reply = Result<HttpResponse, ApiError>;

/// A [`Permission`] as a type.
pub trait Right: 'static {
    const PERMISSION: Permission;
}

macro_rules! rights {
    ($($name:ident),+) => {$(
        pub struct $name;

        impl Right for $name {
            const PERMISSION: Permission = Permission::$name;
        }
    )+};
}

rights!(Submit, Read, ReadStatus, Operate, ManageTokens, SharedControls);

/// A request whose token has the right `R`. Any other request is refused before the handler runs.
pub struct Call<R> {
    pub api: web::Data<Api>,
    pub caller: Caller,
    pub request: HttpRequest,
    right: PhantomData<R>,
}

impl<R: Right> Call<R> {
    /// The tenant that the request acts for.
    pub fn tenant(&self) -> &str {
        &self.caller.tenant
    }

    pub fn pool(&self) -> &Pool {
        &self.api.pool
    }

    /// For the operations of this caller.
    pub fn session(&self) -> Session<'_> {
        self.api.session(&self.caller)
    }

    /// The same with the connections for verdicts.
    pub fn verdict_session(&self) -> Session<'_> {
        Session { pool: &self.api.verdict_pool, ..self.session() }
    }

    /// Runs a store call with the timeout.
    pub fn store<T>(&self, work: impl Future<Output = StoreResult<T>>) -> impl Future<Output = Result<T, ApiError>> {
        self.api.store(work)
    }

    /// Checks the token again after a wait, during which it may have been revoked.
    pub async fn recheck(&mut self) -> Result<(), ApiError> {
        self.caller = auth::caller(&self.api, &self.request, R::PERMISSION).await?;
        Ok(())
    }
}

impl<R: Right> FromRequest for Call<R> {
    type Error = ApiError;
    type Future = LocalBoxFuture<'static, Result<Self, ApiError>>;

    fn from_request(request: &HttpRequest, _: &mut Payload) -> Self::Future {
        let request = request.clone();
        Box::pin(async move {
            let api = api_of(&request)?;
            let caller = auth::caller(&api, &request, R::PERMISSION).await?;
            Ok(Call { api, caller, request, right: PhantomData })
        })
    }
}

/// A request that needs no token. If its URL is signed, the handler checks the signature.
pub struct Public {
    pub api: web::Data<Api>,
    pub request: HttpRequest,
}

impl FromRequest for Public {
    type Error = ApiError;
    type Future = Ready<Result<Self, ApiError>>;

    fn from_request(request: &HttpRequest, _: &mut Payload) -> Self::Future {
        ready(api_of(request).map(|api| Public { api, request: request.clone() }))
    }
}

fn api_of(request: &HttpRequest) -> Result<web::Data<Api>, ApiError> {
    request.app_data().cloned().ok_or(ApiError::Internal)
}
