// The table of agents. There can be thousands, so it has rows only for the first that match the search.

import { $, el, setAttribute, setText, showItems } from "./dom.js";
import { byName, count, span } from "./format.js";

/**
 * One process of an agent, or an agent that is away. An absent process has no member, address or time.
 * @typedef {object} Agent
 * @property {string} [id] Only a process has one.
 * @property {string} name
 * @property {"connected" | "absent" | "missing" | "stopped"} state
 * @property {string} [member]
 * @property {string} [address]
 * @property {string} [since]
 * @property {string} [lastSeen]
 * @property {string} [certificateExpires]
 * @property {string} [renewBy]
 * @property {Record<string, string>} [tags]
 */

const maxRows = 100;
const order = ["missing", "absent", "connected", "stopped"];

export class AgentsTable {
  #search = /** @type {HTMLInputElement} */ ($("agents-search"));
  #body = /** @type {HTMLElement} */ ($("agents-rows"));

  /**
   * @param {import("./cluster.js").Cluster} cluster
   * @param {(name: string) => void} onCall Called when the user wants to call an agent.
   * @param {(name: string) => void} onForget Called when the user wants to take an agent off the list.
   */
  constructor(cluster, onCall, onForget) {
    this.cluster = cluster;
    this.onCall = onCall;
    this.onForget = onForget;
    this.#search.addEventListener("input", () => this.show(false));
  }

  /** @param {boolean} isPast Whether the page shows an earlier time, whose agents nobody knows. */
  show(isPast) {
    const { awayAgents, agentProblem } = this.cluster;
    const awayNames = new Set(awayAgents.map(agent => agent.name));
    const agents = [...this.cluster.agents.values()].filter(agent => !awayNames.has(agent.name)).concat(awayAgents);
    setAttribute($("agents"), "hidden", isPast || (agents.length === 0 && !agentProblem) ? "" : null);
    setAttribute($("agents-problem"), "hidden", agentProblem ? null : "");
    setText($("agents-problem"), agentProblem ? `Agents may be missing: ${agentProblem}` : "");

    const found = this.#find(agents);
    const total = `${found.length < agents.length ? `${found.length} of ` : ""}${count(agents.length, "agent")}`;
    setText($("agents-count"), found.length > maxRows ? `${total}. These are the first ${maxRows}.` : total);

    showItems(this.#body, found.slice(0, maxRows), agent => agent.id ?? agent.name,
      agent => this.#createRow(agent), (row, agent) => this.#fillRow(row, agent));
  }

  /**
   * Returns the agents that have all words of the search, with those first that need attention.
   * @param {Agent[]} agents
   * @returns {Agent[]}
   */
  #find(agents) {
    const words = this.#search.value.toLowerCase().split(/\s+/).filter(word => word !== "");
    return agents
      .filter(agent => words.every(word => this.#describe(agent).some(text => text.toLowerCase().includes(word))))
      .sort((a, b) => order.indexOf(a.state) - order.indexOf(b.state) || byName(a.name, b.name));
  }

  /**
   * Returns the texts of an agent's cells.
   * @param {Agent} agent
   * @param {string} age The time in its state.
   * @returns {string[]}
   */
  #describe(agent, age = "") {
    const member = this.cluster.members.get(agent.member)?.name ?? agent.member ?? "";
    const tags = Object.entries(agent.tags ?? {}).map(([key, value]) => `${key}=${value}`).sort().join(" ");
    return [agent.name, `${agent.state} ${age}`, member, agent.address ?? "", this.#describeCertificate(agent), tags];
  }

  /**
   * @param {Agent} agent
   * @returns {string}
   */
  #describeCertificate({ certificateExpires }) {
    if (!certificateExpires) return "";
    const left = Date.parse(certificateExpires) - this.cluster.now;
    return left > 0 ? `${span(left)} left` : "expired";
  }

  /**
   * @param {HTMLElement} row
   * @param {Agent} agent
   */
  #fillRow(row, agent) {
    const since = agent.since ?? agent.lastSeen;
    const age = since ? span(this.cluster.now - Date.parse(since)) : "";
    const [, state, , , certificate] = row.children;
    /** @type {Map<Element, string | undefined>} */
    const titles = new Map([
      [state, agent.lastSeen && `Last seen ${new Date(agent.lastSeen).toLocaleString()}`],
      [certificate, agent.certificateExpires && `Valid until ${new Date(agent.certificateExpires).toLocaleString()}`],
    ]);
    this.#describe(agent, age).forEach((text, i) => {
      setText(row.children[i], text);
      setAttribute(row.children[i], "title", titles.get(row.children[i]) ?? text);
    });
    const isOverdue = Date.parse(agent.renewBy ?? agent.certificateExpires ?? "") <= this.cluster.now;
    setAttribute(state, "data-alarm", agent.state === "missing" ? "" : null);
    setAttribute(certificate, "data-alarm", isOverdue ? "" : null);
  }

  /**
   * @param {Agent} agent
   * @returns {HTMLElement}
   */
  #createRow({ id, name }) {
    const verb = id ? "Call" : "Forget";
    const button = el("button", { type: "button", "aria-label": `${verb} ${name}` }, verb);
    button.addEventListener("click", () => (id ? this.onCall : this.onForget)(name));
    return el("tr", {}, el("th", { scope: "row" }), el("td"), el("td"), el("td"), el("td"), el("td"), el("td", {}, button));
  }
}
