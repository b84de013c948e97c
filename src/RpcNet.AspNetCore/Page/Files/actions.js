// Changes of members: asks first, says what was done, and offers to undo it.

import { $ } from "./dom.js";
import { count, span } from "./format.js";

const questions = {
  drain: m => ({
    title: `Drain ${m.name}?`,
    text: `It gets no new calls${m.inFlight ? ` and finishes its ${count(m.inFlight, "call")}` : ""}. It stays in the cluster, and you can undo this.`,
    button: "Drain",
  }),
  resume: m => ({ title: `Resume ${m.name}?`, text: "It gets calls again.", button: "Resume" }),
  forget: m => ({ title: `Forget ${m.name}?`, text: "The agent leaves the list. It can still connect again.", button: "Forget" }),
  cancel: m => ({
    title: `Cancel ${m.call.method} at ${m.name}?`,
    text: `The call ${m.call.id} began ${span(m.call.age)} ago. Its handler is told to stop, and its caller gets an error. `
      + "What it has done so far stays done.",
    button: "End the call",
    otherButton: "Keep it",
  }),
  evict: m => m.state === "failed"
    ? { title: `Forget ${m.name}?`, text: "All members forget it. If it's still running, it can join again.", button: "Forget" }
    : {
      title: `Evict ${m.name}?`,
      text: "It finishes its calls, leaves the cluster and ends its process. It comes back only if something starts it again, such as Kubernetes.",
      button: "Evict",
    },
};

// Asks the server for something, with the header that other sites can't send.
export async function post(path, body, signal) {
  return await fetch(path, { method: "POST", headers: { "Content-Type": "application/json", "X-RpcNet-Dashboard": "1" }, body: JSON.stringify(body), signal });
}

// A double click on a button counts once, whatever is under the pointer by then. So does a held Enter key.
const onceOnly = "button:not([data-repeats])";
let beganOnButton = false;
for (const type of ["mousedown", "click", "keydown"]) {
  document.addEventListener(type, e => {
    if (e.detail === 1) beganOnButton = e.target.closest(onceOnly) !== null;
    const isHeld = e.repeat && e.key === "Enter" && e.target.matches(`${onceOnly}, input`);
    if (isHeld || (e.detail > 1 && beganOnButton)) {
      e.preventDefault();
      e.stopPropagation();
    }
  }, { capture: true });
}

export class Actions {
  #dialog = $("confirm");
  #message = $("message");
  #hiding;
  #opener;

  constructor(cluster) {
    this.cluster = cluster;
    const [text, undo, close] = this.#message.children;
    this.parts = { text, undo };
    close.addEventListener("click", () => this.#message.hidden = true);
    undo.addEventListener("click", () => {
      this.#opener.focus({ preventScroll: true });
      this.#apply("resume", this.drained);
    });
    this.#message.addEventListener("pointerenter", () => clearTimeout(this.#hiding));
  }

  // Asks the user, then does it.
  ask(action, member) {
    const question = questions[action](member);
    $("confirm-title").textContent = question.title;
    $("confirm-text").textContent = question.text;
    const button = this.#dialog.querySelector("[value=yes]");
    const warning = ["drain", "evict"].includes(action) && Object.hasOwn(this.cluster.summary.warnings, member.id) ? this.cluster.summary.warnings[member.id] : null;
    $("confirm-warning").textContent = warning ? `${warning}.` : "";
    $("confirm-warning").hidden = !warning;
    button.textContent = warning ? `${question.button} anyway` : question.button;
    this.#dialog.querySelector("[value=no]").textContent = question.otherButton ?? "Cancel";
    this.#dialog.returnValue = "";
    this.#dialog.onclose = () => this.#dialog.returnValue === "yes" && this.#apply(action, member);
    this.#opener = document.activeElement;
    this.#dialog.showModal();
    if (warning) this.#dialog.querySelector("[value=no]").focus();
  }

  async #apply(action, member) {
    let text;
    let isDone = false;
    this.#say("Waiting for the answer …", null);
    try {
      const response = await post("actions", { action, member: member.id, call: member.call?.id });
      isDone = response.ok;
      text = response.headers.get("Content-Type")?.startsWith("application/json") ? (await response.json()).text : await response.text();
    } catch {
      text = "The server didn't answer. The table shows whether it was done";
    }
    this.#say(text, isDone && action === "drain" ? member : null);
  }

  #say(text, drained) {
    this.drained = drained;
    this.parts.text.textContent = /[.!?…]$/.test(text) ? text : `${text}.`;
    this.parts.undo.hidden = drained === null;
    this.#message.hidden = false;
    clearTimeout(this.#hiding);
    this.#hiding = setTimeout(() => this.#message.hidden = true, 20_000);
  }
}
