//! From a platform's zip to the files that the platform takes back.
//!
//! The cases share the service of `downloads_are_graded`.

use std::fs;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use judge_relay_package::Archive;
use serde_json::{Value, json};

use super::downloads::pattern_in_manual;
use super::grading_route::last_event;
use super::hand_ins::{Assignment, MAIN, RIGHT, UTIL, WRONG};
use crate::harness::app::{Processes, TestApp};
use crate::harness::problems::{upload_pairs, upload_zip, zip_of};

const MOODLE: &str = "all.zip --platform moodle --gradebook sheet.csv --grades grades.csv --feedback feedback.zip";

/// A teacher with one problem of 5 points, which is named like the course.
struct Teacher<'a> {
    site: &'a TestApp<Processes>,
    assignment: Assignment<'a>,
}

impl Teacher<'_> {
    async fn new(site: &TestApp<Processes>) -> Teacher<'_> {
        let teacher = Teacher { site, assignment: Assignment::new(site) };
        teacher.upload(&teacher.assignment.course, "a").await;
        fs::create_dir(teacher.assignment.folder.path().join("tmp")).unwrap();
        teacher
    }

    async fn upload(&self, problem: &str, word: &str) {
        let cases = [("1", word), ("2", "b")];
        let files =
            cases.map(|(n, word)| [(format!("{n}.in"), word.into()), (format!("{n}.out"), [word; 2].join(" "))]);
        let zip = zip_of(&files.concat());
        let options = serde_json::from_value(json!({"points": "5"})).unwrap();
        upload_zip(&self.site.database.pool, "default", problem, &zip, options).await.unwrap();
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        let file = self.assignment.folder.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, content).unwrap();
    }

    /// Standard output, followed by standard error. No temporary file may be left or named.
    fn grade_problem(&self, problem: &str, exit_code: i32, options: &str) -> String {
        let Assignment { folder, course, .. } = &self.assignment;
        let temporary = folder.path().join("tmp");
        let mut command = self.site.command(&["submissions", "submit", "--problem", problem, "--course", course]);
        let output = command.args(options.split(' ')).env("TMPDIR", &temporary).current_dir(folder).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(exit_code), "{text}");
        assert!(fs::read_dir(&temporary).unwrap().count() == 0 && !text.contains("/tmp/judge-relay"), "{text}");
        text
    }

    fn grade(&self, exit_code: i32, options: &str) -> String {
        self.grade_problem(&self.assignment.course, exit_code, options)
    }

    fn report(&self, exit_code: i32, options: &str) -> Value {
        let text = self.grade(exit_code, &format!("{options} --json"));
        serde_json::Deserializer::from_str(&text).into_iter().next().unwrap().unwrap()
    }

    /// The paths and contents. Two zips of the same files still differ in their dates.
    fn files_in(&self, zip: &str) -> Vec<(String, Vec<u8>)> {
        let mut zip = Archive::open(&self.assignment.folder.path().join(zip), None).unwrap();
        let paths: Vec<String> = zip.paths().collect();
        paths.into_iter().map(|path| (path.clone(), zip.read(&path, 1 << 20).unwrap())).collect()
    }

    fn feedback(&self, student: &str) -> String {
        let mut zip = Archive::open(&self.assignment.folder.path().join("feedback.zip"), None).unwrap();
        String::from_utf8(zip.read(&path(student, "feedback.txt"), 1 << 20).unwrap()).unwrap()
    }
}

fn path(student: &str, file: &str) -> String {
    format!("{student}_assignsubmission_file/{file}")
}

/// Each student has a number, a name and a grade.
fn worksheet(students: &[(u32, &str, &str)]) -> String {
    let header = "\u{feff}ID,Vollständiger Name,Status,Bewertung,Bestwertung,Änderbar,Zuletzt geändert\r\n";
    let row = |(number, name, grade): &(u32, &str, &str)| {
        format!("Teilnehmer/in{number},{name},Abgegeben,{grade},\"5,00\",Ja,-\r\n")
    };
    header.to_owned() + &String::from_iter(students.iter().map(row))
}

