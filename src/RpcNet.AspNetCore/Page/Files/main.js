// Reads the stream and shows it, at most once a frame.

import { Actions } from "./actions.js";
import { AgentsTable } from "./agents.js";
import { CallLists } from "./calls.js";
import { Cluster } from "./cluster.js";
import { Console } from "./console.js";
import { $, el, setText, showItems, wrappable } from "./dom.js";
import { clock, count, span } from "./format.js";
import { isRemembered, membersAt } from "./history.js";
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
const lists = new CallLists(cluster, (call, name) => actions.ask("cancel", { id: call.member, name, call }));
let frame = 0;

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
  const members = at === null ? cluster.members : membersAt(cluster, at);
  table.show(members, at ?? cluster.now, at !== null);
  agents.show(at !== null);
  traffic.show();
  lists.show();
  calls.show();
  showSummary();
  setText($("then"), at === null ? "" : describePast([...members.values()], at));
  showNotices();
}

function showProblem() {
  const isStale = cluster.isKnown && cluster.isStale;
  const reason = cluster.problem ?? "The cluster or the dashboard's server doesn't answer.";
  document.body.classList.toggle("stale", isStale);
  setText($("problem"), isStale ? `No news since ${clock(cluster.updatedAt)}, so this page is out of date. ${reason}` : reason);
  $("problem").hidden = !isStale && cluster.problem === null;
}

/**
 * @param {{ state: string }[]} members
 * @param {number} time
 * @returns {string}
 */
function describePast(members, time) {
  if (!isRemembered(cluster, time)) return `The cluster's state at ${clock(time)} is unknown.`;
  const states = [...Map.groupBy(members.filter(m => m.state !== "alive"), m => m.state)].map(([state, its]) => `${its.length} ${state}`);
  return `At ${clock(time)}: ${[count(members.length, "member"), ...states].join(", ")}.`;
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
  setText($("oldest"), summary.oldest ? `${summary.oldest}.` : "");
  setText($("roles"), summary.roles ? `${summary.roles}.` : "");
  setText($("singletons"), summary.singletons ? `${summary.singletons}.` : "");
  const alarm = cluster.isStale ? "(out of date) " : summary.problems.length > 0 ? "(needs action) " : failed ? `(${failed} failed) ` : "";
  document.title = `${alarm}${name}${summary.environment ? `, ${summary.environment}` : ""}`;
}

/**
 * Gives a list an item for each text.
 * @param {HTMLElement} list
 * @param {string[]} texts
 */
function fillList(list, texts) {
  showItems(list, texts, text => text, text => el("li", {}, ...wrappable(text)));
}

// Says in words who gets no calls, and why.
function showNotices() {
  const notices = timeline.moment !== null ? [] : [...cluster.members.values()].filter(m => m.ejected).slice(0, 5)
    .map(m => `${m.name} is ejected ${m.ejected}${m.ejectedUntil > cluster.now ? `. Back in ${span(m.ejectedUntil - cluster.now)}` : ""}`);
  fillList($("notices"), notices);
}

// The page's Content-Security-Policy accepts a script's address only from a policy.
const script = window.trustedTypes?.createPolicy("stream", { createScriptURL: () => "stream.js" }).createScriptURL("") ?? "stream.js";
const stream = window.SharedWorker ? new SharedWorker(script).port : new Worker(script);
stream.onmessage = ({ data: { json, receivedAt, isRefused } }) => {
  if (json) {
    const news = cluster.apply(JSON.parse(json), receivedAt).filter(e => ["failed", "partition", "agentmissing"].includes(e.kind));
    if (news.length > 0) $("announcement").textContent = news.map(e => e.text).join(". ");
  } else {
    cluster.problem = "The connection to the server is lost. Trying again …";
  }
  // The browser gives up when the server refuses: the user may have been signed out.
  if (isRefused) setTimeout(() => location.reload(), 5000);
  showSoon();
};

setInterval(() => {
  if (!cluster.isKnown) return;
  // A hidden tab gets no frames, but its title shows.
  if (document.hidden) showSummary();
  else if (cluster.isStale) showSoon();
  else {
    if (timeline.moment === null) table.tick(cluster.now);
    agents.show(timeline.moment !== null);
    timeline.show();
    showNotices();
  }
}, 1000);
