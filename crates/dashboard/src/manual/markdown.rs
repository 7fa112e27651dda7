//! Turns a page of the manual into HTML that needs nothing that the content security policy forbids.

use std::collections::HashMap;

use maud::{Markup, PreEscaped, html};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use super::links::resolve;

/// Renders the page at this path. Raw HTML stays text, and a link to a file that isn't embedded becomes its path.
pub(super) fn render(page: &str, text: &str, is_embedded: impl Fn(&str) -> bool) -> Markup {
    let mut events = Parser::new_ext(text, Options::ENABLE_TABLES);
    let mut shown = Vec::new();
    let mut anchors = HashMap::new();
    let raw = |html: &'static str| Event::Html(html.into());
    while let Some(event) = events.next() {
        match event {
            Event::Start(Tag::Heading { level, .. }) => {
                let content = content_until(&mut events, TagEnd::Heading(level));
                // An ID could clash with one that the dashboard's styles or scripts use, such as `notices`.
                let anchor = html! { a name=(anchor(&words(&content), &mut anchors)) {} };
                shown.extend([event, Event::Html(anchor.0.into())]);
                shown.extend(content.into_iter().map(as_text).chain([Event::End(TagEnd::Heading(level))]));
            }
            Event::Start(Tag::Link { ref dest_url, .. }) if !dest_url.starts_with("https://") => {
                let file = dest_url.split('#').next().unwrap_or_default();
                let path = resolve(page, file);
                if file.is_empty() || is_embedded(&path) {
                    shown.push(event);
                    continue;
                }
                let content = content_until(&mut events, TagEnd::Link);
                if path.ends_with(&words(&content)) {
                    shown.push(Event::Code(path.into()));
                } else {
                    shown.extend(content.into_iter().map(as_text));
                    shown.extend([raw(" ("), Event::Code(path.into()), raw(")")]);
                }
            }
            Event::Start(Tag::HtmlBlock) => {
                let block = words(&content_until(&mut events, TagEnd::HtmlBlock));
                shown.extend((!block.starts_with("<!--")).then(|| Event::Text(block.into())));
            }
            // Aligned columns would need inline styles.
            Event::Start(Tag::Table(_)) => shown.extend([raw(SCROLLING), Event::Start(Tag::Table(Vec::new()))]),
            Event::Start(Tag::CodeBlock(_)) => shown.extend([raw(SCROLLING), event]),
            Event::End(TagEnd::Table | TagEnd::CodeBlock) => shown.extend([event, raw("</div>")]),
            _ => shown.push(as_text(event)),
        }
    }
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, shown.into_iter());
    PreEscaped(html)
}

const SCROLLING: &str = r#"<div class="scroll">"#;

fn content_until<'a>(events: &mut Parser<'a>, end: TagEnd) -> Vec<Event<'a>> {
    events.take_while(|event| *event != Event::End(end)).collect()
}

fn as_text(event: Event<'_>) -> Event<'_> {
    match event {
        Event::Html(html) | Event::InlineHtml(html) => Event::Text(html),
        other => other,
    }
}

fn words(content: &[Event<'_>]) -> String {
    let texts = content.iter().map(|event| match event {
        Event::Text(text) | Event::Code(text) | Event::Html(text) => text,
        _ => "",
    });
    texts.collect()
}

/// The anchor that GitHub and mdBook give to a heading. `used` counts the earlier ones.
fn anchor(heading: &str, used: &mut HashMap<String, usize>) -> String {
    let name = heading.to_lowercase().replace(' ', "-");
    let name = name.replace(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter), "");
    match *used.entry(name.clone()).and_modify(|count| *count += 1).or_default() {
        0 => name,
        count => format!("{name}-{count}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rendered(text: &str) -> String {
        render("book/guides/a.md", text, |path| path == "book/b.md").0.replace('\n', "")
    }

    #[test]
    fn a_page_brings_no_html_or_styles_of_its_own() {
        assert_eq!(rendered("<!-- not\nrun -->\n<script>1</script>"), "&lt;script&gt;1&lt;/script&gt;");
        for text in
            ["a <img src=x>", "# <img src=x>", "[<img src=x>](c.rs)", "[a](javascript:b)", "| a |\n|--:|\n| 1 |"]
        {
            let html = rendered(text);
            assert!(["<img", "href", "style"].iter().all(|unwanted| !html.contains(unwanted)), "{html}");
        }
    }

    #[test]
    fn links_to_source_files_become_paths() {
        assert_eq!(
            rendered("[b](../b.md#c) [Poller](../../src/poller.rs) [`main.rs`](../../src/main.rs)"),
            r#"<p><a href="../b.md#c">b</a> Poller (<code>src/poller.rs</code>) <code>src/main.rs</code></p>"#
        );
    }

    #[test]
    fn headings_get_the_anchors_of_the_book() {
        let html = rendered("## 1. The `a_b` file\n## Limits\n## Limits");
        let names: Vec<_> = html.split('"').skip(1).step_by(2).collect();
        assert_eq!(names, ["1-the-a_b-file", "limits", "limits-1"]);
    }
}
