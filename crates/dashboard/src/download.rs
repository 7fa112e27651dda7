//! Downloads a list as CSV: its page with `format=csv`. The rows are read and sent a page at a time, so any number fits.

use actix_web::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use actix_web::web::Bytes;
use actix_web::{HttpRequest, HttpResponse, web};
use futures_util::{StreamExt, TryStreamExt, stream};
use judge_relay_api::Api;
use judge_relay_api::error::ApiError;
use judge_relay_api::query::Query;
use judge_relay_operations::common::spreadsheet::{BYTE_ORDER_MARK, Dialect};
use judge_relay_store::reports::names::Names;
use url::form_urlencoded::{Serializer, parse};

use crate::context::PageContext;
use crate::csv::Sheet;
use crate::pages;

/// Large enough that the statements cost little besides their rows, and small enough for the timeout of a list.
const PAGE_SIZE: i64 = 1_000;

/// Whether a request asks for the download.
pub(crate) fn is_requested(request: &HttpRequest) -> bool {
    matches!(Query::parse(request.query_string()).single("format"), Ok(Some("csv")))
}

/// Errors: those of the first page. A later one breaks the connection, so that no browser keeps a partial file.
pub(crate) async fn respond(api: &web::Data<Api>, request: &HttpRequest, page: &str) -> Result<HttpResponse, ApiError> {
    let mut context = PageContext::open(api, request, page).await?;
    context.check_zone()?;
    let mut names = Names::default();
    let first = sheet_after(&mut context, &mut names, None).await?;
    let head = format!("{BYTE_ORDER_MARK}{}{}", Dialect::DecimalPoint.line(&first.columns), lines(&first));
    let rest = stream::try_unfold((context, names, first.next), |(mut context, mut names, next)| async move {
        let Some(after) = next else { return Ok::<_, ApiError>(None) };
        let sheet = sheet_after(&mut context, &mut names, Some(&after)).await?;
        Ok(Some((Bytes::from(lines(&sheet)), (context, names, sheet.next))))
    });
    let rest = rest.map_err(|error| std::io::Error::other(format!("a download was cut short: {error}")));
    Ok(HttpResponse::Ok()
        .insert_header((CONTENT_TYPE, "text/csv; charset=utf-8"))
        .insert_header((CONTENT_DISPOSITION, format!("attachment; filename=\"{}.csv\"", first.name)))
        .streaming(stream::iter([Ok(Bytes::from(head))]).chain(rest)))
}

async fn sheet_after(context: &mut PageContext, names: &mut Names, after: Option<&str>) -> Result<Sheet, ApiError> {
    let is_filter = |name: &str| !matches!(name, "format" | "limit" | "after");
    context.query_text = Serializer::new(String::new())
        .extend_pairs(parse(context.query_text.as_bytes()).filter(|(name, _)| is_filter(name)))
        .extend_pairs(after.map(|after| ("after", after)))
        .finish();
    context.query = Query::parse(&context.query_text).with_default_page_size(PAGE_SIZE);
    context.api.searches.run(&context.api, Box::pin(pages::sheet(context, names))).await
}

fn lines(sheet: &Sheet) -> String {
    sheet.rows.iter().map(|row| Dialect::DecimalPoint.line(row)).collect()
}
