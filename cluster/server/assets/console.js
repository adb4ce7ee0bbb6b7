"use strict";
// The dashboard: /v1/overview every two seconds, an hour of samples once, other tables when they are opened.
// User data is inserted only through textContent.

const colours = ["#3b82f6", "#e8833a", "#2ea06a", "#b65fcf", "#d6455d", "#15a3b0", "#9a7b1f", "#7480f0"];
const byId = (id) => document.getElementById(id);
const colourOf = (node) => colours[(parseInt(String(node).slice(1), 10) + colours.length - 1) % colours.length];

function element(name, text, className) {
  const made = document.createElement(name);
  if (text !== undefined) made.textContent = text;
  if (className) made.className = className;
  return made;
}

function svg(name, attributes) {
  const made = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
  return made;
}

const isNumber = (value) => typeof value === "number";
const whole = (value) => (isNumber(value) ? Math.round(value).toLocaleString("en") : "–");
// One error in a sample must not be rounded to none.
const rate = (value) => (isNumber(value) && value < 10 ? String(Number(value.toPrecision(2))) : whole(value));
function bytes(value) {
  if (!isNumber(value)) return "–";
  for (const [unit, name] of [[2 ** 40, "TiB"], [2 ** 30, "GiB"], [2 ** 20, "MiB"], [2 ** 10, "KiB"]]) {
    if (value >= unit) return (value / unit).toFixed(1) + " " + name;
  }
  return value + " B";
}
// Latencies are accurate to 20%, so two digits are enough.
function time(micros) {
  if (!isNumber(micros)) return "–";
  const [value, unit] = micros < 1e3 ? [micros, "µs"] : micros < 1e6 ? [micros / 1e3, "ms"] : [micros / 1e6, "s"];
  return Number(value.toPrecision(2)).toLocaleString("en") + " " + unit;
}
const percent = (value) => (isNumber(value) ? Math.round(value) + " %" : "–");
// Shows the date only if it is not today.
function clockTime(micros) {
  const at = new Date(micros / 1000);
  return at.toDateString() === new Date().toDateString() ? at.toLocaleTimeString() : at.toLocaleString();
}

// The token lasts as long as the tab. Unlike a cookie, it is never sent for another site's page.
const token = sessionStorage.getItem("token");

async function ask(path) {
  const headers = { accept: "application/json" };
  if (token) headers.authorization = "Bearer " + token;
  const response = await fetch(path, { headers });
  const said = await response.json();
  if (!response.ok) throw Object.assign(new Error(said.detail || response.statusText), { code: said.code });
  return said;
}

const isRefusal = (error) => ["unauthenticated", "permission_denied"].includes(error.code);

function showLogin(error) {
  sessionStorage.removeItem("token");
  byId("verdict").className = "verdict";
  byId("headline").textContent = "Log in to Stormglass";
  byId("about").textContent = token ? error.message : "Enter a token of a principal with the monitor grant.";
  byId("pages").hidden = document.querySelector("main").hidden = document.querySelector("footer").hidden = true;
  byId("login").hidden = false;
  byId("login").elements.token.focus();
}

byId("login").onsubmit = (event) => {
  event.preventDefault();
  // A header cannot hold other characters.
  sessionStorage.setItem("token", event.target.elements.token.value.replace(/[^!-~]/g, ""));
  location.reload();
};
byId("logout").hidden = !token;
byId("logout").onclick = () => {
  sessionStorage.removeItem("token");
  location.reload();
};

// ---- the state of the cluster

const samples = new Map();
let latest = null;

function note(node, sample) {
  if (!sample) return;
  const known = samples.get(node) || [];
  if (!known.length || known[known.length - 1].at_micros < sample.at_micros) known.push(sample);
  while (known.length > 720) known.shift();
  samples.set(node, known);
}

function show(seen) {
  latest = seen;
  byId("verdict").className = "verdict " + seen.level;
  byId("headline").textContent = seen.headline;
  document.title = (seen.level === "good" ? "" : "● ") + "Stormglass";
  const parts = [seen.nodes.length + " nodes", "replication factor " + (seen.replication ?? "–"), "metadata leader " + (seen.leader ?? "none"),
    "epoch " + (seen.epoch ?? "–"), "updated " + new Date().toLocaleTimeString()];
  byId("about").textContent = parts.join(" · ");
  fill("troubles", seen.troubles.map((trouble) => {
    const line = element("li", undefined, trouble.level);
    line.append(element("b", trouble.node), trouble.what + ". ", element("span", trouble.remedy));
    return line;
  }));
  fill("activities", seen.activities.map((activity) => element("li", activity)));
  byId("nodes").tBodies[0].replaceChildren(...seen.nodes.map(row));
  seen.nodes.forEach((node) => note(node.node, node.summary && node.summary.latest));
  drawCharts();
  drawRing(seen.partitions || [], seen.nodes.filter((node) => !node.summary).map((node) => node.node));
}

