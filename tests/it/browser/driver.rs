//! A headless Chromium, driven by chromedriver over W3C WebDriver: the handful of its requests that the tests need. A client crate for it
//! would bring thirty others.

use std::cell::Cell;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use crate::harness::app::{Answer, post_to};

/// Only ends a test that has failed.
const PATIENCE: Duration = Duration::from_secs(180);
/// So often a driver is started that finds its port taken.
const STARTS_MAX: usize = 5;
/// By which WebDriver knows that a value is an element.
const ELEMENT: &str = "element-6066-11e4-a52e-4f735466cecf";

pub struct Browser {
    driver: Child,
    session: String,
    clicks: Cell<u32>,
}

impl Drop for Browser {
    fn drop(&mut self) {
        // The browser is attached to its driver by a pipe and exits with it.
        self.driver.kill().ok();
        self.driver.wait().ok();
    }
}

/// A driver and its port; none if it has ended before it listened.
fn start() -> Option<(Child, String)> {
    let mut driver = Command::new("chromedriver")
        .arg("--port=0")
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("chromedriver is missing: scripts/install --system installs it");
    let mut lines = BufReader::new(driver.stdout.take().unwrap()).lines().map_while(Result::ok);
    let port =
        lines.find_map(|line| Some(line.split_once("successfully on port ")?.1.trim_end_matches('.').to_owned()));
    let Some(port) = port else {
        driver.wait().ok();
        return None;
    };
    // What it still says must not fill the pipe.
    std::thread::spawn(move || lines.for_each(drop));
    Some((driver, port))
}

impl Browser {
    pub async fn open() -> Browser {
        // It takes a free port of one address family and then asks for the same of the other, which somebody else may have: then it ends.
        let (driver, port) = (0..STARTS_MAX).find_map(|_| start()).expect("chromedriver says where it listens");
        let mut browser = Browser { driver, clicks: Cell::new(0), session: format!("http://127.0.0.1:{port}/session") };
        // As root Chromium runs without its sandbox only; containers have little shared memory.
        let arguments =
            ["--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--disable-gpu", "--remote-debugging-pipe"];
        let timeouts = json!({ "script": PATIENCE.as_millis() });
        let options =
            json!({ "browserName": "chrome", "timeouts": timeouts, "goog:chromeOptions": { "args": arguments } });
        let made = browser.ask("", &json!({ "capabilities": { "alwaysMatch": options } })).await;
        browser.session = format!("{}/{}", browser.session, made["sessionId"].as_str().unwrap());
        browser
    }

    async fn send(&self, path: &str, body: &Value) -> Answer {
        post_to(&format!("{}{path}", self.session), body.to_string()).await
    }

    async fn ask(&self, path: &str, body: &Value) -> Value {
        let answer = self.send(path, body).await;
        let said = answer.json();
        assert_eq!(answer.status, 200, "{path}: {}", said["value"]["message"]);
        said["value"].clone()
    }

    pub async fn go(&self, url: &str) {
        self.ask("/url", &json!({ "url": url })).await;
    }

    /// Opens another tab and switches to it. Returns the handles of the old tab and the new one.
    pub async fn open_tab(&self) -> [Value; 2] {
        let old = self.devtools("Target.getTargetInfo", json!({})).await["targetInfo"]["targetId"].clone();
        // A window of its own keeps both visible, so both get live updates.
        let new = self.ask("/window/new", &json!({ "type": "window" })).await["handle"].clone();
        self.switch_tab(&new).await;
        [old, new]
    }

    pub async fn switch_tab(&self, handle: &Value) {
        self.ask("/window", &json!({ "handle": handle })).await;
    }

    /// What a script returns.
    pub async fn run(&self, script: &str) -> Value {
        self.ask("/execute/sync", &json!({ "script": script, "args": [] })).await
    }

