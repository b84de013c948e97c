// The calls that members are handling, and the last failures.

import { $, el, setAttribute, setText, showItems, wrappable } from "./dom.js";
import { millis, span } from "./format.js";

/**
 * @typedef {object} Call
 * @property {string} id
 * @property {string} member
 * @property {string} method
 * @property {number} age The milliseconds since it arrived, or since it failed.
 * @property {"waiting" | "running" | "cancelled"} [state]
 * @property {string} [status]
 * @property {number} [duration]
 * @property {string} [user]
 * @property {string} [caller]
 * @property {string} [traceId]
 */

/**
 * @typedef {object} Calls
 * @property {Call[]} running
 * @property {Call[]} failed
 * @property {string} runningText
 * @property {string} failedText
 */

export class CallLists {
  /**
   * @param {import("./cluster.js").Cluster} cluster
   * @param {(call: Call, memberName: string) => void} onCancel Called when the user wants to cancel a call.
   */
  constructor(cluster, onCancel) {
    this.cluster = cluster;
    this.onCancel = onCancel;
  }

  /** @returns {void} */
  show() {
    const { calls, total } = /** @type {{ calls?: Calls, total: object | null }} */ (this.cluster.traffic);
    const { unlisted } = /** @type {{ unlisted?: string }} */ (this.cluster.summary);
    const unknown = total ? "Unknown: the member that answers has an older version of RpcNet" : "Asking the members …";
    setText($("unlisted"), calls && unlisted ? `${unlisted}.` : "");
    this.#showList("running", calls?.running ?? [], calls?.runningText ?? unknown);
    this.#showList("failed", calls?.failed ?? [], calls?.failedText ?? unknown);
  }

  /**
   * @param {string} name
   * @param {Call[]} calls
   * @param {string} text
   * @returns {void}
   */
  #showList(name, calls, text) {
    const list = /** @type {HTMLElement} */ ($(`${name}-calls`));
    setText($(`${name}-count`), text);

    // Calls come and go every second. A list keeps its height, so that nothing below it jumps.
    if (calls.length > 0) setAttribute(list, "data-used", "");
    showItems(list, calls, call => `${call.member} ${call.id}`, call => this.#createRow(call), (row, call) => this.#fillRow(row, call));
  }

  /**
   * @param {Call} call
   * @returns {HTMLElement}
   */
  #createRow(call) {
    const row = el("li", {},
      el("span", { class: "age" }),
      el("span", { class: "what" }, el("strong", {}, ...wrappable(call.method)), ` at ${this.#getName(call.member)}`, el("span")),
      el("span", { class: "who" }, el("span"), el("code", { title: "Trace id" })));
    if (call.state) row.append(el("button", { type: "button", "aria-label": `Cancel the call ${call.id}` }, "Cancel"));
    return row;
  }

  /**
   * A waiting call's user and trace can become known later.
   * @param {HTMLElement} row
   * @param {Call} call
   * @returns {void}
   */
  #fillRow(row, call) {
    const [age, what, who] = row.children;
    const button = row.querySelector("button");
    if (button) button.onclick = () => this.onCancel(call, this.#getName(call.member));
    setText(age, call.state ? span(call.age) : `${span(call.age)} ago`);
    setText(what.lastElementChild, describeOutcome(call));
    setText(who.children[0], [call.user, call.caller && `from ${this.#getName(call.caller)}`].filter(Boolean).join(" "));
    setText(who.children[1], call.traceId ?? "");
  }

  /**
   * @param {string} id
   * @returns {string}
   */
  #getName(id) {
    return this.cluster.members.get(id)?.name ?? id;
  }
}

/**
 * @param {Call} call
 * @returns {string}
 */
function describeOutcome({ state, status, duration }) {
  if (state === "waiting") return ", waiting";
  if (state === "cancelled") return ", cancelled but still running";
  if (state) return "";
  return duration === undefined ? `: refused with ${status}` : `: ${status} after ${millis(duration)}`;
}
