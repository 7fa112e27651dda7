//! Generates the text of the SQL conditions that find words. All arguments are SQL expressions, never input.

/// Folded letters and marks that have no accent to drop, and their plain ASCII spelling.
pub const ASCII: [(&str, &str); 20] = [
    ("Æ", "AE"),
    ("Œ", "OE"),
    ("Þ", "TH"),
    ("Ɓ", "B"),
    ("ÐĐƉƊ", "D"),
    ("ƏƎƐ", "E"),
    ("Ƒ", "F"),
    ("ǤƔ", "G"),
    ("Ħ", "H"),
    ("Ɨ", "I"),
    ("Ƙ", "K"),
    ("Ł", "L"),
    ("ŊƝ", "N"),
    ("ØƆ", "O"),
    ("Ŧ", "T"),
    ("Ʉ", "U"),
    ("Ƴ", "Y"),
    ("ƵƷ", "Z"),
    ("‘’ʻʼ", "'"),
    ("‐–—", "-"),
];

/// A folded text with its Latin letters in ASCII.
pub fn in_ascii(text: &str) -> String {
    let (mut replaced, mut from, mut to) = (text.to_owned(), String::new(), String::new());
    for (letters, plain) in ASCII {
        if plain.len() > 1 {
            replaced = format!("replace({replaced}, '{letters}', '{plain}')");
        } else {
            from += letters;
            to += &plain.replace('\'', "''").repeat(letters.chars().count());
        }
    }
    let letters = ASCII.map(|(letters, _)| letters).concat();
    // The comparison of the lengths is cheaper than the pattern.
    format!(
        "case when octet_length({text}) > length({text}) and {text} ~ '[{letters}]'
         then translate({replaced}, '{from}', '{to}') else {text} end"
    )
}

/// A query for `word`, `id` and `size`: each of `words` with the ids of this kind whose id or name contains it.
pub fn named(tenant: &str, kind: &str, words: &str) -> String {
    let (name, word) = (in_ascii("search_text"), in_ascii("word"));
    // `offset 0` converts each text once.
    format!(
        "select w.word, n.id, length(n.plain) as size
         from (select id, {name} as plain from names where tenant = {tenant} and kind = {kind} offset 0) n
         join (select word, {word} as plain from unnest({words}::text[]) as word offset 0) w on strpos(n.plain, w.plain) > 0"
    )
}

/// Whether `word` is part of the folded `external_id`, or of the id or name of the user, problem or contest of
/// the row `s`.
fn has_word(tenant: &str, external_id: &str, words: &str) -> String {
    // The array hides its size from the planner, which therefore always hashes it. A word has no spaces.
    let names = ["user", "problem", "contest"].map(|kind| {
        let named = named(tenant, &format!("'{kind}'"), words);
        format!("word || ' ' || s.{kind}_id in (select unnest(array(select word || ' ' || id from ({named}) named)))")
    });
    format!("strpos({external_id}, word) > 0 or {}", names.join(" or "))
}

/// Whether each of `words` is part of the folded `external_id`, or of the id or name of the user, problem or contest of
/// the row `s`.
pub fn has_words(tenant: &str, external_id: &str, words: &str) -> String {
    every_word(words, &has_word(tenant, external_id, words))
}

/// Whether `word`, which is one of `words`, is found in the indexed submission `s` or is a part of its id.
pub fn submission_has_word(tenant: &str, words: &str) -> String {
    let has_word = has_word(tenant, "s.search_text", words);
    // Folding turns the ellipsis of a short id into dots.
    let digits = "btrim(word, '.')";
    format!("{has_word} or length({digits}) >= 6 and strpos(upper(s.submission_id::text collate \"C\"), {digits}) > 0")
}

/// Whether the tenant's submission with this id has all `words`; true if there are none.
/// `id` must not refer to a row `s`.
pub fn submission_has_words(tenant: &str, id: &str, words: &str) -> String {
    let found = every_word(words, &submission_has_word(tenant, words));
    format!(
        "(cardinality({words}::text[]) = 0
          or (select {found} from submission_search s where s.tenant = {tenant} and s.submission_id = {id}) is true)"
    )
}

fn every_word(words: &str, condition: &str) -> String {
    format!("not exists (select from (select unnest({words}::text[]) as word) typed where ({condition}) is not true)")
}