    /// Waits until an expression is true of the page; returns what it is.
    pub async fn until(&self, expression: &str) -> Value {
        let started = Instant::now();
        loop {
            let found = self.run(&format!("return {expression}")).await;
            if !matches!(found, Value::Null | Value::Bool(false)) {
                return found;
            }
            if started.elapsed() > PATIENCE {
                let page = self.run("return location.href + '\\n' + document.body.innerText").await;
                panic!("still not so: {expression}\n{}", page.as_str().unwrap_or_default());
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Waits until the page says this somewhere.
    pub async fn until_it_says(&self, text: &str) {
        self.until(&format!("document.body.innerText.includes({})", json!(text))).await;
    }

    /// Clicks what a selector finds, as a user would: it must be there and not be covered.
    pub async fn press(&self, selector: &str) {
        self.clicks.update(|clicks| clicks + 1);
        let started = Instant::now();
        loop {
            let element = self.until(&format!("document.querySelector({})", json!(selector))).await;
            // The driver doesn't scroll to an element that's behind the top bar.
            self.run(&format!("document.querySelector({})?.scrollIntoView({{ block: 'nearest' }})", json!(selector)))
                .await;
            let path = format!("/element/{}/click", element[ELEMENT].as_str().unwrap());
            let response = self.send(&path, &json!({})).await;
            let value = &response.json()["value"];
            // A live update may replace the element between the two requests. Nothing is clicked then.
            if value["error"] != "stale element reference" || started.elapsed() > PATIENCE {
                return assert_eq!(response.status, 200, "{selector}: {}", value["message"]);
            }
        }
    }

    /// Types into a field.
    pub async fn write(&self, selector: &str, text: &str) {
        self.clicks.update(|clicks| clicks + 1);
        let element = self.until(&format!("document.querySelector({})", json!(selector))).await;
        self.ask(&format!("/element/{}/value", element[ELEMENT].as_str().unwrap()), &json!({ "text": text })).await;
    }

    /// Presses keys wherever the focus is. WebDriver has a private-use character for each special key.
    pub async fn keys(&self, text: &str) {
        let strokes =
            text.chars().flat_map(|key| ["keyDown", "keyUp"].map(|kind| json!({ "type": kind, "value": key })));
        let actions = json!([{ "type": "key", "id": "keyboard", "actions": strokes.collect::<Vec<_>>() }]);
        self.ask("/actions", &json!({ "actions": actions })).await;
    }

    /// Moves the `mouse` to the middle of an element, or taps there by `touch`.
    pub async fn point_at(&self, selector: &str, kind: &str) {
        let element = self.until(&format!("document.querySelector({})", json!(selector))).await;
        self.run(&format!("document.querySelector({}).scrollIntoView({{ block: 'center' }})", json!(selector))).await;
        let mut steps = vec![json!({ "type": "pointerMove", "origin": element, "x": 0, "y": 0 })];
        if kind == "touch" {
            steps.extend(["pointerDown", "pointerUp"].map(|step| json!({ "type": step, "button": 0 })));
        }
        let actions =
            json!([{ "type": "pointer", "id": kind, "parameters": { "pointerType": kind }, "actions": steps }]);
        self.ask("/actions", &json!({ "actions": actions })).await;
    }

    /// The clicks since the last call. Typing counts as one click into its field.
    pub fn clicks(&self) -> u32 {
        self.clicks.take()
    }

    pub async fn devtools(&self, command: &str, parameters: Value) -> Value {
        self.ask("/goog/cdp/execute", &json!({ "cmd": command, "params": parameters })).await
    }

    /// The size of the window's inside.
    pub async fn size(&self, width: u32, height: u32) {
        let size = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.devtools("Emulation.setDeviceMetricsOverride", size).await;
    }

    /// `dark` or `light`, as the system would have it.
    pub async fn prefer(&self, colours: &str) {
        let features = json!({ "features": [{ "name": "prefers-color-scheme", "value": colours }] });
        self.devtools("Emulation.setEmulatedMedia", features).await;
    }

    /// A picture of the whole page, as PNG.
    pub async fn picture(&self) -> Vec<u8> {
        let size = self.run("return [innerWidth, document.documentElement.scrollHeight]").await;
        let clip = json!({ "x": 0, "y": 0, "width": size[0], "height": size[1], "scale": 1 });
        let asked = json!({ "captureBeyondViewport": true, "clip": clip });
        let picture = self.devtools("Page.captureScreenshot", asked).await;
        STANDARD.decode(picture["data"].as_str().unwrap()).unwrap()
    }
}
