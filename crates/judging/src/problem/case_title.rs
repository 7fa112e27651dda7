//! What people call a case. The number comes first, because it's all that a student knows of a secret case, and a name
//! such as `3` can belong to any number.

/// Such as `4 (outlier)`. `number` starts at 1.
pub fn case_title(number: usize, name: Option<&str>) -> String {
    match name.filter(|name| !name.is_empty() && **name != number.to_string()) {
        Some(name) => format!("{number} ({name})"),
        None => number.to_string(),
    }
}

/// The title of the case with this name. `names` are those of all cases, in their order.
pub fn case_title_among(names: &[String], name: &str) -> String {
    names.iter().position(|own| own == name).map_or_else(|| name.to_owned(), |index| case_title(index + 1, Some(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_never_passes_for_a_number() {
        let names = ["sample", "2", "1"].map(str::to_owned);
        assert_eq!(names.each_ref().map(|name| case_title_among(&names, name)), ["1 (sample)", "2", "3 (1)"]);
        assert_eq!(case_title(4, None), "4");
    }
}
