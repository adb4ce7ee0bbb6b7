// The page of `stormglass demo`: draws GET /api/state twice a second, and sends button actions to POST /api/ACTION.
// User input is inserted only as text.
"use strict";

const find = (id) => document.getElementById(id);
const SVG = "http://www.w3.org/2000/svg";
const PLACES = 60;

function make(name, attributes, ...inside) {
  return fill(document.createElement(name), attributes, inside);
}

function draw(name, attributes, ...inside) {
  return fill(document.createElementNS(SVG, name), attributes, inside);
}

function fill(element, attributes, inside) {
  for (const [name, value] of Object.entries(attributes || {})) element.setAttribute(name, value);
  element.append(...inside);
  return element;
}

// Writes only changes, to preserve the user's selection and focus.
function say(element, text, kind) {
  if (element.textContent !== text) element.textContent = text;
  if (kind !== undefined && element.getAttribute("class") !== kind) element.setAttribute("class", kind);
}

async function ask(action, fields) {
  const headers = { "Content-Type": "application/json" };
  const response = await fetch("/api/" + action, { method: "POST", headers, body: JSON.stringify(fields || {}) });
  const body = await response.json();
  if (!response.ok) throw new Error(body.error);
  return body;
}

// Performs a button's action and shows the result.
async function act(button, action, fields) {
  if (button) button.disabled = true;
  say(find("told"), action === "add" || action === "restart" ? "working …" : "", "");
  try {
    const { done } = await ask(action, fields);
    say(find("told"), done || "", "");
  } catch (error) {
    say(find("told"), error.message, "lost");
  }
  if (button) button.disabled = false;
  await look();
}

// ---- links

const keyOf = (between) => between.join(" – ");
const chosen = () => find("link").value.split(" – ");

function options(select, names) {
  if (select.options.length === names.length) return;
  const before = select.value;
  select.replaceChildren(...names.map((name) => make("option", { value: name }, name)));
  if (names.includes(before)) select.value = before;
}

let drawn = "";

function drawMap({ nodes, links }) {
  options(find("link"), links.map((link) => keyOf(link.between)));
  const wanted = JSON.stringify([nodes.map((node) => [node.node, node.condition]), links]);
  if (wanted === drawn) return;
  drawn = wanted;
  const places = new Map(nodes.map(({ node }, index) => {
    const angle = (2 * Math.PI * index) / nodes.length - Math.PI / 2;
    return [node, [180 + 135 * Math.cos(angle), (nodes.length === 3 ? 132 : 113) + 84 * Math.sin(angle)]];
  }));
  const focused = document.activeElement?.dataset?.link;
  find("map").replaceChildren(
    ...links.map((link) => drawLink(link, places)),
    ...nodes.map(({ node, condition }) => {
      const [x, y] = places.get(node);
      return draw("g", { class: condition },
        draw("circle", { cx: x, cy: y, r: 26 }),
        draw("text", { class: "name", x, y: condition === "up" ? y + 5 : y + 1 }, node),
        draw("text", { class: "condition", x, y: y + 14 }, condition === "up" ? "" : condition));
    }));
  if (focused) find("map").querySelector(`[data-link="${CSS.escape(focused)}"]`)?.focus();
}

function drawLink({ between, is_cut, delay_ms }, places) {
  const [[x1, y1], [x2, y2]] = between.map((node) => places.get(node));
  const is = is_cut ? "cut" : delay_ms ? `+${delay_ms} ms` : "";
  const what = is_cut ? "mend" : "cut";
  // Links through the middle would otherwise have overlapping labels.
  const [x, y] = [x1 + (x2 - x1) * 0.42, y1 + (y2 - y1) * 0.42];
  const name = `${what === "cut" ? "Cut" : "Heal"} the link ${keyOf(between)}`;
  const attributes = { class: "link " + (is_cut ? "cut" : delay_ms ? "slow" : "whole"), role: "button", tabindex: 0, "aria-label": name, "data-link": keyOf(between) };
  const link = draw("g", attributes,
    draw("title", {}, name),
    draw("line", { class: "target", x1, y1, x2, y2 }),
    draw("line", { class: "seen", x1, y1, x2, y2 }),
    draw("text", { x, y: y + 4 }, is));
  const toggle = () => { find("link").value = keyOf(between); act(null, what, { between }); };
  link.addEventListener("click", toggle);
  link.addEventListener("keydown", (event) => {
    if (event.key === "Enter" || event.key === " ") { event.preventDefault(); toggle(); }
  });
  return link;
}

