//! Tracks which requests to the stores and the controller are answered. It parses just enough of the three protocols to
//! count messages.

use std::collections::HashMap;

use uuid::Uuid;

/// The start of PostgreSQL's cancel request, which gets no answer.
const CANCEL: u32 = 80_877_102;

/// Housekeeping requests of a connection. They depend on its age and on other tests that use the same servers: the
/// first client that misses a script loads it.
const OWN_AFFAIRS: [&str; 8] =
    ["SET ", "select current_setting('transaction_read_only')", "PING", "CLIENT", "HELLO", "SELECT ", "AUTH", "SCRIPT"];
/// How much of a request is logged.
const BEGINNING: usize = 100;

/// The protocol of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Language {
    /// PostgreSQL's protocol, version 3.
    Postgresql,
    /// Redis's, version 2 or 3.
    Redis,
    /// HTTP/1.1 with bodies of a known length.
    Http,
}

/// The traffic on one connection.
pub struct Speech {
    /// What is spoken.
    pub language: Language,
    /// Requests without a whole answer.
    pub owed: usize,
    /// Requests that were not the connection's own affair, each by how it begins.
    pub asked: Vec<String>,
    /// Beside what was asked a statement is prepared: it will be asked next, as if it had been known.
    pub has_more: bool,
    /// Redis did not know the script; it will be asked again.
    pub is_in_vain: bool,
    has_begun: bool,
    /// PostgreSQL's prepared statements by their names.
    statements: HashMap<Vec<u8>, String>,
    from_client: Vec<u8>,
    from_server: Vec<u8>,
}

impl Speech {
    /// Nothing was said yet.
    pub fn new(language: Language) -> Speech {
        let (from_client, from_server) = (Vec::new(), Vec::new());
        let (asked, statements) = (Vec::new(), HashMap::new());
        Speech {
            language,
            owed: 0,
            asked,
            has_more: false,
            is_in_vain: false,
            has_begun: false,
            statements,
            from_client,
            from_server,
        }
    }

    /// The client said this.
    pub fn client_says(&mut self, bytes: &[u8]) {
        self.from_client.extend(bytes);
        while let Some(length) = self.length(&self.from_client, !self.has_begun) {
            let message = take_front(&mut self.from_client, length);
            match self.language {
                Language::Postgresql => self.statement(&message),
                Language::Redis => {
                    self.owed += 1;
                    self.asks(beginning(&message));
                }
                Language::Http => {
                    self.owed += 1;
                    // Heads have no order.
                    self.asks(beginning(message.split(|byte| *byte == b'\r').next().unwrap_or_default()));
                }
            }
        }
    }

    fn statement(&mut self, message: &[u8]) {
        if !self.has_begun {
            self.has_begun = true;
            self.owed += usize::from(number(&message[4..]) != CANCEL);
            return;
        }
        let mut words = message[5..].split(|byte| *byte == 0);
        let (first, second) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
        match message[0] {
            // Parse: a name and a text. Bind: the name is the second word.
            b'P' => {
                self.has_more |= !self.asked.is_empty();
                self.statements.insert(first.to_vec(), beginning(second));
            }
            b'B' => self.asks(self.statements.get(second).cloned().unwrap_or_default()),
            b'Q' => {
                self.owed += 1;
                self.asks(beginning(first));
            }
            b'S' => self.owed += 1,
            _ => {}
        }
    }

    fn asks(&mut self, what: String) {
        if !OWN_AFFAIRS.iter().any(|own| what.starts_with(own)) {
            self.asked.push(what);
        }
    }

    /// The server said this.
    pub fn server_says(&mut self, bytes: &[u8]) {
        self.from_server.extend(bytes);
        while let Some(length) = self.length(&self.from_server, false) {
            let message = take_front(&mut self.from_server, length);
            // PostgreSQL says Z when it has answered everything up to a Sync.
            let is_end = self.language != Language::Postgresql || message[0] == b'Z';
            self.owed = self.owed.saturating_sub(usize::from(is_end));
            self.is_in_vain |= message.starts_with(b"-NOSCRIPT");
        }
    }

    /// The length of the message that these bytes begin with, if all of it is there.
    fn length(&self, bytes: &[u8], is_first: bool) -> Option<usize> {
        let length = match self.language {
            Language::Postgresql if is_first => number(bytes.get(..4)?) as usize,
            Language::Postgresql => 1 + number(bytes.get(1..5)?) as usize,
            Language::Redis => value(bytes)?,
            Language::Http => request(bytes)?,
        };
        (bytes.len() >= length).then_some(length)
    }
}

/// Copies in bulk: without optimisation, collecting a `drain` costs several calls for each byte.
fn take_front(bytes: &mut Vec<u8>, length: usize) -> Vec<u8> {
    let rest = bytes.split_off(length);
    std::mem::replace(bytes, rest)
}

fn number(bytes: &[u8]) -> u32 {
    bytes[..4].iter().fold(0, |sum, byte| sum << 8 | u32::from(*byte))
}

/// A value of Redis's protocol.
fn value(bytes: &[u8]) -> Option<usize> {
    let mut at = bytes.windows(2).position(|end| end == b"\r\n")? + 2;
    let count = || std::str::from_utf8(&bytes[1..at - 2]).ok()?.parse::<usize>().ok();
    let parts = match bytes[0] {
        // Without a count it is null.
        b'$' | b'=' | b'!' => return Some(count().map_or(at, |length| at + length + 2)),
        b'*' | b'~' | b'>' => count().unwrap_or(0),
        b'%' => 2 * count().unwrap_or(0),
        _ => 0,
    };
    for _ in 0..parts {
        at += value(bytes.get(at..)?)?;
    }
    Some(at)
}

/// A request or an answer.
fn request(bytes: &[u8]) -> Option<usize> {
    let head = bytes.windows(4).position(|end| end == b"\r\n\r\n")? + 4;
    let text = String::from_utf8_lossy(&bytes[..head]).to_lowercase();
    let length = text.split("content-length:").nth(1).and_then(|rest| rest.lines().next()?.trim().parse().ok());
    Some(head + length.unwrap_or(0))
}

/// The first words of a request, without the lengths that Redis wants to have and without ids, which are never the same.
fn beginning(message: &[u8]) -> String {
    let text = String::from_utf8_lossy(&message[..message.len().min(10 * BEGINNING)]).into_owned();
    let words = text.split_ascii_whitespace().filter(|word| !word.starts_with(['*', '$']) || word.len() == 1);
    let words = words.map(|word| if Uuid::try_parse(word).is_ok() { "(id)".to_owned() } else { without_time(word) });
    // A word and its space are at least two characters.
    words.take(BEGINNING / 2 + 1).collect::<Vec<_>>().join(" ").chars().take(BEGINNING).collect()
}

/// Ids of entries begin with milliseconds.
fn without_time(word: &str) -> String {
    let time = word.split(|one: char| !one.is_ascii_digit()).find(|digits| digits.len() == 13);
    time.and_then(|time| word.split_once(time)).map_or(word.to_owned(), |(before, _)| format!("{before}…"))
}
