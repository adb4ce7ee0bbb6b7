//! Drives one page in headless Chromium: clicks as a user would, and reads what the page shows.
//!
//! ```text
//!   {"id":7,"method":"Runtime.evaluate",…} NUL ─▶ descriptor 3 ┐
//!   {"id":7,"result":…} NUL  {"method":"Log.entryAdded",…} NUL ◀─ descriptor 4 ┴─ chromium --remote-debugging-pipe
//! ```
//!
//! The protocol is described at chromedevtools.github.io/devtools-protocol. These tests use six of its methods, so they need neither a
//! websocket nor a protocol crate. The browser exits when the pipes are closed.

use std::fmt::Write as _;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::{Duration, Instant};

use base64::Engine as _;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::PATIENCE;

/// Names a browser that is not on the PATH.
const VARIABLE: &str = "CHROMIUM";

/// The browser's executable names.
const NAMES: [&str; 4] = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];

/// Flags that stop the browser from fetching anything but the test's pages.
const FLAGS: [&str; 9] = [
    // A secured node has a CA of its own.
    "--ignore-certificate-errors",
    "--headless",
    "--remote-debugging-pipe",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
];

/// Helpers that find elements by their visible text or accessible name.
const FINDERS: &str = r#"
  const nameOf = (element) => (element.getAttribute("aria-label") || element.innerText || element.textContent).trim();
  const isSeen = (element) => element.getClientRects().length > 0 && getComputedStyle(element).visibility !== "hidden";
  const find = (selector, name) =>
    [...document.querySelectorAll(selector)].find((element) => isSeen(element) && nameOf(element).startsWith(name));
"#;

/// The path of a browser, or instructions for installing one.
pub(crate) fn find() -> Result<PathBuf, String> {
    if let Some(named) = std::env::var_os(VARIABLE) {
        return Ok(PathBuf::from(named));
    }
    let folders = std::env::var_os("PATH").unwrap_or_default();
    let places = std::env::split_paths(&folders).flat_map(|folder| NAMES.map(|name| folder.join(name)));
    let found = places.into_iter().find(|place| place.is_file());
    found.ok_or_else(|| {
        format!("there is no Chromium: install it (on Debian: apt-get install chromium), or name one in ${VARIABLE}")
    })
}

/// A browser with one page.
pub(crate) struct Chromium {
    process: Child,
    requests: Option<ChildStdin>,
    messages: Receiver<Value>,
    /// The page's session, once attached.
    session: Option<String>,
    requests_sent: u64,
    /// Script errors and failed requests.
    errors: Vec<String>,
    /// Its profile, and what it downloads.
    folder: TempDir,
}

