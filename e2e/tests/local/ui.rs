//! The web console in headless Chromium. `make screenshots` runs this test with `VAULTYARD_SCREENSHOTS` set.

use std::path::PathBuf;
use std::process::Stdio;

use rustix::process::Signal;
use serde_json::json;
use vaultyard_e2e::{Browser, Console, Home};

use crate::advisories::import;
use crate::delivery::{approve, deliver, delivery_state, edit, in_production, initialised};

const TAB: char = '\u{e004}';
const ENTER: char = '\u{e007}';
const PASSWORD: &str = "hunter2";
const MARKUP: &str = "<img src=x onerror=alert(1)>";

/// A user with a pipeline, a terminal and a browser.
struct User {
    browser: Browser,
    console: Console,
    home: Home,
}

impl User {
    /// Opens a page, and waits until an element shows a text.
    #[track_caller]
    fn sees(&self, route: &str, selector: &str, text: &str) {
        self.browser.run(&format!("location.hash = {route:?}"));
        self.browser.wait_for(selector, text);
    }

    /// Checks the page in a narrow window, and saves it in both themes if screenshots are requested.
    #[track_caller]
    fn looks_at(&self, name: &str) {
        if let Some(directory) = std::env::var_os("VAULTYARD_SCREENSHOTS").map(PathBuf::from) {
            self.browser.capture(&directory.join(format!("{name}.png")), (1280, 900), "light");
            for (variant, width, theme) in
                [("light", 1280, "light"), ("dark", 1280, "dark"), ("narrow", 380, "light")]
            {
                self.browser.capture(
                    &directory.join(format!("{name}-{variant}.png")),
                    (width, u64::MAX),
                    theme,
                );
            }
        }
        self.browser.emulate(380, 800, "light");
        assert_eq!(
            self.browser.run("return document.documentElement.scrollWidth <= innerWidth"),
            true,
            "{name} is too wide"
        );
        self.browser.emulate(1280, 800, "light");
        assert!(
            !self.browser.run("return document.body.innerHTML").to_string().contains(PASSWORD),
            "{name}"
        );
        assert_eq!(self.browser.errors(), [""; 0], "{name}");
    }

    /// Chooses the nth button after the reason by keyboard, and answers in the terminal. Returns what that showed.
    #[track_caller]
    fn decides(&self, button: usize, reason: &str, answer: &str) -> String {
        self.browser.run("document.getElementById('reason').value = ''");
        self.browser
            .type_into("#reason", &format!("{reason}{}{ENTER}", TAB.to_string().repeat(button)));
        let question = self.console.read_until("to continue: ");
        self.browser.wait_for("#outcome", "Confirm in the terminal");
        self.console.type_line(answer);
        question
    }
}

#[test]
fn the_console_shows_a_release_its_approval_the_upgrade_and_broken_clusters() {
    let home = initialised();
    edit(&home, "production.yaml", "replicas: 1", "replicas: 3");
    let console = Console::start(home.vaultyard(), &["--key", "bob"]);
    let user = User { browser: Browser::start(), console, home };
    logs_in_to_an_empty_pipeline(&user);
    sees_the_first_release(&user);
    let release = reviews_an_upgrade(&user);
    rejects_and_then_approves(&user, &release);
    watches_the_upgrade(&user);
    sees_broken_clusters(&user);
    sees_a_modified_log(&user);

    let User { browser, console, .. } = user;
    browser.run("location.hash = '/'");
    browser.wait_for("#environment-production", "Ready");
    drop(console);
    browser.wait_for("#offline", "does not respond");
    assert!(!browser.text("#environments").contains("Ready"));
}

fn logs_in_to_an_empty_pipeline(user: &User) {
    let link = user.console.link();
    user.browser.open(&link);
    user.browser.wait_for("#attention", "There is no release yet");
    user.browser.run("localStorage.clear(); location.reload()");
    user.browser.open(&link);
    user.browser.wait_for("#locked:not([hidden])", "needs a new link");
    user.looks_at("locked");
    user.console.type_line("");
    user.browser.open(&user.console.link());
    user.browser.wait_for("#environment-production", "Not deployed");
    user.looks_at("overview-empty");
    for (page, text) in [
        ("releases", "No release yet"),
        ("cluster", "no release has reached"),
        ("access", "cannot be read"),
        ("history", "No history yet"),
    ] {
        user.sees(&format!("/{page}"), "main", text);
        user.looks_at(&format!("{page}-empty"));
    }
}

