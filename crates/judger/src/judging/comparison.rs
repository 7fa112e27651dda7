//! Compares an output with the expected one, and finds their first difference.

use judge_relay_protocol::job::result::{DIFFERENCE_BYTES, Difference, Kind};
use judge_relay_protocol::problem::icpc::Comparison;

use super::explanation::readable;
use super::rulings::Ruling;

/// Compares by the ICPC rules if they are given, and otherwise by heng's.
pub fn compare(icpc: Option<Comparison>, output: &[u8], expected: &[u8]) -> Ruling {
    let offsets = match icpc {
        _ if output == expected => None,
        Some(comparison) => comparison.first_difference(output, expected),
        None => first_difference(output.trim_ascii_end(), expected.trim_ascii_end()),
    };
    let Some([in_output, in_expected]) = offsets else { return Ruling::new(Kind::Accepted, "AC") };
    let ruling = if icpc.is_none() && without_blanks(output).eq(without_blanks(expected)) {
        Ruling::new(Kind::PresentationError, "PE")
    } else {
        Ruling::new(Kind::WrongAnswer, "WA")
    };
    let line = match (in_output, in_expected) {
        (Some(offset), _) => line_number(output, offset),
        (None, offset) => line_number(expected, offset.unwrap_or_default()),
    };
    let difference = Difference {
        line,
        expected: in_expected.map(|offset| line_around(expected, offset)),
        received: in_output.map(|offset| line_around(output, offset)),
    };
    Ruling { difference: Some(difference), ..ruling }
}

/// The offsets of the first difference in both texts, or `None` for a text that has ended. Blanks at the end of a line
/// do not count; a vertical tab is no blank.
fn first_difference(output: &[u8], expected: &[u8]) -> Option<[Option<usize>; 2]> {
    let mut output = lines(output);
    let mut expected = lines(expected);
    loop {
        let pair = [output.next(), expected.next()];
        let common = match pair {
            [None, None] => return None,
            [Some((_, one)), Some((_, other))] if one == other => continue,
            [Some((_, one)), Some((_, other))] => one.iter().zip(other).take_while(|(one, other)| one == other).count(),
            _ => 0,
        };
        return Some(pair.map(|line| line.map(|(start, _)| start + common)));
    }
}

/// Each line with its offset, and without the blanks at its end.
fn lines(text: &[u8]) -> impl Iterator<Item = (usize, &[u8])> {
    text.split_inclusive(|byte| *byte == b'\n').scan(0, |next, line| {
        let start = *next;
        *next += line.len();
        Some((start, line.trim_ascii_end()))
    })
}

fn without_blanks(text: &[u8]) -> impl Iterator<Item = &u8> {
    text.trim_ascii_end().iter().filter(|byte| **byte == b'\n' || !byte.is_ascii_whitespace())
}

fn line_number(text: &[u8], offset: usize) -> usize {
    1 + text[..offset].iter().filter(|byte| **byte == b'\n').count()
}

/// The line that has this offset. Of a long line, only the part around the offset.
fn line_around(text: &[u8], offset: usize) -> String {
    let line_start = text[..offset].iter().rposition(|byte| *byte == b'\n').map_or(0, |newline| newline + 1);
    let line_end = text[offset..].iter().position(|byte| *byte == b'\n').map_or(text.len(), |length| offset + length);
    let is_inside_character = |at: usize| text.get(at).is_some_and(|byte| byte & 0xc0 == 0x80);
    let earliest = line_start.max(offset.saturating_sub(DIFFERENCE_BYTES / 4));
    let start = (earliest..offset).find(|at| !is_inside_character(*at)).unwrap_or(offset);
    let part = readable(&text[start..line_end], DIFFERENCE_BYTES - 2 * "…".len());
    let mark = |is_cut| if is_cut { "…" } else { "" };
    format!("{}{}{}", mark(start > line_start), part.text, mark(part.truncated))
}