impl Drop for Chromium {
    fn drop(&mut self) {
        // The browser and its child processes then exit.
        self.requests = None;
        let began = Instant::now();
        while began.elapsed() < Duration::from_secs(5) && matches!(self.process.try_wait(), Ok(None)) {
            thread::sleep(Duration::from_millis(5));
        }
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Chromium {
    pub(crate) fn start(program: &Path) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut command = Command::new("sh");
        command.args(["-c", r#"exec "$0" "$@" 3<&0 4>&1 0</dev/null 1>&2"#]).arg(program).args(FLAGS);
        command.arg(format!("--user-data-dir={}", folder.path().join("profile").display()));
        // Chromium does not start as root otherwise; other users keep the sandbox.
        if rustix::process::geteuid().is_root() {
            command.arg("--no-sandbox");
        }
        let command = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut process = command.spawn().unwrap();
        let (requests, answers) = (process.stdin.take(), BufReader::new(process.stdout.take().unwrap()));
        let (send, messages) = channel();
        thread::spawn(move || {
            for message in answers.split(0).map_while(Result::ok) {
                if send.send(serde_json::from_slice(&message).unwrap()).is_err() {
                    break;
                }
            }
        });
        let (session, errors) = (None, Vec::new());
        let mut browser = Self { process, requests, messages, session, requests_sent: 0, errors, folder };
        let downloads = json!({ "behavior": "allow", "downloadPath": browser.downloads() });
        browser.call("Browser.setDownloadBehavior", downloads);
        let target = browser.call("Target.createTarget", json!({ "url": "about:blank" }));
        let attach = json!({ "targetId": target["targetId"], "flatten": true });
        let session = browser.call("Target.attachToTarget", attach)["sessionId"].as_str().map(str::to_string);
        browser.session = session;
        browser.call("Runtime.enable", json!({}));
        browser.call("Log.enable", json!({}));
        browser
    }

    /// The download folder.
    pub(crate) fn downloads(&self) -> PathBuf {
        self.folder.path().join("downloads")
    }

    /// Calls a method of the protocol; returns its result.
    fn call(&mut self, method: &str, parameters: Value) -> Value {
        self.try_call(method, parameters).unwrap_or_else(|error| panic!("{method}: {error}"))
    }

    /// Like `call`, but returns a protocol error.
    fn try_call(&mut self, method: &str, parameters: Value) -> Result<Value, Value> {
        self.requests_sent += 1;
        let mut request = json!({ "id": self.requests_sent, "method": method, "params": parameters });
        if let Some(session) = &self.session {
            request["sessionId"] = session.as_str().into();
        }
        let bytes = [request.to_string().as_bytes(), &[0]].concat();
        self.requests.as_mut().unwrap().write_all(&bytes).unwrap();
        loop {
            let message = self.messages.recv_timeout(PATIENCE);
            let mut message = message.unwrap_or_else(|error| panic!("{method}: Chromium does not answer: {error}"));
            if message["id"] == self.requests_sent {
                let error = message["error"].take();
                return if error.is_null() { Ok(message["result"].take()) } else { Err(error) };
            }
            self.note(&message);
        }
    }

    /// Records console errors.
    fn note(&mut self, message: &Value) {
        let said = &message["params"];
        match message["method"].as_str() {
            Some("Runtime.exceptionThrown") => self.errors.push(said["exceptionDetails"].to_string()),
            Some("Runtime.consoleAPICalled") if said["type"] == "error" => self.errors.push(said["args"].to_string()),
            Some("Log.entryAdded") if said["entry"]["level"] == "error" => self.errors.push(said["entry"].to_string()),
            _ => {}
        }
    }

    /// Evaluates a JavaScript expression in the page; it can use the `FINDERS`.
    #[track_caller]
    pub(crate) fn evaluate(&mut self, expression: &str) -> Value {
        self.try_evaluate(expression).unwrap_or_else(|error| panic!("{expression}: {error}"))
    }

    /// Like `evaluate`, but returns a protocol error. An exception in the page still fails the test.
    #[track_caller]
    fn try_evaluate(&mut self, expression: &str) -> Result<Value, Value> {
        let code = format!("(() => {{ {FINDERS} return {expression}; }})()");
        let mut answer = self.try_call("Runtime.evaluate", json!({ "expression": code, "returnByValue": true }))?;
        assert!(answer["exceptionDetails"].is_null(), "{expression}: {answer}");
        Ok(answer["result"]["value"].take())
    }

    /// Waits until an expression gives something other than `null` and `false`, and returns it.
    #[track_caller]
    fn wait_for(&mut self, what: &str, expression: &str) -> Value {
        let began = Instant::now();
        loop {
            // A navigation aborts the evaluation with a protocol error; the next one runs in the new page.
            let last = match self.try_evaluate(expression) {
                Ok(value) if !value.is_null() && value != false => return value,
                Ok(last) | Err(last) => last,
            };
            if began.elapsed() > PATIENCE {
                let page = self.evaluate("document.body.innerText");
                panic!("timed out waiting for {what} ({last}); the page says:\n{}", page.as_str().unwrap_or_default());
            }
            thread::sleep(Duration::from_millis(20));
        }
    }

    /// Opens a page in a window of this size.
    pub(crate) fn open(&mut self, address: &str, (width, height): (u32, u32)) {
        let is_phone = width < 600;
        let window = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": is_phone });
        self.call("Emulation.setDeviceMetricsOverride", window);
        self.call("Page.navigate", json!({ "url": address }));
        self.wait_for(address, &format!("document.readyState === 'complete' && location.href === {}", text(address)));
    }

    /// Waits until an element says this.
    #[track_caller]
    pub(crate) fn says(&mut self, selector: &str, wanted: &str) {
        let expression = format!(
            "[...document.querySelectorAll({})].some((element) => isSeen(element) && element.textContent.includes({}))",
            text(selector),
            text(wanted)
        );
        self.wait_for(&format!("`{wanted}` in {selector}"), &expression);
    }

    /// Clicks the element with this name once it exists, is enabled and is not covered.
    #[track_caller]
    pub(crate) fn click(&mut self, selector: &str, name: &str) {
        let expression = format!(
            r#"(() => {{
                const element = find({}, {});
                if (!element || element.disabled) return null;
                element.scrollIntoView({{ block: "center", behavior: "instant" }});
                const {{ x, y, width, height }} = element.getBoundingClientRect();
                const [middle, centre] = [x + width / 2, y + height / 2];
                return element.contains(document.elementFromPoint(middle, centre)) ? [middle, centre] : null;
            }})()"#,
            text(selector),
            text(name)
        );
        let place = self.wait_for(&format!("`{name}` in {selector}, to click on it"), &expression);
        for kind in ["mousePressed", "mouseReleased"] {
            let event = json!({ "type": kind, "x": place[0], "y": place[1], "button": "left", "clickCount": 1 });
            self.call("Input.dispatchMouseEvent", event);
        }
    }