pub(super) async fn moodle_gets_its_files_back(site: &TestApp<Processes>) {
    let teacher = Teacher::new(site).await;
    let project = zip_of(&[("hw/main.py", MAIN), ("hw/util.py", UTIL)]);
    let files: [(String, &[u8]); 9] = [
        (path("Pat OBrien_1", "hw.zip"), &project),
        (path("Zoë Wu_2", "a.py"), b"input(); print('a a')"),
        (path("Zoë Wu_2", "b.py"), WRONG.as_bytes()),
        (path("Ann Lee_3", "a.py"), RIGHT.as_bytes()),
        (path("Ann Lee_4", "a.py"), WRONG.as_bytes()),
        (path("Bob Roe_5", "old.py"), WRONG.as_bytes()),
        (path("Bob Roe_5", "new.rar"), b""),
        (path("Team 1_6", "a.py"), RIGHT.as_bytes()),
        (path("Gone_9", "a.py"), RIGHT.as_bytes()),
    ];
    teacher.write("all.zip", zip_of(&files));
    let names = ["Pat O'Brien", "Zoë Wu", "Ann Lee", "Ann Lee", "Bob Roe", "Cy Ode", "Dee Ray"];
    let sheet = |grades: [&str; 7]| worksheet(&Vec::from_iter((0..7).map(|i| (i as u32 + 1, names[i], grades[i]))));
    let empty = sheet(["", "", "", "", "", "", "1"]);
    teacher.write("sheet.csv", &empty);

    let text = teacher.grade(1, MOODLE);
    assert_eq!(teacher.assignment.read("grades.csv"), sheet(["5", "\"2,5\"", "5", "0", "", "", "1"]), "{text}");
    assert_eq!(teacher.assignment.read("sheet.csv"), empty);
    let text = Vec::from_iter(text.split(' ').filter(|word| !word.is_empty())).join(" ");
    for line in [
        "\nAnn Lee (3) 5 Abgegeben\n",
        "\nAnn Lee (4) 0 Abgegeben crashed in every case: ValueError",
        "\nBob Roe none Abgegeben the grade may be too low: new.rar wasn't read",
        "\nCy Ode (Teilnehmer/in6) none Abgegeben the hand-in with this number is from Team 1",
        "\nGone none no student is number 9",
        "no hand-in from Dee Ray",
        "Hand-ins without a grade: 3.",
    ] {
        assert!(text.contains(line), "{line}: {text}");
    }
    assert!(teacher.feedback("Zoë Wu_2").contains("points: 2.5 of 5\n"));
    assert!(teacher.feedback("Bob Roe_5").starts_with("Feedback for Bob Roe\nThis hand-in has no automatic grade.\n"));
    assert!(!teacher.feedback("Bob Roe_5").contains("points") && !teacher.feedback("Gone_9").contains("points"));
    let mut zip = Archive::open(&teacher.assignment.folder.path().join("feedback.zip"), None).unwrap();
    assert!(zip.read(&path("Team 1_6", "feedback.txt"), 1 << 20).is_err(), "Moodle would give it to Cy Ode");

    for (file, content) in &files[..5] {
        teacher.write(&format!("all/{}", file.replace("Lee_4", "Lee_B_4")), content);
    }
    let report = teacher.report(0, &MOODLE.replace("all.zip", "all"));
    assert_eq!(teacher.assignment.read("grades.csv"), sheet(["5", "\"2,5\"", "5", "0", "", "", "1"]));
    assert_eq!((&report["gradebook"]["filled"], &report["hand_ins"][0]["user_id"]), (&json!(4), &json!("Ann Lee (3)")));
    assert!(teacher.feedback("Ann Lee B_4").contains("points: 0 of 5\n"));

    let next_week = format!("{}-2", teacher.assignment.course);
    teacher.upload(&next_week, "a").await;
    teacher.write("all.zip", zip_of(&[(path("Ann Lee_24", "a.py"), RIGHT), (path("Zoë Wu_22", "a.py"), RIGHT)]));
    let text = teacher.grade_problem(&next_week, 0, "all.zip --platform moodle");
    assert!(text.contains("for Ann Lee, but may be from Ann Lee_B") && !text.contains("check Zoë"), "{text}");
    teacher.write("sheet.csv", worksheet(&[(22, "Zoë Wu", ""), (23, "Ann Lee", ""), (24, "Ann Lee", "")]));
    let text = teacher.grade_problem(&next_week, 0, MOODLE);
    assert!(text.contains("Ann Lee (24): accepted") && text.contains("this student as Ann Lee."), "{text}");
    teacher.write("all.zip", zip_of(&[(path("Ann Lee_23", "a.py"), RIGHT), (path("Ann Lee_24", "a.py"), RIGHT)]));
    assert!(teacher.grade_problem(&next_week, 0, MOODLE).contains("Ann Lee (24): accepted (unchanged)"));
}

