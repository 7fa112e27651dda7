//! `results --feedback FOLDER`: one text file for each user.

use std::collections::HashMap;
use std::fs;
use std::path::Path;

use judge_relay_base::visible;
use judge_relay_grading::output_file::replace;
use judge_relay_judging::problem::scoring::rounded;
use judge_relay_operations::reports::plain_text::{text_of_points, text_of_submission};
use judge_relay_operations::reports::results::feedback::Reader;
use judge_relay_operations::reports::results::{ResultCell, ResultRow, ResultTable};
use judge_relay_operations::{Outcome, Session};
use unicode_normalization::UnicodeNormalization;
use uuid::Uuid;

use super::unwritable;
use crate::conditions::named;

/// With four bytes for each, and a hash, a name stays below the 255 bytes that file systems allow.
const NAME_CHARACTERS_MAX: usize = 50;

/// Returns the name of each user's file.
pub(super) async fn write<'a>(
    session: Session<'_>,
    results: &'a ResultTable,
    folder: &Path,
) -> Outcome<HashMap<&'a str, String>> {
    fs::create_dir_all(folder).map_err(|error| unwritable(folder, &error))?;
    let names = file_names(&results.items);
    let cells_of =
        |row: &'a ResultRow| results.problems.iter().filter_map(|problem| row.cells.get(&problem.problem_id));
    let shown = results.items.iter().flat_map(cells_of).filter_map(ResultCell::shown_submission);
    let mut reader = Reader::new(session, shown.collect());
    for row in &results.items {
        let text = text_of_user(&mut reader, results, row).await?;
        let file = folder.join(&names[row.user_id.as_str()]);
        replace(&file, &visible::lines(&text)).map_err(|error| unwritable(&file, &error))?;
    }
    Ok(names)
}

/// An id that is no safe name, or that Windows or macOS would take for another user's, gets `~` and its hash.
fn file_names(rows: &[ResultRow]) -> HashMap<&str, String> {
    let folded = |id: &str| id.to_uppercase().nfc().collect::<String>();
    let mut spellings: HashMap<String, usize> = HashMap::new();
    for row in rows {
        *spellings.entry(folded(&row.user_id)).or_default() += 1;
    }
    let file_name = |id: &str| {
        let safe = safe_name(id);
        if safe == id && spellings[&folded(id)] == 1 {
            format!("{id}.txt")
        } else {
            format!("{safe}~{}.txt", Uuid::new_v5(&Uuid::nil(), id.as_bytes()).simple())
        }
    };
    rows.iter().map(|row| (row.user_id.as_str(), file_name(&row.user_id))).collect()
}

fn safe_name(id: &str) -> String {
    let safe = |(place, character): (usize, char)| {
        let is_safe = character.is_alphanumeric() || (place > 0 && " -.,'@".contains(character));
        if is_safe { character } else { '_' }
    };
    id.chars().take(NAME_CHARACTERS_MAX).enumerate().map(safe).collect()
}

async fn text_of_user(reader: &mut Reader<'_>, results: &ResultTable, row: &ResultRow) -> Outcome<String> {
    let mut text = format!("Feedback for {}\n", named(&row.user_id, row.user_name.as_deref()));
    if let Some(score) = row.score {
        text += &format!("total points: {}\n", rounded(score));
    }
    for problem in &results.problems {
        text += &format!("\n== {} ==\n", named(&problem.problem_id, problem.problem_name.as_deref()));
        match row.cells.get(&problem.problem_id) {
            Some(cell) if cell.withheld => text += &text_of_points(cell),
            Some(cell) => {
                let reported = match cell.shown_submission() {
                    Some(id) => reader.read(id).await?,
                    None => None,
                };
                let feedback = reader.feedback(reported).await?;
                text += &format!("{}\n{}", text_of_points(cell), text_of_submission(feedback.as_ref()));
            }
            None => text += "No submission counts.",
        }
        text.push('\n');
    }
    Ok(text)
}
