//! Takes the files of a grading out of a multipart body. The names that the client gives them are ignored.

use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::sync::atomic::{AtomicUsize, Ordering};

use actix_web::HttpRequest;
use actix_web::http::header::CONTENT_TYPE;
use futures_util::{Stream, stream};
use judge_relay_operations::InvalidField;
use judge_relay_operations::problems::upload::no_temporary_file;
use multer::Multipart;
use utoipa::ToSchema;

use crate::ApiError;

pub(super) const GRADEBOOK_BYTES_MAX: usize = 4 << 20;
const CHUNK_BYTES: u64 = 64 << 10;
/// The parser keeps all bytes in memory while it looks for the start of a file.
const UNPARSED_BYTES_MAX: usize = 1 << 20;

/// The files of a grading.
#[derive(ToSchema)]
pub struct GradingForm {
    /// The platform's zip of all hand-ins.
    #[schema(value_type = String, format = Binary)]
    pub hand_ins: File,
    /// Moodle's grading worksheet, or the export of Canvas's gradebook.
    #[schema(value_type = String, format = Binary, required = false)]
    pub gradebook: Option<Vec<u8>>,
}

pub(super) fn boundary(request: &HttpRequest) -> Result<String, ApiError> {
    let content_type = request.headers().get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    multer::parse_boundary(content_type.unwrap_or_default()).map_err(|_| malformed())
}

/// It blocks its thread.
pub(super) async fn read(mut body: File, boundary: String) -> Result<GradingForm, ApiError> {
    let unwritable = |error| no_temporary_file(&error);
    body.rewind().map_err(unwritable)?;
    let unparsed = AtomicUsize::new(0);
    let mut form = Multipart::new(chunks(&body, &unparsed), boundary);
    let mut hand_ins = None;
    let mut gradebook = None;
    while let Some(mut field) = form.next_field().await.map_err(|_| malformed())? {
        let has_file_name = field.file_name().is_some_and(|name| !name.is_empty());
        let (target, mut room): (&mut dyn Write, usize) = match field.name() {
            Some("hand_ins") if hand_ins.is_none() => {
                (hand_ins.insert(tempfile::tempfile().map_err(unwritable)?), usize::MAX)
            }
            Some("gradebook") if gradebook.is_none() => (gradebook.insert(Vec::new()), GRADEBOOK_BYTES_MAX),
            _ => return Err(malformed()),
        };
        while let Some(chunk) = field.chunk().await.map_err(|_| malformed())? {
            unparsed.store(0, Ordering::Relaxed);
            room = room.checked_sub(chunk.len()).ok_or_else(large_gradebook)?;
            target.write_all(&chunk).map_err(unwritable)?;
        }
        // An HTML form sends such a part for a file input that is left empty.
        if field.name() == Some("gradebook") && !has_file_name {
            gradebook.take_if(|content| content.is_empty());
        }
    }
    Ok(GradingForm { hand_ins: hand_ins.ok_or_else(malformed)?, gradebook })
}

/// Ends early if too many bytes are `unparsed`.
fn chunks(body: &File, unparsed: &AtomicUsize) -> impl Stream<Item = io::Result<Vec<u8>>> {
    stream::try_unfold((), move |()| async move {
        // The parser takes all chunks that are ready at once.
        tokio::task::yield_now().await;
        let mut chunk = Vec::new();
        let length = body.take(CHUNK_BYTES).read_to_end(&mut chunk)?;
        let goes_on = length > 0 && unparsed.fetch_add(length, Ordering::Relaxed) < UNPARSED_BYTES_MAX;
        Ok(goes_on.then_some((chunk, ())))
    })
}

fn malformed() -> ApiError {
    let rule = "must be multipart/form-data with the file hand_ins, and perhaps the file gradebook; the options belong \
                in the query";
    ApiError::Invalid(vec![InvalidField::new("$", rule)])
}

fn large_gradebook() -> ApiError {
    ApiError::Invalid(vec![InvalidField::new("$.gradebook", format!("must have at most {GRADEBOOK_BYTES_MAX} bytes"))])
}
