//! Packages of Polygon, which `problem.xml` describes.

use judge_relay_judging::problem::scoring::{GroupRule, Points};
use judge_relay_judging::problem::{CheckerPoints, Convention, Label, NamedFiles, UploadOptions};

use crate::draft::{Case, Draft, Stated};
use crate::groups::{self, StatedGroup, Worth};
use crate::judging::{After, Jury, Way};
use crate::programs::Source;
use crate::solutions::Candidate;
use crate::tree::{Tree, split_folder};
use crate::xml::Element;
use crate::{Error, check_case_count, refuse, unsupported};

pub const SETTINGS: &str = "problem.xml";

pub fn read(tree: &Tree, options: &UploadOptions) -> Result<Draft, Error> {
    let problem = Element::read(tree, SETTINGS)?;
    let testset = problem.all("judging/testset").into_iter().find(|set| set.attribute("name") == Some("tests"));
    let Some((judging, testset)) = problem.first("judging").zip(testset) else {
        refuse!("{SETTINGS} must have a judging/testset with the name tests")
    };
    if judging.attribute("run-count").is_some_and(|count| count != "1") {
        return Err(unsupported(&format!("{SETTINGS}: run-count"), "several passes"));
    }
    if problem.all("files/resources/file/assets/asset").iter().any(|asset| asset.attribute("name") == Some("solution"))
    {
        return Err(unsupported(&format!("{SETTINGS}: a resource for solutions"), "graders"));
    }
    if problem.first("assets/scorer").is_some() {
        return Err(unsupported(&format!("{SETTINGS}: scorer"), "a program that computes the score"));
    }
    let way = way(tree, &problem, options)?;
    let cases = cases(tree, testset)?;
    let groups = groups::flatten(stated_groups(testset)?, &cases)?;
    let has_points =
        !groups.is_empty() || testset.all("tests/test").iter().any(|test| test.attribute("points").is_some());
    let checker_points = match judging.attribute("treat-points-from-checker-as-percent") {
        Some("true") => Some(CheckerPoints::Percent),
        _ => has_points.then_some(CheckerPoints::Points),
    };
    let limit = |name: &str, unit: f64| {
        let number = testset.text(name).parse::<f64>().ok().map(|number| number / unit);
        Some(Stated::number(format!("{SETTINGS}: {name}, once converted,"), number))
    };
    let file = |name, stream| judging.attribute(name).filter(|file| *file != stream).map(str::to_owned);
    let names = problem.all("names/name");
    let name = names.iter().find(|name| name.attribute("language") == Some("english")).or(names.first());
    Ok(Draft {
        name: name.and_then(|name| name.attribute("value")).map(str::to_owned),
        cases,
        time: limit("time-limit", 1e3),
        memory: limit("memory-limit", f64::from(1 << 20)),
        way,
        named_files: NamedFiles {
            input: file("input-file", "stdin"),
            output: file("output-file", "stdout"),
            are_required: false,
        },
        groups,
        checker_points,
        solutions: problem.all("assets/solutions/solution").into_iter().filter_map(|one| solution(tree, one)).collect(),
        ..Draft::default()
    })
}

fn way(tree: &Tree, problem: &Element, options: &UploadOptions) -> Result<Way, Error> {
    let jury = |role: &str| {
        let Some(asset) = problem.first(&format!("assets/{role}")) else { return Ok(None) };
        let written = |child| asset.first(child).and_then(|file| file.attribute("path"));
        let found = ["source", "copy"].into_iter().filter_map(written).find_map(|path| tree.find(path));
        let Some(path) = found.or(written("source").map(str::to_owned)) else {
            refuse!("{SETTINGS} names no source of the {role}; add it")
        };
        if !options.states_judging() && asset.first("source").is_some_and(is_python_2) {
            refuse!("the {role} {path:.400} is not supported: it is Python 2");
        }
        Ok(Some(Jury::at(path, Convention::Testlib)))
    };
    Ok(match (jury("interactor")?, jury("checker")?) {
        (Some(interactor), checker) => Way::Interactor(interactor, checker.map_or(After::Default, After::Checker)),
        (None, Some(checker)) => Way::Checker(checker),
        (None, None) if options.states_judging() => Way::default(),
        (None, None) => refuse!("{SETTINGS} names no checker; give the option checker or comparison"),
    })
}

fn is_python_2(source: &Element) -> bool {
    matches!(source.attribute("type"), Some("python.2" | "python.pypy2"))
}