function fill(id, lines) {
  byId(id).hidden = lines.length === 0;
  byId(id).querySelector("ul").replaceChildren(...lines);
}

function row(node) {
  const line = element("tr");
  const cell = (name, content, className) => {
    const made = element("td", undefined, className);
    made.dataset.name = name;
    made.append(content);
    line.append(made);
  };
  const label = element("span");
  const swatch = element("span", undefined, "swatch");
  swatch.style.background = colourOf(node.node);
  label.append(swatch, node.node);
  cell("node", label, node.level === "good" ? "" : node.level);
  const summary = node.summary;
  if (!summary) {
    cell("", "unreachable", "bad");
    line.lastChild.colSpan = 9;
    return line;
  }
  const now = summary.latest || {};
  cell("reads/s", whole(now.reads_per_second));
  cell("p99", time(now.read_micros_p99));
  cell("writes/s", whole(now.writes_per_second));
  cell("p99", time(now.write_micros_p99));
  const errors = summary.latest && now.not_applied_per_second + now.unknown_per_second;
  cell("errors/s", rate(errors), errors ? "warning" : "");
  const pressure = Math.max(0, ...summary.pressure.map((part) => part.percent));
  const bar = element("span", undefined, "bar");
  const inner = element("i", undefined, pressure >= 100 ? "bad" : pressure >= 85 ? "warning" : "");
  inner.style.width = Math.min(100, pressure) + "%";
  bar.append(inner);
  const shown = element("span");
  shown.append(bar, percent(pressure));
  cell("write pressure", shown);
  cell("data", bytes(summary.data_bytes));
  cell("cache hits", isNumber(now.cache_hit_ratio) ? percent(100 * now.cache_hit_ratio) : "–");
  cell("hints", bytes(summary.hints.reduce((sum, hint) => sum + hint.bytes, 0)));
  return line;
}

// ---- charts

const charts = [
  ["Reads per second", "reads_per_second", whole],
  ["Writes per second", "writes_per_second", whole],
  ["Read latency, p99", "read_micros_p99", time],
  ["Write latency, p99", "write_micros_p99", time],
  ["Errors per second: not applied", "not_applied_per_second", rate],
  ["Errors per second: outcome unknown", "unknown_per_second", rate],
  ["Write pressure (limit 100 %)", "pressure_percent", percent, 100],
  ["Compaction debt", "debt_bytes", bytes],
];

function drawCharts() {
  const now = Math.max(...[...samples.values()].map((known) => (known.length ? known[known.length - 1].at_micros : 0)), 0);
  const first = Math.min(...[...samples.values()].map((known) => (known.length ? known[0].at_micros : Infinity)));
  // Short histories fill the width; the maximum is an hour.
  const span = Math.min(3600e6, Math.max(60e6, now - first));
  byId("charts").replaceChildren(...charts.map((chart) => draw(chart, now, span)));
  byId("legend").replaceChildren(...[...samples.keys()].map((node) => {
    const label = element("span");
    const swatch = element("span", undefined, "swatch");
    swatch.style.background = colourOf(node);
    label.append(swatch, node);
    return label;
  }));
}

// The smallest of 1, 2, 4, 6 and 8 times a power of ten that covers the value, so that its half is round too. Sizes take powers of two.
function scaleFor(value, format) {
  if (format === bytes) return 2 ** Math.ceil(Math.log2(value));
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 4, 6, 8, 10].find((step) => step * power >= value);
}