pub(super) async fn a_row_gets_only_its_own_hand_in(site: &TestApp<Processes>) {
    let teacher = Teacher::new(site).await;
    let sheet = |grade| worksheet(&[(1, "Ann Lee", grade)]);
    let check = |exit_code, grade| {
        let report = teacher.report(exit_code, MOODLE);
        assert_eq!(teacher.assignment.read("grades.csv"), sheet(grade), "{report}");
        report
    };
    teacher.write("sheet.csv", sheet(""));
    teacher.write("all.zip", zip_of(&[(path("Ann Lee_1", "a.py"), RIGHT)]));
    check(0, "5");
    teacher.write("all.zip", zip_of(&[(path("Ann Lee_1", "a.py"), WRONG)]));
    let report = check(0, "0");
    assert_eq!(report["results"]["items"][0]["score"], 0.0);
    assert_eq!(report["hand_ins"][0]["grade"], 0.0);
    assert!(teacher.feedback("Ann Lee_1").starts_with("Feedback for Ann Lee\npoints: 0 of 5\n"));

    let run = |line: &[&str]| assert!(site.command(line).output().unwrap().status.success(), "{line:?}");
    let why = |report: Value| report["gradebook"]["not_filled"][0]["detail"].to_string();
    let id = report["submissions"][0]["id"].as_str().unwrap();
    run(&["exclude", id]);
    assert!(why(check(1, "")).contains("excluded"));
    teacher.grade(1, "all.zip --platform moodle");
    run(&["include", id]);
    teacher.upload(&teacher.assignment.course, "c").await;
    assert!(why(check(1, "")).contains("older version"));
    let text = teacher.grade(1, "all.zip --platform moodle --feedback feedback.zip");
    assert!(text.contains("users: 1; without a grade: 1"), "{text}");
}

pub(super) async fn the_scaling_is_asked_for_once(site: &TestApp<Processes>) {
    let teacher = Teacher::new(site).await;
    let sheet = |grade| worksheet(&[(1, "Ann", grade)]).replace("5,00", "100,00");
    teacher.write("sheet.csv", sheet(""));
    teacher.write("all.zip", zip_of(&[(path("Ann_1", "a.py"), RIGHT)]));
    assert!(teacher.grade(1, MOODLE).contains("--scale must be true or false, because the problem has 5 points"));
    teacher.grade(0, &format!("{MOODLE} --scale"));

    let Assignment { folder, course, .. } = &teacher.assignment;
    let show = |options: &str| {
        let mut command = site.command(&["gradings", "show", course, "--course", course]);
        String::from_utf8(command.args(options.split(' ')).current_dir(folder).output().unwrap().stdout).unwrap()
    };
    for (answer, grade, feedback) in [("", "100", "100 of 100"), (" --scale=false", "5", "5 of 5"), ("", "5", "5 of 5")]
    {
        fs::remove_file(folder.path().join("grades.csv")).unwrap();
        show(&format!("--gradebook sheet.csv --grades grades.csv{answer}"));
        assert_eq!(teacher.assignment.read("grades.csv"), sheet(grade));
        assert!(show("--user Ann").contains(&format!("points: {feedback}")));
    }
}

pub(super) async fn a_zero_shows_one_try(site: &TestApp<Processes>) {
    let teacher = Teacher::new(site).await;
    teacher.write(&format!("all/{}", path("Ann_1", "a.py")), "open('word' + '.txt')\ninput('Word: ')");
    teacher.write(&format!("all/{}", path("Ann_1", "word.txt")), "");
    teacher.write(&format!("all/{}", path("Bob_2", "a.pdf")), "");
    let report = teacher.report(1, "all --platform moodle --write-zeros");
    let remark = report["hand_ins"][0]["remark"].as_str().unwrap();
    assert!(remark.starts_with("wrong answer; hint: the program prints a prompt"), "{remark}");
    let cell = &report["results"]["items"][0]["cells"][&teacher.assignment.course];
    assert_eq!(cell["submission_id"], report["submissions"][0]["id"]);
    let text = teacher.grade(1, "all --platform moodle");
    assert!(text.find("\nBob ").unwrap() < text.find("\nAnn ").unwrap(), "{text}");
}