// ---- nodes

const cards = new Map();

function newCard(node) {
  const button = (text, action) => {
    const made = make("button", { type: "button" }, text);
    made.addEventListener("click", () => act(made, action, { node }));
    return made;
  };
  const strip = (name) => {
    const places = Array.from({ length: PLACES }, (_, index) => draw("rect", { x: index + 0.1, width: 0.8, class: "none" }));
    const drawing = draw("svg", { viewBox: `0 0 ${PLACES} 14`, preserveAspectRatio: "none", role: "img" }, ...places);
    return { name, places, drawing, row: make("div", { class: "strip" }, name, drawing) };
  };
  const card = {
    condition: make("span", { class: "condition" }),
    isolate: button("Cut off", "isolate"), reconnect: button("Reconnect", "reconnect"), pause: button("Pause", "pause"), resume: button("Resume", "resume"),
    kill: button("Kill", "kill"), restart: button("Restart", "restart"),
    dashboard: make("a", { target: "_blank", rel: "noreferrer" }, "dashboard"),
    address: make("span", {}),
    reads: strip("reads"), writes: strip("writes"),
  };
  const { condition, isolate, reconnect, pause, resume, kill, restart, dashboard, address, reads, writes } = card;
  const head = make("div", { class: "head" }, make("b", {}, node), condition, isolate, reconnect, pause, resume, kill, restart);
  const where = make("div", { class: "where" }, address, dashboard);
  find("nodes").append(make("div", { class: "node", role: "group", "aria-label": node }, head, reads.row, writes.row, where));
  cards.set(node, card);
  return card;
}

function drawStrip({ name, places, drawing }, letters) {
  const padded = letters.padStart(PLACES, ".");
  places.forEach((place, index) => {
    const kind = { o: "ok", x: "lost" }[padded[index]] || "none";
    if (place.getAttribute("class") === kind && place.hasAttribute("height")) return;
    place.setAttribute("class", kind);
    place.setAttribute("y", kind === "ok" ? 5 : 0);
    place.setAttribute("height", kind === "ok" ? 9 : 14);
  });
  const lost = [...padded].filter((letter) => letter === "x").length / 2;
  const label = lost ? `${name}: not all were answered, in ${lost} of the last 30 seconds` : `${name}: all were answered`;
  if (drawing.getAttribute("aria-label") !== label) drawing.setAttribute("aria-label", label);
}

function drawNode({ node, condition, address, http, reads, writes }, links) {
  const card = cards.get(node) || newCard(node);
  const isAlone = links.filter((link) => link.between.includes(node)).every((link) => link.is_cut);
  const is = condition === "up" && isAlone ? "cut off" : condition;
  say(card.condition, is, "condition " + { up: "ok", paused: "warn", "cut off": "warn", killed: "lost" }[is]);
  card.isolate.hidden = isAlone;
  card.reconnect.hidden = !isAlone;
  card.pause.hidden = condition !== "up";
  card.resume.hidden = condition !== "paused";
  card.kill.hidden = condition === "killed";
  card.restart.hidden = condition !== "killed";
  card.dashboard.href = http;
  say(card.dashboard, `dashboard ${new URL(http).host}`);
  say(card.address, `stormglass … --node ${address}`);
  drawStrip(card.reads, reads);
  drawStrip(card.writes, writes);
}

// ---- answers