function draw([title, field, format, mark], now, span) {
  const values = [...samples.values()].flat().filter((sample) => now - sample.at_micros <= span).map((sample) => sample[field]).filter(isNumber);
  const most = scaleFor(Math.max(...values, mark || 0, 2), format);
  const box = element("div", undefined, "chart");
  const head = element("h3", title);
  head.append(element("span", "max " + format(Math.max(...values, 0))));
  const picture = svg("svg", { viewBox: "0 0 300 96", preserveAspectRatio: "none", role: "img", "aria-label": title });
  const scale = element("div", undefined, "scale");
  for (const share of [1, 0.5, 0]) {
    scale.append(element("span", share ? format(most * share) : "0"));
    picture.append(svg("line", { x1: 0, x2: 300, y1: 92 - 88 * share, y2: 92 - 88 * share, "vector-effect": "non-scaling-stroke" }));
  }
  const place = (sample) => [300 * (1 - (now - sample.at_micros) / span), 92 - 88 * (sample[field] / most)];
  if (mark) picture.append(svg("path", { d: `M0 ${92 - (88 * mark) / most}H300`, stroke: "currentColor", "stroke-dasharray": "4 4", opacity: 0.4, "vector-effect": "non-scaling-stroke" }));
  for (const [node, known] of samples) {
    let path = "";
    let before = null;
    for (const sample of known) {
      if (now - sample.at_micros > span || !isNumber(sample[field])) { before = null; continue; }
      const [x, y] = place(sample);
      // Break the line where more than three samples are missing.
      path += (before && sample.at_micros - before.at_micros < 20e6 ? "L" : "M") + x.toFixed(1) + " " + y.toFixed(1);
      before = sample;
    }
    if (path) picture.append(svg("path", { d: path, fill: "none", stroke: colourOf(node), "stroke-width": 1.6, "vector-effect": "non-scaling-stroke" }));
  }
  const axis = element("div", undefined, "axis");
  for (const share of now ? [1, 0.5, 0] : []) {
    axis.append(element("span", new Date((now - span * share) / 1000).toLocaleTimeString([], { hourCycle: "h23" })));
  }
  const plot = element("div", undefined, "plot");
  plot.append(scale, picture, axis);
  box.append(head, plot);
  return box;
}

// ---- the ring: each replica an arc in the colour of its node, or hollow while that node is unreachable

function drawRing(partitions, down) {
  const count = partitions.length;
  const shares = new Map();
  const picture = svg("svg", { viewBox: "-100 -100 200 200", role: "img" });
  let moving = 0;
  partitions.forEach((partition, place) => {
    const [from, until] = [place, place + 1].map((at) => (2 * Math.PI * at) / count - Math.PI / 2);
    partition.replicas.forEach((node, depth) => {
      const [outer, inner] = [96 - 14 * depth, 84 - 14 * depth];
      const point = (radius, angle) => (radius * Math.cos(angle)).toFixed(2) + " " + (radius * Math.sin(angle)).toFixed(2);
      const large = until - from > Math.PI ? 1 : 0;
      const arc = svg("path", {
        d: `M${point(outer, from)}A${outer} ${outer} 0 ${large} 1 ${point(outer, until - 1e-4)}L${point(inner, until - 1e-4)}A${inner} ${inner} 0 ${large} 0 ${point(inner, from)}Z`,
        fill: colourOf(node), opacity: partition.moves_to.length ? 0.45 : 1,
      });
      if (down.includes(node)) arc.setAttribute("class", "down");
      const title = svg("title", {});
      title.textContent = "partition " + partition.partition + " on " +
        partition.replicas.map((replica) => replica + (down.includes(replica) ? " (unreachable)" : "")).join(", ") +
        (partition.moves_to.length ? ", moving to " + partition.moves_to.join(", ") : "");
      arc.append(title);
      picture.append(arc);
      if (depth === 0) shares.set(node, (shares.get(node) || 0) + 1);
    });
    moving += partition.moves_to.length ? 1 : 0;
  });
  byId("ring").replaceChildren(picture);
  const owned = [...shares].sort().map(([node, share]) => node + " " + share).join(", ");
  const affected = partitions.filter((partition) => partition.replicas.some((node) => down.includes(node))).length;
  const outage = affected ? ` Hollow: ${affected} partitions have a replica on ${down.join(" or ")}, which is unreachable.` : "";
  byId("ring-about").textContent = count
    ? `${count} partitions; primary replicas (outer ring): ${owned}. ` + (moving ? moving + " are moving." : "None is moving.") + outage
    : "No partitions yet.";
}

// ---- tables

const tabs = [
  ["requests", "Slow requests"], ["hot", "Hot keys"], ["levels", "Levels"], ["compactions", "Compactions"],
  ["pressure", "Write pressure"], ["repair", "Repair"], ["hints", "Hints"], ["history", "History"], ["counters", "Counters"],
];
// Replicated tables are the same on every node.
const shared = ["history"];
let opened = "requests";

