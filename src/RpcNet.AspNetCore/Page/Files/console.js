// Calls methods of a member, with a form made from what the member says about them.

import { post } from "./actions.js";
import { $, el, setText, showItems } from "./dom.js";
import { byName, millis } from "./format.js";
import { formatJson, splitObject } from "./json.js";

const shown = 1000;

// The server escapes all other texts. Descriptions and messages arrive exact, because the form sends their names and values back.
// Emoji and some scripts need a variation selector or a joiner after a character.
const invisible = /((?![\p{C}\p{Z}\p{DI}])\P{ASCII}\p{VS}?\p{Join_C}?|[#*0-9]\p{VS})|[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{DI}]/gu;
const escapeUnit = unit => `\\u${unit.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`;
const printable = (text = "") => text.replace(invisible, (found, visible) => visible ?? found.split("").map(escapeUnit).join(""));
const toJson = (json, isIndented) => formatJson(json, isIndented).split("\n").map(line => printable(line)).join("\n");

// The first of several possible types, since most are "something or null".
function resolve(schema, definitions) {
  const found = schema.$ref ? definitions[schema.$ref.split("/").pop()] : schema.anyOf ? resolve(schema.anyOf[0], definitions) : schema;
  return found ?? {};
}

/**
 * Creates a field for one argument. The field of an optional one starts empty, and then the argument is left out.
 * @param {any} schema
 * @param {string} example JSON that the argument accepts.
 * @param {string | null | undefined} byDefault The JSON of the default value; null if it isn't known, undefined if the argument is required.
 * @returns {[HTMLElement, () => string | undefined]} The element, and a function that reads its JSON.
 */
function createField(schema, example, byDefault) {
  const type = Array.isArray(schema.type) ? schema.type[0] : schema.type;
  const isOptional = byDefault !== undefined;
  const placeholder = isOptional ? printable(byDefault ? `default: ${byDefault}` : "default") : undefined;
  if (type === "boolean" && !isOptional) {
    const box = el("input", { type: "checkbox" });
    box.checked = example === "true";
    return [box, () => String(box.checked)];
  }
  if (type === "boolean" || (schema.enum && !schema.enum.some(e => typeof e !== "string"))) {
    const choices = type === "boolean" ? ["true", "false"] : schema.enum;
    const list = el("select", {}, ...isOptional ? [el("option", { value: "" }, placeholder)] : [], ...choices.map(e => el("option", { value: e }, printable(e))));
    return [list, () => list.value === "" ? undefined : type === "boolean" ? list.value : JSON.stringify(list.value)];
  }
  if (type === "string") {
    const text = el("input", { autocomplete: "off", spellcheck: "false", placeholder });
    text.value = isOptional ? "" : JSON.parse(example) ?? "";
    return [text, () => isOptional && text.value === "" ? undefined : JSON.stringify(text.value)];
  }
  const isNumber = type === "integer" || type === "number";
  const json = isNumber ? el("input", { inputmode: "decimal", placeholder }) : el("textarea", { rows: 3, spellcheck: "false", placeholder });
  json.value = isOptional ? "" : toJson(example, true);
  return [json, () => {
    const typed = json.value.trim();
    if (typed === "") return isOptional ? undefined : "null";
    // As a text, "1,5" is refused as a number and not as JSON.
    return isNumber && typed !== "null" && !typed.startsWith('"') ? JSON.stringify(typed) : json.value;
  }];
}

export class Console {
  #member = $("callee");
  #method = $("method");
  #described = null;
  #read = () => ({});
  #readInput = null;
  #running = null;
  #isVisible = false;
  #agent = null;
  #offered = [];
  /** What the form was made from. */
  #shape = "";
  /** Whether the user has chosen the method or has typed arguments. */
  #isEdited = false;

  constructor(cluster) {
    this.cluster = cluster;
    // Most visits need no question to a member.
    this.#member.addEventListener("change", () => this.#describe());
    this.#method.addEventListener("change", () => this.#createForm());
    $("as-json").addEventListener("change", () => this.#createForm());
    for (const part of [this.#method, $("call")]) part.addEventListener("input", () => this.#isEdited = true);
    $("stop").addEventListener("click", () => this.#running?.abort());
    $("call").addEventListener("submit", e => {
      e.preventDefault();
      if (!this.#running) this.#call();
    });
    new IntersectionObserver(entries => {
      this.#isVisible = entries.at(-1).isIntersecting;
      if (this.#isVisible) this.#describe();
    }).observe($("console"));
  }

  /**
   * Offers one agent besides the members, and selects it. A list of all agents would be too long.
   * @param {string} name
   */
  chooseAgent(name) {
    this.#agent = { id: `agents:name=${name}`, name: `${name} (agent)`, tags: {} };
    this.show();
    this.#member.value = this.#agent.id;
    this.#member.focus();
    this.#describe();
  }

  // Offers the members that can answer. The chosen one stays even if it has gone, because only the user changes the target.
  show() {
    const members = [...this.cluster.members.values()].filter(m => m.state !== "failed" && m.address);
    const chosen = this.#offered.find(m => m.id === this.#member.value);
    if (this.#agent) members.push(this.#agent);
    if (chosen && !members.some(m => m.id === chosen.id)) members.push({ ...chosen, isGone: Boolean(chosen.address) });
    const describe = m => m.isGone ? `${m.name} (${this.cluster.members.get(m.id)?.state ?? "gone"})` : m.name;
    const key = members.map(m => `${m.id} ${describe(m)}`).join("\n");
    if (key === this.offered) return;
    this.offered = key;
    this.#offered = members.sort((a, b) => byName(a.name, b.name));
    showItems(this.#member, members, m => m.id, m => el("option", { value: m.id }), (option, m) => setText(option, describe(m)));
    this.#member.value = (chosen ?? members.find(m => m.tags.role === "worker") ?? members[0])?.id;
    if (this.#isVisible) this.#describe();
  }

  async #describe() {
    const member = this.#member.value;
    if (!member || member === this.#described?.member) return;
    this.#described = { member, definitions: {}, methods: [] };
    const { description, examples, problem } = await fetch(`services?member=${encodeURIComponent(member)}`)
      .then(r => r.json()).catch(() => ({ problem: "The server didn't answer." }));
    if (member !== this.#member.value) return;
    $("hint").hidden = !problem;
    for (const id of ["method", "as-json"]) $(id).parentElement.hidden = problem !== undefined;
    if (problem) {
      $("hint").textContent = problem;
      $("call").hidden = true;
      this.#described = null;
      return;
    }
    const methods = description.methods.filter(m => !m.name.startsWith("rpcnet."));
    this.#described = { member, methods, examples, definitions: description.$defs ?? {} };
    const chosen = this.#method.value;
    const lacksChosen = this.#isEdited && chosen && !methods.some(m => m.name === chosen);
    const offered = lacksChosen ? [...methods, { name: chosen, note: " (not served)" }] : methods;
    const services = Map.groupBy(offered, m => m.name.split("/")[0]);
    this.#method.replaceChildren(...[...services].map(([service, its]) =>
      el("optgroup", { label: printable(service) }, ...its.map(m => el("option", { value: m.name }, printable(m.name.split("/")[1]), m.note ?? "")))));
    // Not one that changes something, if there is another.
    this.#method.value = (offered.find(m => m.name === chosen) ?? methods.find(m => m.idempotent) ?? methods[0])?.name;
    this.#createForm();
  }

  #createForm() {
    const method = this.#described?.methods.find(m => m.name === this.#method.value);
    $("call").hidden = !method;
    if (!method) return;
    const { examples, definitions } = this.#described;
    const example = examples[method.name];
    const properties = method.request?.properties;
    const shape = JSON.stringify([method.name, method.request, example, $("as-json").checked]);
    if (shape === this.#shape) return;
    this.#shape = shape;
    const fields = [];
    if (!method.request) {
      this.#read = () => ({});
    } else if (properties && !$("as-json").checked) {
      const [values, defaults] = [splitObject(example.request), new Map(Object.entries(example.defaults ?? {}))];
      const readers = Object.entries(properties).map(([name, schema]) => {
        const [field, read] = createField(resolve(schema, definitions), values.get(name) ?? "null", defaults.get(name));
        fields.push(el("label", {}, el("span", {}, printable(name)), field));
        return [name, read];
      });
      this.#read = () => ({ fields: Object.fromEntries(readers.map(([name, read]) => [name, read()])) });
    } else {
      const json = el("textarea", { rows: 6, spellcheck: "false" });
      json.value = toJson(example.request, true);
      fields.push(el("label", { class: "wide" }, el("span", {}, "Arguments"), json));
      this.#read = () => ({ argumentsText: json.value });
    }
    this.#readInput = null;
    if (example.input) {
      const lines = el("textarea", { rows: 4, spellcheck: "false" });
      lines.value = toJson(example.input, false);
      fields.push(el("label", { class: "wide" }, el("span", {}, "Stream to the server, a line for each message"), lines));
      this.#readInput = () => lines.value;
    }
    $("arguments").replaceChildren(...fields);
  }

  async #call() {
    const answer = $("answer");
    const call = { member: this.#member.value, method: this.#method.value, ...this.#read(), inputText: this.#readInput?.() };
    const running = this.#running = new AbortController();
    const summary = el("p", {}, "Calling …");
    const messages = el("pre");
    answer.replaceChildren(summary, messages);
    $("stop").hidden = false;
    $("send").ariaDisabled = "true";
    try {
      const response = await post("calls", call, running.signal);
      if (!response.ok) throw new Error(await response.text());
      await this.#readLines(response.body, line => this.#showLine(line, summary, messages));
    } catch (e) {
      summary.textContent = running.signal.aborted ? "Stopped." : e.message;
    }
    this.#running = null;
    if (document.activeElement === $("stop")) $("send").focus();
    $("stop").hidden = true;
    $("send").ariaDisabled = null;
  }

  async #readLines(body, onLine) {
    let rest = "";
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = (rest + part.value).split("\n");
      rest = lines.pop();
      for (const line of lines) onLine(line);
    }
  }

  #showLine(json, summary, messages) {
    const message = splitObject(json).get("message");
    if (message !== undefined) {
      const kind = this.#described?.methods.find(m => m.name === this.#method.value)?.kind;
      messages.append(`${toJson(message, kind !== "ServerStreaming" && kind !== "Bidirectional")}\n`);
      if (messages.childNodes.length > shown) messages.firstChild.remove();
      return;
    }
    const line = JSON.parse(json);
    summary.after(...(line.warnings ?? []).map(warning => el("p", {}, `${warning}.`)));
    summary.className = line.status ? "alarm" : "";
    summary.textContent = line.status ? `${line.status}: ${line.text} (${millis(line.duration)})` : `Answered in ${millis(line.duration)}`;
  }
}