function resultOf({ outcome, is_write, value, is_stale }) {
  if (outcome === "refused") return ["refused", "warn"];
  if (outcome === "unknown") return ["unknown whether written", "warn"];
  if (outcome === "unreachable") return ["node unreachable", "lost"];
  if (is_write) return ["acknowledged", "ok"];
  if (is_stale) return [value === null ? "no value: stale" : `${value}: stale`, "lost"];
  return [value === null ? "no value" : value, "ok"];
}

function replicasOf({ replicas, needed, outcome }) {
  const names = Object.entries(replicas);
  if (!names.length) return "";
  const answered = names.filter(([, has]) => has).map(([name]) => name);
  const silent = names.filter(([, has]) => !has).map(([name]) => name);
  const waited = outcome === "done" ? "not awaited" : "no answer";
  return `${needed} of ${names.length} replicas needed; answered: ${answered.join(", ") || "none"}` +
    (silent.length ? `; ${waited}: ${silent.join(", ")}` : "");
}

function entry(title, answer, why) {
  const [result, kind] = answer ? resultOf(answer) : ["", ""];
  const lines = [make("div", { class: "title" }, make("span", {}, title), make("span", { class: "result " + kind }, result))];
  if (why) lines.push(make("p", { class: "why" }, why));
  if (answer) lines.push(make("p", { class: "replicas" }, replicasOf(answer)));
  return make("li", {}, ...lines);
}

let told = "";

function drawSteps(steps) {
  const wanted = JSON.stringify(steps);
  if (wanted === told) return;
  told = wanted;
  find("steps").replaceChildren(...steps.map((step, index) =>
    entry(`${index + 1}. ${step.title}`, step.answer, step.explanation)));
}

async function request(button, action) {
  const [node, level, key, value] = ["through", "level", "key", "value"].map((id) => find(id).value);
  const fields = action === "write" ? { node, level, key, value } : { node, level, key };
  const title = `${action === "write" ? "Write" : "Read"} ${key} at ${level.toUpperCase()} through ${node}`;
  button.disabled = true;
  try {
    const answer = await ask(action, fields);
    const newer = answer.is_stale ? `“${answer.latest}” had been acknowledged before.` : answer.reason;
    find("answers").prepend(entry(title, answer, newer));
  } catch (error) {
    find("answers").prepend(entry(title, null, error.message));
  }
  while (find("answers").children.length > 6) find("answers").lastChild.remove();
  button.disabled = false;
}

// ---- polling

async function look() {
  try {
    const state = await (await fetch("/api/state")).json();
    if (state.error) throw new Error(state.error);
    drawMap(state);
    options(find("through"), state.nodes.map((node) => node.node));
    state.nodes.forEach((node) => drawNode(node, state.links));
    drawSteps(state.steps);
    say(find("scenario"), state.faults ? `Save as a scenario (${state.faults} faults)` : "Save as a scenario");
    if (find("told").dataset.away) { delete find("told").dataset.away; say(find("told"), "", ""); }
  } catch (error) {
    find("told").dataset.away = "yes";
    say(find("told"), "The demo is unreachable: it has exited, or this machine is busy.", "lost");
  }
}

async function watch() {
  await look();
  setTimeout(watch, 500);
}

for (const button of document.querySelectorAll("[data-action]")) {
  button.addEventListener("click", () => act(button, button.dataset.action));
}
find("cut").addEventListener("click", (event) => act(event.target, "cut", { between: chosen() }));
find("mend").addEventListener("click", (event) => act(event.target, "mend", { between: chosen() }));
find("slow").addEventListener("click", (event) => act(event.target, "slow", { between: chosen(), delay_ms: Number(find("delay").value) }));
find("show").addEventListener("click", (event) => act(event.target, "show_me"));
find("request").addEventListener("submit", (event) => { event.preventDefault(); request(find("write"), "write"); });
find("read").addEventListener("click", (event) => { if (find("request").reportValidity()) request(event.target, "read"); });
watch();
