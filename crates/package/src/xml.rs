//! Reads a small XML file of settings into a tree.

use std::collections::BTreeMap;

use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use crate::tree::Tree;
use crate::{Error, refuse};

const BYTES_MAX: usize = 1 << 20;
const DEPTH_MAX: usize = 16;
const ATTRIBUTES_MAX: usize = 32;

#[derive(Default)]
pub struct Element {
    name: String,
    attributes: BTreeMap<String, String>,
    text: String,
    children: Vec<Element>,
}

impl Element {
    /// The root element of a file.
    pub fn read(tree: &Tree, path: &str) -> Result<Element, Error> {
        match parse(&tree.text(path, BYTES_MAX)?) {
            Ok(root) => Ok(root),
            Err(why) => refuse!("{path} cannot be read as XML: {:.200}", why.to_string()),
        }
    }

    /// The elements at a path such as `tests/test` below this one.
    pub fn all(&self, path: &str) -> Vec<&Element> {
        path.split('/').fold(vec![self], |parents, name| {
            parents.into_iter().flat_map(|parent| &parent.children).filter(|child| child.name == name).collect()
        })
    }

    pub fn first(&self, path: &str) -> Option<&Element> {
        self.all(path).into_iter().next()
    }

    /// The text of the first element at a path; empty if there is none.
    pub fn text(&self, path: &str) -> &str {
        self.first(path).map_or("", |element| element.text.trim())
    }

    /// An empty attribute counts as missing.
    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }
}

type Parsed = Result<Element, Box<dyn std::error::Error>>;

fn parse(text: &str) -> Parsed {
    let mut reader = Reader::from_str(text);
    reader.config_mut().expand_empty_elements = true;
    let mut parents = Vec::new();
    let mut current = Element::default();
    loop {
        match reader.read_event()? {
            Event::Start(_) if parents.len() >= DEPTH_MAX => return Err("it is nested too deeply".into()),
            Event::Start(tag) => parents.push(std::mem::replace(&mut current, element(&tag)?)),
            Event::End(_) => match parents.pop() {
                Some(mut parent) if !parents.is_empty() => {
                    parent.children.push(current);
                    current = parent;
                }
                _ => return Ok(current),
            },
            Event::Text(text) => current.text.push_str(&text),
            Event::CData(text) => current.text.push_str(&text),
            Event::GeneralRef(name) => current.text.push_str(&quick_xml::escape::unescape(&format!("&{};", &*name))?),
            Event::DocType(_) => return Err("a DOCTYPE is not supported; remove it".into()),
            Event::Eof => return Err("it ends too early".into()),
            _ => {}
        }
    }
}

fn element(tag: &BytesStart<'_>) -> Parsed {
    let mut element = Element { name: tag.name().0.to_owned(), ..Element::default() };
    for attribute in tag.attributes() {
        let attribute = attribute?;
        let value = attribute.normalized_value(XmlVersion::Implicit1_0)?;
        element.attributes.insert(attribute.key.0.to_owned(), value.into_owned());
        if element.attributes.len() > ATTRIBUTES_MAX {
            return Err("an element has too many attributes".into());
        }
    }
    Ok(element)
}
