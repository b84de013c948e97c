// Reads the stream and shows it, at most once a frame.

import { Actions } from "./actions.js";
import { AgentsTable } from "./agents.js";
import { Cluster } from "./cluster.js";
import { Console } from "./console.js";
import { $, el, setText, wrappable } from "./dom.js";
import { span } from "./format.js";
import { membersAt } from "./history.js";
import { MembersTable } from "./members.js";
import { Timeline } from "./timeline.js";
import { TrafficView } from "./traffic.js";

const cluster = new Cluster();
const actions = new Actions(cluster);
const table = new MembersTable(cluster, actions);
const traffic = new TrafficView(cluster);
const timeline = new Timeline(cluster, () => showSoon());
const calls = new Console(cluster);
const agents = new AgentsTable(cluster, name => calls.chooseAgent(name), name => actions.ask("forget", { id: name, name }));
let frame = 0;
let isConnected = false;

function showSoon() {
  frame ||= requestAnimationFrame(() => {
    frame = 0;
    show();
  });
}

function show() {
  showProblem();
  if (!cluster.isKnown) return;
  timeline.show();
  const at = timeline.moment;
  table.show(at === null ? cluster.members : membersAt(cluster, at), at ?? cluster.now, at !== null);
  agents.show(at !== null);
  traffic.show();
  calls.show();
  showSummary();
  showNotices();
}

function showProblem() {
  const text = cluster.problem ?? (isConnected ? null : cluster.isKnown ? "The connection to the server is lost. Trying again …" : null);
  setText($("problem"), text ?? "");
  $("problem").hidden = text === null;
}

function showSummary() {
  const { summary } = cluster;
  const failed = [...cluster.members.values()].filter(m => m.state === "failed").length;
  const name = summary.cluster ? `Cluster ${summary.cluster}` : "RpcNet cluster";
  setText($("cluster"), name);
  setText($("environment"), summary.environment ?? "");
  $("environment").hidden = !summary.environment;
  setText($("source"), `as ${cluster.members.get(cluster.observer)?.name ?? cluster.observer} sees it`);
  fillList($("problems"), summary.problems.map(text => `${text}.`));
  setText($("summary"), `${summary.text}.`);
  setText($("roles"), summary.roles ? `${summary.roles}.` : "");
  setText($("singletons"), summary.singletons ? `${summary.singletons}.` : "");
  const alarm = summary.problems.length > 0 ? "(needs action) " : failed ? `(${failed} failed) ` : "";
  document.title = `${alarm}${name}${summary.environment ? `, ${summary.environment}` : ""}`;
}

/**
 * Gives a list an item for each text.
 * @param {HTMLElement} list
 * @param {string[]} texts
 */
function fillList(list, texts) {
  while (list.childElementCount > texts.length) list.lastElementChild.remove();
  while (list.childElementCount < texts.length) list.append(el("li"));
  texts.forEach((text, i) => {
    if (list.children[i].textContent !== text) list.children[i].replaceChildren(...wrappable(text));
  });
}

// Says in words who gets no calls, and why.
function showNotices() {
  const notices = timeline.moment !== null ? [] : [...cluster.members.values()].filter(m => m.ejected).slice(0, 5)
    .map(m => `${m.name} is ejected ${m.ejected}${m.ejectedUntil > cluster.now ? `. Back in ${span(m.ejectedUntil - cluster.now)}` : ""}`);
  fillList($("notices"), notices);
}

const stream = new EventSource("stream");
stream.onopen = () => {
  isConnected = true;
  showSoon();
};
stream.onerror = () => {
  isConnected = false;
  showSoon();
  // The browser gives up when the server refuses: the user may have been signed out.
  if (stream.readyState === EventSource.CLOSED) setTimeout(() => location.reload(), 5000);
};
stream.onmessage = message => {
  const news = cluster.apply(JSON.parse(message.data)).filter(e => ["failed", "partition", "agentmissing"].includes(e.kind));
  if (news.length > 0) $("announcement").textContent = news.map(e => e.text).join(". ");
  showSoon();
};

setInterval(() => {
  if (!cluster.isKnown || document.hidden) return;
  if (timeline.moment === null) table.tick(cluster.now);
  agents.show(timeline.moment !== null);
  timeline.show();
  showNotices();
}, 1000);