pub(super) async fn a_second_grading_keeps_her_changes(site: &TestApp<Processes>) {
    let teacher = Teacher::new(site).await;
    let sheet = |ann, bob| worksheet(&[(1, "Ann", ann), (2, "Bob", bob)]).replace("5,00", "100,00");
    teacher.write("sheet.csv", sheet("70", ""));
    teacher.write("all.zip", zip_of(&[(path("Ann_1", "a.py"), RIGHT), (path("Bob_2", "a.py"), "print('a a')")]));
    let text = teacher.grade(0, &format!("{MOODLE} --scale=false"));
    for advice in ["--keep-grades=false", "Allow updating records", "multiple feedback files"] {
        assert!(text.contains(advice), "{advice}: {text}");
    }
    teacher.grade(0, &format!("{MOODLE} --scale"));
    assert_eq!(teacher.assignment.read("grades.csv"), sheet("70", "50"));
    assert!(teacher.feedback("Ann_1").contains("points: 70 of 100, entered by your teacher\n"));
    assert!(teacher.feedback("Bob_2").contains("points: 50 of 100, converted from 2.5 of 5\n"));

    teacher.write("all.zip", zip_of(&[(path("Ann_1", "a.pdf"), ""), (path("Bob_2", "a.py"), "print('a a')")]));
    assert_eq!(teacher.report(0, MOODLE)["hand_ins"][0]["kept"], true);
}

pub(super) async fn a_platform_gives_the_keys_of_its_pattern(site: &TestApp<Processes>) {
    let teacher = Teacher::new(site).await;
    for (number, (row, platform, file)) in [
        ("Moodle", "moodle", "Zoe\u{308}_51_assignsubmission_file/"),
        ("Moodle, anonymous", "moodle", "Participant_51_assignsubmission_file_"),
        ("Canvas", "canvas", "leeann_LATE_101_9001_"),
        ("Canvas, anonymous", "Canvas", "anon_x7Kp2_9001_"),
        ("Blackboard", "blackboard", "Week 1_alee_attempt_2030-01-31-10-00-00_"),
        ("Blackboard, translated", "blackboard", "Week 1_broe_poging_2030-01-31-10-00-00_"),
    ]
    .into_iter()
    .enumerate()
    {
        let files = [(format!("{file}main.py"), MAIN), (format!("{file}util.py"), UTIL)];
        files.iter().for_each(|(name, text)| teacher.write(&format!("{number}/{name}"), text));
        teacher.write(&format!("{number}.zip"), zip_of(&files));
        let by_pattern = teacher.grade(0, &format!("{number} --pattern {}", pattern_in_manual(row)));
        assert!(by_pattern.contains("1 submitted") && by_pattern.contains(": accepted"), "{by_pattern}");
        let by_platform = teacher.grade(0, &format!("{number}.zip --platform {platform}"));
        assert!(by_platform.contains("0 submitted, 1 unchanged"), "{by_platform}");
    }

    let export = |grade| {
        let header = "\u{feff}Student,ID,Section,Echo (7),Quiz (8)\r\n    Points Possible,,,5.00,9.00\r\n";
        format!("{header}\"Lee, Ann\",101,A,{grade},3.00\r\n")
    };
    teacher.write("export.csv", export(""));
    teacher.grade(0, "2.zip --platform canvas --gradebook export.csv --grades grades.csv --column echo");
    let without_quiz = export("5").replace(",Quiz (8)", "").replace(",9.00", "").replace(",3.00", "");
    assert_eq!(teacher.assignment.read("grades.csv"), without_quiz);
}

pub(super) async fn an_expected_prompt_is_not_blamed(site: &TestApp<Processes>) {
    let teacher = Teacher::new(site).await;
    upload_pairs(&site.database.pool, "default", &teacher.assignment.course, &[("21", "Number: 42")]).await;
    teacher.write("all.zip", zip_of(&[(path("Ann_1", "a.py"), "print(3 * int(input('Number: ')))")]));
    let report = teacher.report(0, "all.zip --platform moodle --feedback feedback.zip --write-zeros");
    assert_eq!(report["hand_ins"][0]["remark"], "wrong answer");
    assert!(!teacher.feedback("Ann_1").contains("prints a prompt"));
}