fn sees_the_first_release(user: &User) {
    let (release, _) = delivery_state(&deliver(&user.home));
    user.sees("/releases?environment=production", "#document", "spec.servers.version + 2.7.1");
    user.looks_at("release-first");
    approve(&user.home, &release);
    let _ = deliver(&user.home).done();
    user.sees("/", "#attention", "A newer version fixes");
    user.browser.wait_for("#environment-production", "2.7.1 Servers 3 of 3 available");
    user.looks_at("overview-healthy");
    user.sees("/access", "#principals", "group/billing");
    user.browser.type_into("#query", &format!("secret/shop/database{ENTER}"));
    user.browser.wait_for("#suggestion", "secret/data/shop/database");
    user.browser.type_into("#suggestion a", &ENTER.to_string());
    user.browser
        .wait_for("#users", "auth/approle/role/shop read auth/cert/certs/vaultyard-administrator");
    user.browser.wait_for("#users", "group/shop");
    user.looks_at("access-path");
    user.sees("/access?q=group/shop", "#rules", "secret/data/shop/*");
    user.looks_at("access-role");
    let by_hand = "bao write auth/approle/role/by-hand token_policies=missing,billing-applications";
    let _ = in_production(&user.home, by_hand);
    user.sees(
        "/access?q=secret/data/billing/key",
        "#users",
        "auth/approle/role/by-hand read auth/cert/certs/vaultyard-administrator",
    );
    let _ = in_production(&user.home, "bao delete auth/approle/role/by-hand");
}

fn reviews_an_upgrade(user: &User) -> String {
    let version = format!("2.7.2\n    environment: {{DATABASE_LOGIN: {PASSWORD}}}");
    edit(&user.home, "vaultyard.yaml", "2.7.1", &version);
    edit(&user.home, "settings.yaml", "[billing, shop]", "[search, shop]");
    let events = json!([{"introduced": "0"}, {"fixed": "2.7.2"}]);
    let package = json!({"ecosystem": "Go", "name": "github.com/openbao/openbao"});
    import(
        &user.home,
        &json!({"affected": [{"package": package, "ranges": [{"type": "SEMVER", "events": events}]}]}),
    );
    let (release, done) = delivery_state(&deliver(&user.home));
    assert_eq!(done, [true, true, false]);
    user.sees("/", "#attention", &format!("vaultyard approve {release} --environment production"));
    user.browser.wait_for("#environment-production", "Needs approval 0 of 1 approval");
    user.looks_at("overview");
    user.browser.type_into("#attention a[href*=releases]", &ENTER.to_string());
    for (selector, text) in [
        ("#progress", "acceptance Deployed passed 4 checks"),
        ("#progress", "rehearsal Rehearsed"),
        ("#consequences", "Restarts 3 servers one at a time, the leader last: vault-"),
        ("#consequences", "Rollback Partial"),
        ("#warnings", "auth/approle/role/billing: invalidates its role ID"),
        ("#vulnerabilities", "CVE-2026-99999"),
        ("#access", "auth/approle/role/search secret/data/search/* + gains read"),
        ("#access", "auth/approle/role/billing secret/data/billing/* − loses read"),
        ("#document", "spec.servers.version − 2.7.1 + 2.7.2"),
        ("#document", "DATABASE_LOGIN Changed. The value is hidden"),
    ] {
        user.browser.wait_for(selector, text);
    }
    user.looks_at("release");
    release
}

