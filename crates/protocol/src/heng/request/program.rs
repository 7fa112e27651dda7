//! The submitted program inside a stored request.

use super::super::json::{Value, parse};

/// Beginnings of language names with their file extension. The first that fits counts.
const EXTENSIONS: &[(&[&str], &str)] = &[
    (&["c++", "cpp", "cxx", "g++", "gnu c++", "clang++"], "cpp"),
    (&["c#", "csharp", "cs"], "cs"),
    (&["c", "gcc", "clang"], "c"),
    (&["python", "pypy", "py"], "py"),
    (&["java"], "java"),
    (&["javascript", "js", "node", "nodejs"], "js"),
    (&["typescript", "ts"], "ts"),
    (&["kotlin", "kt"], "kt"),
    (&["pascal", "pas", "fpc"], "pas"),
    (&["rust", "rs"], "rs"),
    (&["go", "golang"], "go"),
    (&["haskell", "hs"], "hs"),
    (&["ruby", "rb"], "rb"),
    (&["bash", "shell", "sh"], "sh"),
    (&["ocaml"], "ml"),
    (&["perl"], "pl"),
    (&["php"], "php"),
    (&["lua"], "lua"),
    (&["scala"], "scala"),
    (&["sql"], "sql"),
];

/// Where the source code is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// In the request.
    Text(String),
    /// At this URL, which only the judger fetches.
    Url(String),
}

/// The program of a submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    /// Its source code.
    pub source: Source,
    /// The usual file extension of its language, or `txt`.
    pub extension: &'static str,
}

impl Program {
    /// `None` if the request is damaged.
    pub fn of(request: &str) -> Option<Program> {
        let request = parse(request.as_bytes()).ok()?;
        let user = request.get("judge")?.get("user")?;
        let text = |object, field| {
            user.get(object)?.get(field).and_then(Value::as_text).map(|text| text.to_lossy().into_owned())
        };
        let source = match &*text("source", "type")? {
            "url" => Source::Url(text("source", "url")?),
            _ => Source::Text(text("source", "content")?),
        };
        let language = text("environment", "language").unwrap_or_default().to_lowercase();
        // A version may follow the name, as in `cpp17`.
        let fits =
            |name: &&str| language.strip_prefix(*name).is_some_and(|rest| !rest.starts_with(char::is_alphabetic));
        let extension =
            EXTENSIONS.iter().find(|(names, _)| names.iter().any(fits)).map_or("txt", |(_, extension)| extension);
        Some(Program { source, extension })
    }
}
