//! Gradebooks as texts, and what they become.

use super::*;

const ENGLISH: &str = "Identifier,Full name,Status,Grade,Maximum grade,Grade can be changed,Feedback comments";
const GERMAN: &str = "ID;Vollständiger Name;Institution;Abteilung;Status;Bewertung;Bestwertung;Änderbar";
const CANVAS: &str = "Student,ID,Section,Median (7),\"Sort, fast (8)\",Final Score\n\
                      ,,,Manual Posting,,\n    Points Possible,,,12.00,\"1,000.00\",(read only)\n";

fn open(path: &str, text: &str, name: Option<&str>) -> Result<Gradebook, String> {
    let layout = crate::download::platforms::of_download([path].into_iter()).unwrap();
    Gradebook::of(Sheet::read(text.as_bytes()).unwrap(), layout, ColumnChoice { name, problem: "median" })
        .map_err(|error| error.to_string())
}

fn moodle(text: &str) -> Result<Gradebook, String> {
    open("Ann_1_assignsubmission_file/a.py", text, None)
}

fn canvas(text: &str, column: Option<&str>) -> Result<Gradebook, String> {
    open("ann_1_2_a.py", text, column)
}

fn hand_in(name: Option<&str>, score: f64) -> HandIn {
    let best = Grade { score: score.try_into().ok(), is_solved: score == 12.0, max_score: Points::try_from(12.0).ok() };
    HandIn { name: name.map(str::to_owned), file: "a.py".into(), best: Some(best), ..HandIn::default() }
}

/// The new grades, and the lines for the teacher. All other cells must stay.
fn fill(gradebook: &Gradebook, hand_ins: impl IntoIterator<Item = (u64, HandIn)>) -> (Vec<String>, Vec<String>) {
    let hand_ins = HandIns {
        platform: gradebook.layout.platform,
        by_number: hand_ins.into_iter().collect(),
        without_number: Vec::new(),
    };
    let (text, summary) = gradebook.fill(hand_ins, |file| file.display().to_string());
    let column = gradebook.assignment.column;
    let mut sheet = Sheet::read(text.as_bytes()).unwrap();
    let mut grades = Vec::new();
    for Student { row, .. } in &gradebook.assignment.students {
        let old = gradebook.sheet.rows[*row].cells[column].clone();
        grades.push(std::mem::replace(&mut sheet.rows[*row].cells[column], old));
    }
    assert_eq!(sheet.to_csv(), gradebook.sheet.to_csv());
    (grades, summary.lines())
}

#[test]
fn a_row_gets_the_grade_of_its_number() {
    let rows = [(5, "Pat O'Brien", ""), (51, "Ann Lee", "3.00"), (52, "Ann Lee", "4.17"), (53, "Cy Wu", "9.00")];
    let rows = rows.map(|(number, name, grade)| format!("\nParticipant {number},{name},-,{grade},12.00,Yes,=A1"));
    let gradebook = moodle(&(ENGLISH.to_owned() + &rows.concat())).unwrap();
    let hand_ins = [(5, "Pat OBrien", 7.5), (51, "Ann Lee B", 0.0), (52, "Ann Lee", 4.166667), (54, "Cy Wu", 1.0)];
    let (grades, lines) = fill(&gradebook, hand_ins.map(|(number, name, score)| (number, hand_in(Some(name), score))));
    assert_eq!(grades, ["7.5", "0", "4.166667", "9.00"]);
    assert_eq!(
        lines,
        [
            "no hand-in from Cy Wu (Participant 53)",
            "new grade for Ann Lee (Participant 51): 0 replaces 3",
            "no row for a.py: no student is number 54",
        ]
    );
}

#[test]
fn a_doubtful_cell_stays() {
    let gradebook = moodle(&format!("{ENGLISH}\nParticipant 1,Ann A Lee,-,2,12,Yes,")).unwrap();
    let with_gap = |score| HandIn { gap: Some(NoGrade::Skipped), ..hand_in(None, score) };
    for (hand_in, why) in [
        (hand_in(Some("Team A"), 5.0), "is from Team A"),
        (hand_in(None, 12.000001), "exceeds the maximum"),
        (with_gap(11.0), "was skipped"),
        (HandIn { is_outdated: true, ..hand_in(None, 12.0) }, "older version"),
        (HandIn::default(), "excluded"),
    ] {
        let (grades, lines) = fill(&gradebook, [(1, hand_in)]);
        assert!(grades == ["2"] && lines.concat().contains(why), "{why}: {grades:?} {lines:?}");
    }
    assert_eq!(fill(&gradebook, [(1, with_gap(12.0))]).0, ["12"]);
}

#[test]
fn a_group_is_told_by_its_column() {
    let text = "ID,Name,Status,Gruppe,Bewerter,Bewertung,Bestwertung,Änderbar\n\
                Teilnehmer/in1,Ann Lee,-,Lee & Wu,Bob Lee,,12,Ja\n\
                Teilnehmer/in2,Bob Lee,-,Bob Lee,,,12,Ja";
    let gradebook = moodle(text).unwrap();
    for (start, group) in [
        ("Lee  Wu_1", Some("Lee  Wu")),
        ("Lee  Wu_9", Some("Lee  Wu")),
        ("Bob Lee_1", Some("Bob Lee")),
        ("Bob Lee_2", None),
        ("Lee  Wu-Ann Lee_1", None),
    ] {
        let path = format!("{start}_assignsubmission_file/a.py");
        assert_eq!(gradebook.find_group(&[Platform::Moodle.recognise(&path).unwrap()]), group, "{start}");
    }
}