fn rejects_and_then_approves(user: &User, release: &str) {
    let waits = || user.home.run(&["releases"]).done();
    let question = user.decides(1, "by mistake", "no");
    assert!(
        question.contains(&format!("Approve {release} for production?"))
            && question.contains("2.7.1 → 2.7.2"),
        "{question}"
    );
    user.browser.wait_for("#outcome", "not confirmed");
    assert!(waits().contains("waits for approvals"));

    assert!(user.decides(2, MARKUP, "yes").contains(&format!("Reject {release}")));
    user.browser.wait_for("#votes", &format!("Rejected bob@example.com {MARKUP}"));
    user.browser.wait_for("#outcome", "Signed");
    user.looks_at("release-rejected");
    assert!(waits().contains("was rejected by bob@example.com"));

    user.decides(1, "the rehearsal passed", "yes");
    user.browser.wait_for("#votes", "Approved bob@example.com the rehearsal passed");
    user.browser.wait_for("#outcome", "Signed");
    user.looks_at("release-approved");
}

fn watches_the_upgrade(user: &User) {
    user.sees("/cluster?environment=production", "#answers", "Serving Yes");
    let mut delivery = user.home.vaultyard().arg("deliver").stdout(Stdio::null()).spawn().unwrap();
    user.browser.wait_for("#activity", "rollout: ");
    delivery.kill().and_then(|()| delivery.wait()).unwrap();
    user.looks_at("cluster-upgrading");
    for server in ["vault-0", "vault-1", "vault-2"] {
        user.browser.wait_for(&format!("#server-{server}"), "Unsealed Version 2.7.2");
    }
    user.sees("/", "#attention", "The delivery to production was interrupted");
    user.looks_at("overview-interrupted");
    let _ = deliver(&user.home).done();
    user.sees("/cluster?environment=production", "#answers", "Serving Yes");
    let _ = user.home.run(&["snapshot", "take", "--environment", "production"]).done();
    user.browser.wait_for("#answers", " s old");
    user.browser.wait_for("#answers", "Failure tolerance 1 server");
    user.browser.wait_for("#title", "Ready");
    user.looks_at("cluster");
    user.sees("/releases", "#title", "Delivered");
    user.browser.wait_for("#document", "− 2.7.1 + 2.7.2");
    user.looks_at("release-delivered");
    user.sees("/history", "#entries", "approved by bob@example.com (the rehearsal passed)");
    user.browser.wait_for("#verification", "Hash chains verified");
    user.looks_at("history");
}

fn sees_broken_clusters(user: &User) {
    user.sees("/cluster?environment=production", "#diagram", "Leader");
    let processes = user.home.processes();
    let name =
        if user.browser.text("#server-vault-2").contains("Leader") { "vault-1" } else { "vault-2" };
    let standby = processes.server(name).unwrap();
    processes.signal(standby, Signal::STOP);
    user.browser.wait_for(&format!("#server-{name}"), "Unreachable");
    user.browser.wait_for("#answers", "Failure tolerance None");
    user.looks_at("cluster-degraded");
    processes.signal(standby, Signal::CONT);

    let up = processes.supervisor("production").unwrap();
    processes.signal(up, Signal::STOP);
    user.browser.wait_for("#answers", "Serving Unknown");
    assert_eq!(user.browser.text(".badge.good"), "");
    user.looks_at("cluster-unreachable");
    // Production does not respond, and acceptance is still shown as it changes.
    let seal =
        ["seal", "--environment", "acceptance", "--reason", "leaked token", "--yes", "vault"];
    let _ = user.home.run(&seal).done();
    user.sees("/cluster?environment=acceptance", "#server-vault-0", "Sealed");
    user.browser.wait_for("#attention", "vaultyard --environment acceptance unseal");
    user.looks_at("cluster-sealed");
    user.sees("/", "#environment-production", "Unreachable");
    user.browser.wait_for("#environment-acceptance", "Sealed");
    user.looks_at("overview-broken");
    user.sees("/access?q=secret/data/search/key", "#users", "group/search");
    user.browser.wait_for("#source", "The cluster cannot be read");
    user.looks_at("access-broken");
    processes.signal(up, Signal::CONT);
}

fn sees_a_modified_log(user: &User) {
    user.sees("/history", "#verification", "verified");
    edit(&user.home, "state/production.log", "the rehearsal passed", "the rehearsal failed");
    user.browser.wait_for("#outdated", "does not contain the digest of the previous line");
    user.browser.wait_for("#verification-failed", "Not verified");
    user.looks_at("history-broken");
}
