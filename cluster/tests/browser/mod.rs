//! `stormglass demo` and the dashboard in a browser, used as a new user does: by what the pages show.
//!
//! ```text
//!   stormglass demo ─▶ its page ─ click ─▶ "n1 is cut off from all other nodes" ─▶ ... ─▶ "Save as a scenario" ─▶ a file
//!                          └─ dashboard of n1, on a desk and on a phone
//! ```
//!
//! Needs Chromium (on Debian: apt-get install chromium). Without it the test says so and passes, unless the variable CI is set.
//! With PICTURES=DIR, pictures of the pages are kept there.

mod chromium;

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use chromium::Chromium;

use crate::security::secured::Secured;
use crate::support::{STORMGLASS, lacks, signal, skip, wait_until};

const DESK: (u32, u32) = (1280, 900);
const PHONE: (u32, u32) = (390, 844);

/// The demo process, stopped when the test ends.
struct Demo(Child);

impl Drop for Demo {
    fn drop(&mut self) {
        signal(self.0.id(), "TERM");
        let _ = self.0.wait();
    }
}

/// Starts it as a user does, but at any free port; returns the address that it prints.
fn start() -> (Demo, String) {
    let mut child = Command::new(STORMGLASS).args(["demo", "--port", "0"]).stdout(Stdio::piped()).spawn().unwrap();
    let mut line = String::new();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
    (Demo(child), line.trim().to_string())
}

#[test]
fn a_new_user_breaks_and_heals_a_cluster_with_the_mouse() {
    let Ok(program) = chromium::find().map_err(|reason| skip(&reason)) else { return };
    let (_demo, page) = start();
    let mut browser = Chromium::start(&program);
    browser.open(&page, DESK);
    for node in ["n1", "n2", "n3"] {
        browser.says(&card(node), "up");
    }

    show_me(&mut browser);
    break_links(&mut browser);
    levels_differ_on_a_node_that_is_cut_off(&mut browser);
    nodes_die_and_join(&mut browser);
    browser.is_well();

    browser.click("a", "Save as a scenario");
    let file = browser.downloads().join("from-the-demo.yaml");
    wait_until("the scenario is saved", || file.exists());
    let scenario = std::fs::read_to_string(file).unwrap();
    for fault in ["isolate: { node: n1 }", "slow_link: { from: [n1], to: [n2], latency: 300ms }", "crash: { node: n3"] {
        assert!(scenario.contains(fault), "{fault}:\n{scenario}");
    }

    let dashboard = browser.evaluate(&format!("document.querySelector('{} a').href", card("n1")));
    browser.open(&page, PHONE);
    browser.says(&card("n4"), "up");
    browser.picture("demo-phone.png");
    browser.is_well();
    for (window, picture) in [(DESK, "dashboard.png"), (PHONE, "dashboard-phone.png")] {
        browser.open(dashboard.as_str().unwrap(), window);
        dashboard_shows_the_cluster(&mut browser);
        browser.picture(picture);
        browser.is_well();
    }
}

/// The selector of a node's card on the demo page.
fn card(node: &str) -> String {
    format!("[aria-label={node}]")
}

fn show_me(browser: &mut Chromium) {
    browser.click("button", "Show me");
    browser.says("#steps", "Read at ONE through n1v1: stale");
    browser.says("#steps", "Read at QUORUM through n1refused");
    browser.says("#steps", "Read at QUORUM through n1v2");
}

fn break_links(browser: &mut Chromium) {
    browser.fill_in("Link", "n1 – n2");
    browser.click("button", "Slow down");
    browser.says("[role=status]", "messages between n1 and n2 take 300 ms longer");
    browser.says("#map", "+300 ms");
    browser.click("[role=button]", "Cut the link n2 – n3");
    browser.says("[role=status]", "n2 and n3 are cut off from each other");
    browser.click("[role=button]", "Heal the link n2 – n3");
    browser.says("[role=status]", "n2 and n3 are connected");
    browser.click("button", "Heal all links");
    browser.says("[role=status]", "all links are healed");
}