/// The command grades Ann first, and the route Bob.
pub(super) async fn route_and_command_agree(site: &TestApp<Processes>) {
    let teacher = Teacher::new(site).await;
    let course = &teacher.assignment.course;
    let export = format!("Student,ID,Section,{course} (7)\nPoints Possible,,,5\nAnn,101,A,\nBob,102,A,\n");
    let attempt = |user| format!("Week 1_{user}_attempt_2030-01-31-10-00-00_");
    for (platform, [ann, bob], gradebook) in [
        ("moodle", [path("Ann_1", ""), path("Bob_2", "")], Some(worksheet(&[(1, "Ann", ""), (2, "Bob", "")]))),
        ("canvas", ["ann_101_9001_", "bob_102_9002_"].map(str::to_owned), Some(export)),
        ("blackboard", ["ann", "bob"].map(attempt), None),
    ] {
        let files = [(ann + "hw.zip", zip_of(&[("main.py", MAIN), ("util.py", UTIL)])), (bob + "a.py", WRONG.into())];
        let mut options = format!("all.zip --platform {platform} --feedback feedback.zip");
        teacher.write("all.zip", zip_of(&files[..1]));
        teacher.grade(0, &options);

        let download = zip_of(&files);
        let mut form = vec![("hand_ins", &download[..])];
        if let Some(text) = &gradebook {
            form.push(("gradebook", text.as_bytes()));
            teacher.write("sheet.csv", text);
            options += " --gradebook sheet.csv --grades grades.csv";
        }
        let event = last_event(site, &format!("{course}/gradings?course_id={course}"), &form).await;
        let report = &event["report"];
        let counts = json!([report["platform"], report["submitted"], report["unchanged"], report["complete"]]);
        assert_eq!(counts, json!([platform, 1, 1, true]), "{event}");

        teacher.write("all.zip", &download);
        let printed = teacher.report(0, &options);
        for at in 0..2 {
            assert_eq!(report["hand_ins"][at]["submission_id"], printed["submissions"][at]["id"]);
            for (field, value) in printed["hand_ins"][at].as_object().unwrap() {
                assert_eq!(&report["hand_ins"][at][field], value, "{platform}: {field}");
            }
        }
        teacher.write("route.zip", STANDARD.decode(report["feedback_zip"].as_str().unwrap()).unwrap());
        let by_route = teacher.files_in("route.zip");
        assert_eq!(by_route.len(), 2);
        assert_eq!(by_route, teacher.files_in("feedback.zip"));
        let grades = report["grades_csv"].as_str().unwrap();
        match gradebook {
            Some(_) => assert_eq!(grades, teacher.assignment.read("grades.csv")),
            None => assert!(grades.contains("\"ann\",\"5\""), "{grades}"),
        }
    }
    let audited = format!(
        "select distinct action, tenant from operator_actions where actor = 'operator' and target = '{course}'"
    );
    assert_eq!(site.database.row(&audited).await, "problem.grade default");
}

pub(super) async fn a_mistake_submits_nothing(site: &TestApp<Processes>) {
    let teacher = Teacher::new(site).await;
    let download = zip_of(&[(path("Ann_1", "a.py"), RIGHT)]);
    teacher.write("all.zip", &download);
    teacher.write("cut.zip", &download[..60]);
    teacher.write("sheet.csv", worksheet(&[(1, "Ann", "")]));
    teacher.write("last-week.csv", worksheet(&[(2, "Ann", "")]));
    teacher.write("low.csv", worksheet(&[(1, "Ann", "")]).replace("5,00", "3,00"));
    teacher.write("quiz.zip", zip_of(&[("lee_ann101_question_555_9001_a.py", RIGHT)]));
    teacher.write("teams.zip", zip_of(&[("red_1_101_9001_a.py", RIGHT), ("blue_1_102_9002_a.py", RIGHT)]));
    for (right, wrong, exit_code, advice) in [
        ("grades.csv", "./sheet.csv", 2, "another file than --gradebook"),
        ("grades.csv", "all.zip", 2, "beside the hand-ins"),
        ("grades.csv", "missing/grades.csv", 2, "a folder that exists"),
        ("feedback.zip", "all.zip", 2, "beside the hand-ins"),
        ("feedback.zip", "sheet.csv", 2, "of its own"),
        ("feedback.zip", "missing/feedback.zip", 2, "a folder that exists"),
        ("all.zip", "cut.zip", 1, "Download it again"),
        ("moodle", "canvas", 1, "needs paths such as"),
        ("sheet.csv", "last-week.csv", 1, "from the same assignment"),
        ("sheet.csv", "low.csv", 1, "Use --scale"),
        ("all.zip --platform moodle", "quiz.zip --platform canvas", 1, "a Canvas quiz"),
        ("all.zip --platform moodle", "teams.zip --platform canvas", 1, "number is unclear"),
        ("sheet.csv", "cut.zip", 1, "save the sheet as"),
    ] {
        let text = teacher.grade(exit_code, &MOODLE.replace(right, wrong));
        assert!(text.contains(advice), "{wrong}: {text}");
    }
    let count = format!("select count(*) from submissions where course_id = '{}'", teacher.assignment.course);
    assert_eq!(site.database.row(&count).await, "0");
    assert!(!teacher.assignment.folder.path().join("grades.csv").exists());
}