fn cases(tree: &Tree, testset: &Element) -> Result<Vec<Case>, Error> {
    let tests = testset.all("tests/test");
    let count = testset.text("test-count").parse().unwrap_or(tests.len());
    check_case_count(count)?;
    if !tests.is_empty() && tests.len() != count {
        refuse!("{SETTINGS}: test-count is {count}, but {} tests are listed; make them agree", tests.len());
    }
    let file = |key: &str, number: usize| {
        let Some(path) = numbered(testset.text(key), number) else {
            refuse!("{SETTINGS}: {key} must look like tests/%02d")
        };
        match tree.find(&path) {
            Some(found) => Ok(found),
            None => refuse!("{path} is missing, and generators are not run; upload the full package of Polygon"),
        }
    };
    let case = |number: usize| {
        Ok(Case {
            name: format!("{number:02}"),
            input: file("input-path-pattern", number)?,
            answer: Some(file("answer-path-pattern", number)?),
            is_sample: tests.get(number - 1).is_some_and(|test| test.attribute("sample") == Some("true")),
        })
    };
    (1..=count).map(case).collect()
}

/// Fills in a pattern such as `tests/%02d.a`.
fn numbered(pattern: &str, number: usize) -> Option<String> {
    let (start, rest) = pattern.split_once('%').filter(|_| pattern.len() <= 400)?;
    let (width, end) = rest.split_once('d')?;
    let width = usize::from(format!("0{width}").parse::<u8>().ok()?);
    Some(format!("{start}{number:0width$}{end}"))
}

/// Empty if nothing has points.
fn stated_groups(testset: &Element) -> Result<Vec<StatedGroup>, Error> {
    let tests = testset.all("tests/test");
    let declared = testset.all("groups/group");
    let points =
        |of: &Element| groups::parse_points(&format!("{SETTINGS}: points"), of.attribute("points").unwrap_or("0"));
    let names: Vec<&str> = tests.iter().map(|test| test.attribute("group").unwrap_or("tests")).collect();
    let undeclared = Element::default();
    let mut stated: Vec<StatedGroup> = Vec::new();
    let mut has_points = false;
    for name in &names {
        if stated.iter().any(|group| group.name == *name) {
            continue;
        }
        let group = declared.iter().copied().find(|group| group.attribute("name") == Some(name)).unwrap_or(&undeclared);
        let cases: Vec<usize> = (0..tests.len()).filter(|case| names[*case] == *name).collect();
        let shares = cases.iter().map(|case| points(tests[*case])).collect::<Result<Vec<_>, _>>()?;
        let mut total: Points = shares.iter().copied().sum();
        let worth = match group.attribute("points-policy") {
            None | Some("each-test") => Worth::ByCase(shares),
            Some("complete-group") => {
                if total.millionths == 0 {
                    total = points(group)?;
                }
                Worth::Together(GroupRule::All, total)
            }
            Some(other) => refuse!("{SETTINGS}: points-policy must be complete-group or each-test, not {other:.40}"),
        };
        has_points |= total.millionths > 0;
        let requires = group.all("dependencies/dependency").into_iter().filter_map(|one| one.attribute("group"));
        stated.push(StatedGroup {
            name: (*name).to_owned(),
            worth,
            cases,
            requires: requires.map(str::to_owned).collect(),
        });
    }
    Ok(if has_points { stated } else { Vec::new() })
}

fn solution(tree: &Tree, solution: &Element) -> Option<Candidate> {
    let source = solution.first("source")?;
    let written = format!("{:.400}", source.attribute("path")?);
    let tag = solution.attribute("tag").unwrap_or_default();
    let name = format!("{tag:.64}/{}", split_folder(&written).1);
    let label = match tag {
        "main" | "accepted" => Label::Accepted,
        "rejected" => Label::Rejected,
        "wrong-answer" | "presentation-error" => Label::WrongAnswer,
        "time-limit-exceeded" => Label::TimeLimitExceeded,
        _ => return Some(Candidate::skipped(name, "its tag is not checked")),
    };
    let language = source.attribute("type").is_some_and(|kind| kind.starts_with("python.pypy3")).then_some("pypy");
    Some(match tree.find(&written) {
        _ if is_python_2(source) => Candidate::skipped(name, "it is Python 2"),
        None => Candidate::skipped(name, "its file is missing"),
        Some(path) => Candidate::Labelled { name, label, source: Source::at(path), language, expectation: None },
    })
}
