//! Headless Chromium, driven through ChromeDriver (<https://www.w3.org/TR/webdriver2/>).

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::{Processes, plain, wait};

const TIMEOUT: Duration = Duration::from_secs(90);
/// The key of an element's ID in a response.
const ELEMENT: &str = "element-6066-11e4-a52e-4f735466cecf";
/// Most of these flags keep Chromium off the network.
const FLAGS: [&str; 10] = [
    "--headless",
    "--hide-scrollbars",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--no-proxy-server",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];

/// A browser with a new profile. Dropping it stops the browser.
pub struct Browser {
    driver: Child,
    address: String,
    session: String,
    profile: TempDir,
}

impl Browser {
    /// Starts the browser.
    ///
    /// # Panics
    /// If ChromeDriver or Chromium is missing.
    #[must_use]
    pub fn start() -> Self {
        let (address, profile) =
            (vaultyard_emulators::port::reserve(Ipv4Addr::LOCALHOST), TempDir::new().unwrap());
        parts::require("chromium");
        let mut driver = Command::new("chromedriver");
        driver
            .arg(format!("--port={}", address.port()))
            .current_dir(&profile)
            .env("HOME", profile.path());
        let driver = driver.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let driver = driver.expect("chromedriver is missing: sudo apt-get install chromium-driver");
        let mut browser =
            Self { driver, address: address.to_string(), session: String::new(), profile };
        wait("ChromeDriver listens", TIMEOUT, || std::net::TcpStream::connect(address).ok());
        let mut flags = Vec::from(FLAGS.map(str::to_owned));
        flags.push(format!("--user-data-dir={}", browser.profile.path().display()));
        // Chromium does not start as root with its sandbox.
        flags.extend(rustix::process::geteuid().is_root().then(|| "--no-sandbox".to_owned()));
        let wanted =
            json!({"goog:chromeOptions": {"args": flags}, "goog:loggingPrefs": {"browser": "ALL"}});
        let session = browser.post("", &json!({"capabilities": {"alwaysMatch": wanted}}));
        browser.session = format!("/{}", session["sessionId"].as_str().unwrap());
        browser.emulate(1280, 800, "light");
        browser
    }

    #[track_caller]
    fn post(&self, path: &str, body: &Value) -> Value {
        let head = format!("POST /session{}{path} HTTP/1.1\r\n", self.session);
        let (_, body) = plain::ask(&self.address, &head, body.to_string().as_bytes());
        serde_json::from_str::<Value>(&body).unwrap()["value"].take()
    }

    /// Sends a command of the DevTools protocol.
    fn devtools(&self, command: &str, parameters: &Value) -> Value {
        self.post("/goog/cdp/execute", &json!({"cmd": command, "params": parameters}))
    }

    /// Sets the size of the page, and the system's theme: `light` or `dark`.
    pub fn emulate(&self, width: u64, height: u64, theme: &str) {
        let metrics =
            json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        self.devtools("Emulation.setDeviceMetricsOverride", &metrics);
        self.devtools(
            "Emulation.setEmulatedMedia",
            &json!({"features": [{"name": "prefers-color-scheme", "value": theme}]}),
        );
    }

    /// Opens a URL.
    pub fn open(&self, url: &str) {
        self.post("/url", &json!({"url": url}));
    }

    /// Runs the body of a function in the page, and returns its result. A promise is awaited.
    #[track_caller]
    pub fn run(&self, script: &str) -> Value {
        self.post("/execute/sync", &json!({"script": script, "args": []}))
    }

    /// Returns the visible text of the elements that match a CSS selector, with single spaces.
    #[must_use]
    pub fn text(&self, selector: &str) -> String {
        let text = self.run(&format!(
            "return [...document.querySelectorAll({selector:?})].map(it => it.innerText).join(' ')"
        ));
        Vec::from_iter(text.as_str().unwrap().split_whitespace()).join(" ")
    }

    /// Waits until the elements that match a selector show a text.
    ///
    /// # Panics
    /// On timeout, with the text of the page.
    #[track_caller]
    pub fn wait_for(&self, selector: &str, text: &str) {
        let began = Instant::now();
        wait(text, 2 * TIMEOUT, || {
            assert!(began.elapsed() < TIMEOUT, "{selector} lacks {text:?}: {}", self.text("body"));
            self.text(selector).contains(text).then_some(())
        });
    }

    /// Focuses an element, and types into it. `\u{e004}` is Tab, and `\u{e007}` is Enter.
    #[track_caller]
    pub fn type_into(&self, selector: &str, keys: &str) {
        let element = self.post("/element", &json!({"using": "css selector", "value": selector}));
        self.post(
            &format!("/element/{}/value", element[ELEMENT].as_str().unwrap()),
            &json!({"text": keys}),
        );
    }

    /// Returns the errors of scripts and of the content security policy since the last call.
    #[must_use]
    pub fn errors(&self) -> Vec<String> {
        let log = self.post("/se/log", &json!({"type": "browser"}));
        let errors = log
            .as_array()
            .unwrap()
            .iter()
            .filter(|it| it["level"] == "SEVERE" && it["source"] != "network");
        errors.map(|it| it["message"].to_string()).collect()
    }

    /// Saves the page as a PNG file, at this width and in this theme, up to a height.
    pub fn capture(&self, file: &Path, (width, max_height): (u64, u64), theme: &str) {
        self.emulate(width, 480, theme);
        let height = self.run("return document.documentElement.scrollHeight").as_u64().unwrap();
        self.emulate(width, height.min(max_height), theme);
        let image = self.devtools("Page.captureScreenshot", &json!({}));
        std::fs::write(file, STANDARD.decode(image["data"].as_str().unwrap()).unwrap()).unwrap();
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = plain::exchange(
            &self.address,
            &format!("DELETE /session{} HTTP/1.1\r\n", self.session),
            b"",
        );
        Processes::for_directory(self.profile.path()).sweep();
        let _ = self.driver.wait();
    }
}