const first = ["node", "at_micros", "what", "ended_micros", "level", "name", "value", "cause", "percent", "kind", "took_micros", "keyspace", "key", "because"];
const rank = (name) => (first.indexOf(name) + 1 || first.length + 1);

function shownCell(name, value) {
  if (value === null || value === undefined) return "–";
  if (name.endsWith("_micros")) return /^(at|ended|equal)_/.test(name) ? (value ? clockTime(value) : "–") : time(value);
  if (name.endsWith("bytes")) return bytes(value);
  if (name === "answers") return value.map((answer) => answer.node + " " + (answer.after_micros === null ? "no answer" : time(answer.after_micros))).join(", ");
  if (isNumber(value)) return Number.isInteger(value) ? value.toLocaleString("en") : String(value);
  return typeof value === "string" ? value : JSON.stringify(value);
}

async function open(table) {
  opened = table;
  byId("tabs").replaceChildren(...tabs.map(([name, label]) => {
    const button = element("button", label);
    button.setAttribute("aria-pressed", String(name === opened));
    button.onclick = () => open(name);
    return button;
  }));
  try {
    const rows = (await ask("v1/system/" + table + (shared.includes(table) ? "" : "?node=all"))).slice(0, 200);
    if (opened !== table) return;
    if (table === "requests") rows.sort((one, other) => other.ended_micros - one.ended_micros);
    const names = [...new Set(rows.flatMap((row) => Object.keys(row)))].sort((one, other) => rank(one) - rank(other));
    const head = element("tr");
    names.forEach((name) => head.append(element("th", name.replace(/_micros$/, "").replace(/_/g, " "))));
    byId("table").tHead.replaceChildren(head);
    byId("table").tBodies[0].replaceChildren(...rows.map((row) => {
      const line = element("tr");
      names.forEach((name) => {
        const text = shownCell(name, row[name]);
        line.append(element("td", text, text.length > 25 ? "long" : ""));
      });
      return line;
    }));
    byId("table-about").textContent = rows.length ? "" : table === "requests" ? "No request took 100 ms or longer." : "No rows.";
  } catch (error) {
    byId("table-about").textContent = "Cannot load the table: " + error.message;
  }
}

// ---- keyspaces, indexes, migrations and backups

const keyspaceName = (row) => row.keyspace || "(default)";
const total = (rows, field) => rows.reduce((sum, row) => sum + row[field], 0);
const requests = (rows) => total(rows, "ok") + total(rows, "not_applied") + total(rows, "unknown");

// The rows of all nodes, in groups that agree on these fields.
function grouped(rows, ...fields) {
  const groups = new Map();
  for (const row of rows) {
    const key = JSON.stringify(fields.map((field) => row[field]));
    groups.set(key, [...(groups.get(key) || []), row]);
  }
  return [...groups.keys()].sort().map((key) => groups.get(key));
}

function showRows(id, names, rows, note) {
  const line = (name, texts) => {
    const made = element("tr");
    made.append(...texts.map((text) => element(name, text, text.length > 40 ? "long" : "")));
    return made;
  };
  byId(id).tHead.replaceChildren(...(rows.length ? [line("th", names)] : []));
  byId(id).tBodies[0].replaceChildren(...rows.map((texts) => line("td", texts.map(String))));
  byId(id).closest("section").querySelector("p").textContent = (rows.length ? "" : "None. ") + note;
}

function indexState(rows) {
  const building = rows.filter((row) => !row.is_built);
  return building.length ? "building: " + building.map((row) => `${row.node} ${row.partitions_built} of ${row.partitions_to_build}`).join(", ") : "built";
}

function migrationState(rows) {
  const state = rows.some((row) => row.is_done) ? "done; close it" : rows[0].is_paused ? "paused" : "running";
  return rows[0].is_undone ? "being undone: " + state : state;
}

