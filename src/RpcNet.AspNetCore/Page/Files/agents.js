// The table of agents. There can be thousands, so it has rows only for the first that match the search.

import { $, arrange, el, setAttribute, setText } from "./dom.js";
import { byName, count, span } from "./format.js";

/**
 * One process of an agent. An absent one has no member, address or time.
 * @typedef {object} Agent
 * @property {string} id
 * @property {string} name
 * @property {"connected" | "absent"} state
 * @property {string} [member]
 * @property {string} [address]
 * @property {string} [since]
 * @property {Record<string, string>} tags
 */

const maxRows = 100;

export class AgentsTable {
  #search = /** @type {HTMLInputElement} */ ($("agents-search"));
  /** @type {Map<string, HTMLElement>} */
  #rows = new Map();

  /**
   * @param {import("./cluster.js").Cluster} cluster
   * @param {(name: string) => void} onCall Called when the user wants to call an agent.
   */
  constructor(cluster, onCall) {
    this.cluster = cluster;
    this.onCall = onCall;
    this.#search.addEventListener("input", () => this.show(false));
  }

  /** @param {boolean} isPast Whether the page shows an earlier time, whose agents nobody knows. */
  show(isPast) {
    const { agents, agentProblem } = this.cluster;
    setAttribute($("agents"), "hidden", isPast || (agents.size === 0 && !agentProblem) ? "" : null);
    setAttribute($("agents-problem"), "hidden", agentProblem ? null : "");
    setText($("agents-problem"), agentProblem ? `Agents may be missing: ${agentProblem}` : "");

    const found = this.#find();
    const total = `${found.length < agents.size ? `${found.length} of ` : ""}${count(agents.size, "agent")}`;
    setText($("agents-count"), found.length > maxRows ? `${total}. These are the first ${maxRows}.` : total);

    const rows = new Map(found.slice(0, maxRows).map(agent => [agent.id, this.#fillRow(agent)]));
    for (const [id, row] of this.#rows) {
      if (!rows.has(id)) row.remove();
    }
    this.#rows = rows;
    arrange($("agents-rows"), rows.values());
  }

  // Returns the agents that have all words of the search, with absent ones first.
  #find() {
    const words = this.#search.value.toLowerCase().split(/\s+/).filter(word => word !== "");
    return [...this.cluster.agents.values()]
      .filter(agent => words.every(word => this.#describe(agent).some(text => text.toLowerCase().includes(word))))
      .sort((a, b) => byName(a.state, b.state) || byName(a.name, b.name));
  }

  /**
   * Returns the texts of an agent's cells.
   * @param {Agent} agent
   * @param {string} age The time in its state.
   * @returns {string[]}
   */
  #describe(agent, age = "") {
    const member = this.cluster.members.get(agent.member)?.name ?? agent.member ?? "";
    const tags = Object.entries(agent.tags).map(([key, value]) => `${key}=${value}`).sort().join(" ");
    return [agent.name, `${agent.state} ${age}`, member, agent.address ?? "", tags];
  }

  /** @param {Agent} agent */
  #fillRow(agent) {
    const row = this.#rows.get(agent.id) ?? this.#createRow(agent.name);
    const age = agent.since ? span(this.cluster.now - Date.parse(agent.since)) : "";
    this.#describe(agent, age).forEach((text, i) => {
      setText(row.children[i], text);
      setAttribute(row.children[i], "title", text);
    });
    return row;
  }

  /**
   * @param {string} name
   * @returns {HTMLElement}
   */
  #createRow(name) {
    const call = el("button", { type: "button", "aria-label": `Call ${name}` }, "Call");
    call.addEventListener("click", () => this.onCall(name));
    return el("tr", {}, el("th", { scope: "row" }), el("td"), el("td"), el("td"), el("td"), el("td", {}, call));
  }
}