    /// Fills in the field with this label; in a list, selects the option with this text.
    #[track_caller]
    pub(crate) fn fill_in(&mut self, label: &str, wanted: &str) {
        let expression = format!(
            r#"(() => {{
                const field = find("label", {})?.control;
                if (!field) return false;
                const entry = [...field.options || []].find((option) => option.text === {wanted});
                if (field.options && !entry) return false;
                field.value = entry ? entry.value : {wanted};
                ["input", "change"].forEach((kind) => field.dispatchEvent(new Event(kind, {{ bubbles: true }})));
                return true;
            }})()"#,
            text(label),
            wanted = text(wanted)
        );
        self.wait_for(&format!("a field `{label}` that takes `{wanted}`"), &expression);
    }

    /// Asserts that the page had no errors and is no wider than its window.
    #[track_caller]
    pub(crate) fn is_well(&mut self) {
        let widths = self.evaluate("[document.scrollingElement.scrollWidth, document.scrollingElement.clientWidth]");
        assert!(widths[0].as_u64() <= widths[1].as_u64(), "the page scrolls sideways: {widths}");
        let errors = self.errors.iter().fold(String::new(), |mut all, error| {
            let _ = write!(all, "\n  {error}");
            all
        });
        assert!(errors.is_empty(), "the page has errors:{errors}");
    }

    /// Saves a screenshot in the folder $PICTURES, if that is set.
    pub(crate) fn picture(&mut self, name: &str) {
        let Some(folder) = std::env::var_os("PICTURES") else { return };
        self.evaluate("scrollTo(0, 0)");
        let size = self.evaluate("[document.scrollingElement.clientWidth, document.scrollingElement.scrollHeight]");
        let clip = json!({ "x": 0, "y": 0, "width": size[0], "height": size[1], "scale": 1 });
        let picture = self.call("Page.captureScreenshot", json!({ "captureBeyondViewport": true, "clip": clip }));
        let bytes = base64::engine::general_purpose::STANDARD.decode(picture["data"].as_str().unwrap()).unwrap();
        std::fs::write(Path::new(&folder).join(name), bytes).unwrap();
    }
}

/// The text as a JavaScript literal.
fn text(text: &str) -> String {
    Value::from(text).to_string()
}