fn levels_differ_on_a_node_that_is_cut_off(browser: &mut Chromium) {
    let mut ask = |through: &str, level: &str, value: Option<&str>, answer: &str| {
        browser.fill_in("Through", through);
        browser.fill_in("At", level);
        if let Some(value) = value {
            browser.fill_in("Value", value);
        }
        browser.click("form button", if value.is_some() { "Write" } else { "Read" });
        browser.says("#answers li:first-child", &format!("milk at {level} through {through}{answer}"));
        if value == Some("one bottle") {
            browser.click(&format!("{} button", card("n1")), "Cut off");
            browser.says("[role=status]", "n1 is cut off from all other nodes");
        }
    };
    ask("n2", "ALL", Some("one bottle"), "acknowledged");
    ask("n2", "QUORUM", Some("two bottles"), "acknowledged");
    ask("n1", "ONE", None, "one bottle: stale");
    ask("n1", "QUORUM", None, "refused");
    browser.says(&card("n1"), "cut off");
    browser.picture("demo.png");
    browser.click(&format!("{} button", card("n1")), "Reconnect");
    browser.says("[role=status]", "n1 is connected to all other nodes");
}

fn nodes_die_and_join(browser: &mut Chromium) {
    let button = |node| format!("{} button", card(node));
    browser.click(&button("n3"), "Kill");
    browser.says("[role=status]", "n3 is killed");
    browser.click(&button("n3"), "Restart");
    browser.says("[role=status]", "n3 is up again");
    browser.click(&button("n2"), "Pause");
    browser.says(&card("n2"), "paused");
    browser.click(&button("n2"), "Resume");
    browser.says("[role=status]", "n2 resumed");
    browser.click("button", "Add a node");
    browser.says("[role=status]", "n4 has joined");
    browser.says(&card("n4"), "up");
}

fn dashboard_shows_the_cluster(browser: &mut Chromium) {
    browser.says("h1", "Writes are safe: each is stored on 3 nodes.");
    for node in ["n1", "n2", "n3", "n4"] {
        browser.says("#nodes td", node);
    }
    browser.says("#ring-about", "64 partitions");
    browser.click("nav button", "Write pressure");
    browser.says("#table td", "sorted runs in level 0");
    browser.click("nav button", "History");
    browser.says("#table td", "n4 joined");
    browser.says(".chart .scale", "0");
    browser.says("#nodes td[data-name='errors/s']", "0");
    browser.says(".chart h3", "Errors per second: outcome unknown");
    browser.click("#pages a", "Keyspaces");
    browser.says("#catalog td", "(default)");
    browser.says("#backups td", "n4");
    browser.is_well();
    browser.click("#pages a", "Overview");
}

#[test]
fn the_dashboard_of_a_secured_node_asks_for_a_token() {
    if lacks("curl") {
        return;
    }
    let Ok(program) = chromium::find().map_err(|reason| skip(&reason)) else { return };
    let secured = Secured::new();
    let mut browser = Chromium::start(&program);
    browser.open(&format!("https://localhost:{}/", secured.http), PHONE);
    browser.says("h1", "Log in");
    browser.picture("login");
    for (grant, selector, shown) in [("--read x", "#about", "needs the monitor grant"), ("--monitor", "#nodes", "n1")] {
        let token = secured.principal(&grant[2..6], grant);
        browser.evaluate(&format!("document.querySelector('#login input').value = '{token}'"));
        browser.click("button", "Log in");
        browser.says(selector, shown);
    }
    // The footer moves while the tables above it load, so a click at its position could miss. The timer lets the evaluation return
    // before the page reloads.
    browser.evaluate("setTimeout(() => document.querySelector('#logout').click())");
    browser.says("h1", "Log in");
}