const catalogTables = [
  ["catalog", "keyspaces", ["keyspace", "kind", "conflicts", "replicas", "reads", "writes", "indexes", "schema"], (rows) =>
    grouped(rows, "keyspace").map(([row]) => [keyspaceName(row), row.kind, row.conflict, row.replication, row.read, row.write, row.indexes, row.schema])],
  ["operations", "operations", ["keyspace", "operation", "ok", "not applied", "unknown", "mean latency"], (rows) =>
    grouped(rows, "keyspace", "operation").map((group) => [group[0].keyspace || "(default or none)", group[0].operation,
      ...["ok", "not_applied", "unknown"].map((outcome) => whole(total(group, outcome))), time(total(group, "total_micros") / Math.max(1, requests(group)))])],
  ["indexes", "indexes", ["keyspace", "index", "on", "queries", "state", "pages read"], (rows) =>
    grouped(rows, "keyspace", "name").map((group) => [group[0].keyspace, group[0].name, group[0].on + (group[0].each ? " (each)" : ""),
      group[0].range ? "ranges" : "equality", indexState(group), whole(total(group, "pages_read"))])],
  ["migrations", "migrations", ["keyspace", "step", "state", "documents seen", "rewritten"], (rows) =>
    grouped(rows, "keyspace").map((group) => [group[0].keyspace, group[0].step, migrationState(group),
      whole(total(group, "documents_seen")), whole(total(group, "documents_rewritten"))])],
  ["backups", "backups", ["node", "complete", "newest", "in progress", "last failure", "folder"], (rows) =>
    rows.map((row) => [row.node, whole(row.complete), row.newest_micros ? clockTime(row.newest_micros) : "–",
      row.in_progress ? `${bytes(row.done_bytes)} of ${bytes(row.total_bytes)}` : "–", row.last_failure || "–", row.folder])],
];

async function showCatalog([id, table, names, lines]) {
  try {
    const rows = await ask("v1/system/" + table + "?node=all");
    const missing = rows.filter((row) => row.error).map((row) => `${row.node}: ${row.error.includes("unknown system table") ? "its build lacks this table" : "no answer"}.`);
    showRows(id, names, lines(rows.filter((row) => !row.error)), missing.join(" "));
  } catch (error) {
    byId(id).closest("section").querySelector("p").textContent = "Cannot load the table: " + error.message;
  }
}

function showPage() {
  const page = location.hash === "#keyspaces" ? "keyspaces" : "overview";
  for (const link of byId("pages").children) {
    const isShown = link.hash === "#" + page;
    link.setAttribute("aria-current", isShown ? "page" : "false");
    byId("page-" + link.hash.slice(1)).hidden = !isShown;
  }
  if (page === "keyspaces") catalogTables.forEach(showCatalog);
  else open(opened);
}

// ---- why

byId("why").onsubmit = async (event) => {
  event.preventDefault();
  const form = new FormData(event.target);
  const answer = byId("why-answer");
  answer.replaceChildren(element("p", "Reading …", "quiet"));
  try {
    const keyspace = form.get("keyspace") ? "?keyspace=" + encodeURIComponent(form.get("keyspace")) : "";
    const said = await ask("v1/why/" + encodeURIComponent(form.get("key")) + keyspace);
    const list = element("ol");
    said.reasons.forEach((reason) => {
      const line = element("li");
      line.append(element("b", time(reason.micros)), reason.what + ". ", element("span", reason.remedy ? "Remedy: " + reason.remedy : ""));
      list.append(line);
    });
    const parts = [element("p", `${said.outcome}: read at ${said.level} through ${said.coordinator} in ${time(said.took_micros)}`), list];
    if (said.kind) parts.push(element("p", `Keyspace: ${said.kind}, ${said.conflict}, replication factor ${said.replication}`, "quiet"));
    said.writes.forEach((write) => parts.push(element("p", write)));
    said.earlier.forEach((slow) => parts.push(element("p", `${clockTime(slow.ended_micros)} ${slow.kind} took ${time(slow.took_micros)}: ${slow.because}`, "quiet")));
    answer.replaceChildren(...parts);
  } catch (error) {
    answer.replaceChildren(element("p", error.message));
  }
};

// ---- startup

async function refresh() {
  try {
    show(await ask("v1/overview"));
  } catch (error) {
    if (isRefusal(error)) return showLogin(error);
    byId("verdict").className = "verdict bad";
    byId("headline").textContent = "This node is unreachable.";
    byId("about").textContent = (latest ? "The data below is stale. " : "") + error.message;
  }
  // Do not poll while the page is hidden.
  if (document.hidden) await new Promise((visible) => document.addEventListener("visibilitychange", visible, { once: true }));
  setTimeout(refresh, 2000);
}

(async () => {
  try {
    for (const sample of await ask("v1/system/samples?node=all")) if (!sample.error) note(sample.node, sample);
  } catch (error) {
    // The overview reports any other error.
    if (isRefusal(error)) return showLogin(error);
  }
  refresh();
  showPage();
  addEventListener("hashchange", showPage);
  setInterval(() => { if (!document.hidden && byId("login").hidden) showPage(); }, 10000);
})();
