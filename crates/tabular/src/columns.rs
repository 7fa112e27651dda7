//! Matches the names in a file to the columns that a command needs.

use std::collections::HashMap;

use super::{Error, TableOptions, folded, quoted};

/// A column that a command reads. Names match regardless of case, spaces and punctuation.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    /// Its name in the manual, in messages and in `--column`.
    pub name: &'static str,
    /// Other names, in order of preference.
    pub aliases: &'static [&'static str],
    /// Must a header have it? A row may still lack a value.
    pub required: bool,
    /// See [`Column::lenient`].
    pub(super) is_lenient: bool,
    /// See [`Column::untrimmed`].
    pub(super) is_untrimmed: bool,
}

impl Column {
    /// A column that the file must have.
    pub const fn required(name: &'static str, aliases: &'static [&'static str]) -> Column {
        Column { required: true, ..Column::optional(name, aliases) }
    }

    /// A column that the file may have.
    pub const fn optional(name: &'static str, aliases: &'static [&'static str]) -> Column {
        Column { name, aliases, required: false, is_lenient: false, is_untrimmed: false }
    }

    /// An optional column that never makes a file or a row invalid. It is ignored if its name occurs twice, names a JSON
    /// object, or is mapped to another column. Its values may have bytes that are invalid in the encoding.
    pub const fn lenient(name: &'static str, aliases: &'static [&'static str]) -> Column {
        Column { is_lenient: true, ..Column::optional(name, aliases) }
    }

    /// Keeps the white space around a value, as a program needs it. A command may have one such column.
    pub const fn untrimmed(self) -> Column {
        Column { is_untrimmed: true, ..self }
    }
}

/// A command's columns with the user's options.
pub(super) struct Columns {
    pub(super) all: &'static [Column],
    pub(super) verbatim_ids: bool,
    /// From `--none`: a column, and a value that means none there.
    pub(super) nones: Vec<(usize, String)>,
    /// For each folded name: the columns that it stands for, and its rank among their names.
    by_name: HashMap<String, Vec<(usize, usize)>>,
    /// For each column: the header that `--column` gives it.
    mapped: Vec<Option<String>>,
}

/// Where the columns are among the names of a header or an object.
pub(super) struct Positions {
    pub(super) of_columns: Vec<Option<usize>>,
    /// The problem, if a name that is used occurs twice.
    pub(super) duplicate: Option<String>,
}

impl Columns {
    pub(super) fn new(all: &'static [Column], options: &TableOptions) -> Result<Columns, Error> {
        let find = |option: &str, name: &str| {
            all.iter().position(|column| folded(column.name) == folded(name)).ok_or_else(|| {
                let names = all.iter().map(|column| column.name).collect::<Vec<_>>().join(", ");
                Error::Format(format!("{option}: {} before the = must be one of {names}", quoted(name)))
            })
        };
        let (mut mapped, mut nones) = (vec![None; all.len()], Vec::new());
        for (name, header) in &options.column {
            mapped[find("--column", name)?] = Some(header.clone());
        }
        for (name, value) in &options.none {
            nones.push((find("--none", name)?, value.clone()));
        }
        let is_free = |alias: &&str| !mapped.iter().flatten().any(|header| folded(header) == folded(alias));
        let mut by_name: HashMap<_, Vec<_>> = HashMap::new();
        for (at, column) in all.iter().enumerate() {
            let names: Vec<&str> = match &mapped[at] {
                Some(header) => vec![header],
                None => {
                    let own_name = Some(column.name).filter(|name| !column.is_lenient || is_free(name));
                    own_name.into_iter().chain(column.aliases.iter().copied().filter(is_free)).collect()
                }
            };
            for (rank, name) in names.into_iter().enumerate().filter(|(_, name)| !name.is_empty()) {
                by_name.entry(folded(name)).or_default().push((at, rank));
            }
        }
        Ok(Columns { all, verbatim_ids: options.verbatim_ids, nones, by_name, mapped })
    }

    /// Is a JSON object of this name one value, and not a group of columns?
    pub(super) fn takes_object(&self, name: &str) -> bool {
        self.by_name.get(&folded(name)).into_iter().flatten().any(|(column, _)| !self.all[*column].is_lenient)
    }

    pub(super) fn locate(&self, names: &[String]) -> Positions {
        // For each column: the best rank, its position, and whether it occurs again.
        let mut best = vec![(usize::MAX, None, false); self.all.len()];
        for (position, name) in names.iter().enumerate() {
            for &(column, rank) in self.by_name.get(&folded(name)).into_iter().flatten() {
                best[column].2 |= rank == best[column].0;
                if rank < best[column].0 {
                    best[column] = (rank, Some(position), false);
                }
            }
        }
        for (column, (_, position, is_repeated)) in best.iter_mut().enumerate() {
            if *is_repeated && self.all[column].is_lenient && self.mapped[column].is_none() {
                *position = None;
            }
        }
        let duplicate = best.iter().find_map(|(_, position, is_repeated)| position.filter(|_| *is_repeated));
        Positions {
            duplicate: duplicate.map(|at| format!("two columns are named {}; rename one", quoted(&names[at]))),
            of_columns: best.into_iter().map(|(_, position, _)| position).collect(),
        }
    }

    /// Does a row with values in these columns have some, and all that are required?
    pub(super) fn are_complete<T>(&self, values: &[Option<T>]) -> bool {
        values.iter().any(Option::is_some)
            && self.all.iter().zip(values).all(|(column, value)| !column.required || value.is_some())
    }

    /// The names in the file that `--column` refers to.
    pub(super) fn mapped(&self) -> impl Iterator<Item = &str> {
        self.mapped.iter().flatten().map(String::as_str).filter(|header| !header.is_empty())
    }

    /// The required and the mapped columns that a header lacks.
    pub(super) fn missing(&self, positions: &Positions) -> Vec<&str> {
        let absent = (0..self.all.len()).filter(|at| positions.of_columns[*at].is_none());
        let needed = |at: usize| {
            let header = self.mapped[at].as_deref().filter(|header| !header.is_empty());
            header.or(self.all[at].required.then_some(self.all[at].name))
        };
        absent.filter_map(needed).collect()
    }
}