#[test]
fn moodle_is_read_in_any_language() {
    for (text, name, grade) in [
        (format!("{GERMAN}\nTeilnehmer/in1;Jörg Ö;;;Abgegeben;;12,00;Ja"), "Jo\u{308}rg O\u{308}", "7,5"),
        (format!("{GERMAN}\nTeilnehmer/in1;Jörg Ö;;;Abgegeben;12;12;Ja"), "Teilnehmerin", "7.5"),
        ("识别码,全名,状态,成绩,最高成绩,可以更改\n参与者1,王伟,已提交,,12.00,是".to_owned(), "王伟B", "7.5"),
        (format!("{ENGLISH}\nParticipant 1,Ann Lee,-,,\"12,00\",Yes,"), "Team 3-Ann Lee", "7.5"),
    ] {
        let gradebook = moodle(&text).unwrap();
        assert_eq!(gradebook.assignment.maximum.to_string(), "12");
        assert_eq!(fill(&gradebook, [(1, hand_in(Some(name), 7.5))]).0, [grade], "{text}");
    }
}

#[test]
fn an_unclear_column_is_chosen_by_name() {
    let text = format!("{GERMAN}\nTeilnehmer/in1;Ann;;7;Abgegeben;;12,00;Ja");
    assert!(moodle(&text).err().unwrap().contains("\"Institution\", \"Bewertung\"; choose with --column"));
    let chosen = open("Ann_1_assignsubmission_file/a.py", &text, Some("bewertung"));
    assert_eq!(chosen.unwrap().assignment.column, 5);

    let text = format!("{CANVAS}Ann,1,A,,,0");
    for (name, column, maximum) in [(None, 3, 12.0), (Some("Sort, fast"), 4, 1000.0), (Some("Median (7)"), 3, 12.0)] {
        let assignment = canvas(&text, name).unwrap().assignment;
        assert_eq!((assignment.column, f64::from(assignment.maximum)), (column, maximum));
    }
}

#[test]
fn canvas_keeps_an_excused_student() {
    let gradebook = canvas(&format!("{CANVAS}\"Lee, Ann\",101,A,,3.00,0\nBob,102,A,EX,,0"), None).unwrap();
    let (grades, lines) = fill(&gradebook, [(101, hand_in(None, 7.5)), (102, hand_in(None, 1.0))]);
    assert_eq!(grades, ["7.5", "EX"]);
    assert_eq!(lines, ["no grade for Bob (102): the cell has \"EX\"; empty it to get the grade"]);

    let german = "LastName;FirstName;ID;Section;Median (7)\n    Points Possible;;;;12,00\nLee;Ann;101;A;";
    assert_eq!(fill(&canvas(german, None).unwrap(), [(101, hand_in(None, 7.5))]).0, ["7,5"]);
}

#[test]
fn another_maximum_is_named() {
    let gradebook = moodle(&format!("{ENGLISH}\nParticipant 1,Ann,-,,100.00,Yes,")).unwrap();
    let (grades, lines) = fill(&gradebook, [(1, hand_in(None, 12.0))]);
    assert!(grades == ["12"] && lines[0].contains("has 12 points, but the assignment's maximum is 100"), "{lines:?}");
    for (is_solved, grade) in [(true, "100"), (false, "0")] {
        let best = Some(Grade { score: None, is_solved, max_score: None });
        let (grades, lines) = fill(&gradebook, [(1, HandIn { best, ..HandIn::default() })]);
        assert!(grades == [grade] && lines[0].contains("has no points"), "{grades:?} {lines:?}");
    }
}

#[test]
fn a_wrong_file_is_refused() {
    let ann = "\nParticipant 1,Ann,-,,12,Yes,";
    let students = format!("{CANVAS}Ann,1,A,,,0");
    for (refused, why) in [
        (moodle(ENGLISH), "no students"),
        (moodle(&students), "line 2 begins with"),
        (moodle(&format!("{ENGLISH}{ann}{ann}")), "line 3 repeats"),
        (moodle(&format!("{ENGLISH}{ann}\nParticipant 2,Lee,Bob,-,,12,Yes")), "not followed by"),
        (moodle(&format!("{ENGLISH}\nParticipant 1,Ann,-,,\"1\n2\n3\",Yes,")), "not on a scale"),
        (moodle(&format!("{GERMAN}\nTeilnehmer/in1;Ann;;;-;;\"gut\nschlecht\";Ja")), "not on a scale"),
        (canvas(&format!("{ENGLISH}{ann}"), None), "Student and ID"),
        (canvas(&students, Some("Final Score")), "one of \"Median (7)\", \"Sort, fast (8)\""),
        (canvas(&students.replace("Sort, fast", "Median"), None), "does not name one"),
        (canvas(&students.replace("12.00", ""), None), "no points possible"),
        (canvas(&format!("{CANVAS}Ann,1.2E+17,A,,,0"), None), "no whole number"),
        (open("anon_x7Kp2_9_a.py", &students, None), "anonymous"),
        (open("Week 1_ann_attempt_2030-01-31_a.py", &students, None), "Blackboard"),
    ] {
        let message = refused.err().unwrap_or_default();
        assert!(message.contains(why), "{why}: {message}");
    }
}
