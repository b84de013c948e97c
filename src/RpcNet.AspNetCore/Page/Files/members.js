// The table of members: one row each, patched where something has changed.

import { Sparkline } from "./charts.js";
import { $, arrange, el, icon, setAttribute, setText, showItems } from "./dom.js";
import { byName, count, millis, rate, span } from "./format.js";

const ranks = { failed: 0, suspect: 1, unhealthy: 2, ejected: 2, draining: 3, starting: 3, alive: 4, unknown: 4 };

// What needs attention comes first, unless the user sorts by something else.
const columns = [
  { key: "name", title: "Member", value: m => m.name.toLowerCase() },
  { key: "state", title: "State", value: m => ranks[m.state] },
  { key: "rate", title: "Calls/s", value: (m, calls) => -(calls?.rate ?? 0) },
  { key: "errors", title: "Errors/s", value: (m, calls) => -(calls?.errors ?? 0) },
  { key: "p50", title: "p50", value: (m, calls) => -(calls?.p50 ?? 0) },
  { key: "p99", title: "p99", value: (m, calls) => -(calls?.p99 ?? 0) },
  { key: "load", title: "Load", hint: "Calls in progress", value: m => -(m.inFlight ?? -1) },
  { key: "phi", title: "φ", hint: "How likely it has failed. Up to 1 is normal", value: m => -(m.phi ?? -1) },
  { key: "version", title: "Version", value: m => m.version ?? "" },
  { key: "action" },
];

const zoneOf = member => member.tags.zone ?? "";

// How long rows outside of the window may take in one go, in milliseconds.
const slice = 4;

const titles = { evict: "Forget", resume: "Resume", drain: "Drain" };

class Row {
  cells = Object.fromEntries(columns.map(c => [c.key, el("td", { class: c.key, role: "cell" })]));
  isVisible = true;
  #name = el("button", { type: "button", class: "open", "data-repeats": true, "aria-expanded": "false", tabindex: "-1" });
  #role = el("span", { class: "role" });
  #icon;
  #state = el("span");
  #since = el("span", { class: "since" });
  #calls = el("span");
  #chart = new Sparkline();
  #act = el("button", { type: "button", class: "act", tabindex: "-1" });
  #details;
  #drawn;

  constructor(table, id) {
    this.table = table;
    this.element = el("tr", { role: "row", "data-member": id }, ...Object.values(this.cells));
    this.element.row = this;
    this.cells.name.append(this.#name, this.#role);
    this.cells.state.append(this.#state, this.#since);
    this.cells.rate.append(this.#chart.element, this.#calls);
    this.cells.action.append(this.#act);
    this.#name.addEventListener("click", () => this.toggle());
    this.#act.addEventListener("click", () => table.actions.ask(this.mainAction, this.member));
    this.element.addEventListener("contentvisibilityautostatechange", e => {
      this.isVisible = !e.skipped;
      if (this.isVisible) this.draw();
    });
  }

  get mainAction() {
    return this.member.state === "failed" ? "evict" : this.member.isDraining ? "resume" : "drain";
  }

  get button() {
    return this.#name;
  }

  update(member) {
    this.member = member;
    this.calls = this.table.isPast ? undefined : this.table.cluster.traffic.members[member.id];
  }

  draw() {
    const { member, calls } = this;
    if (member !== this.#drawn) {
      this.#drawn = member;
      setText(this.#name, member.name);
      setText(this.#role, member.tags.role ?? "");
      setAttribute(this.element, "data-state", member.state);
      if (this.#icon?.state !== member.state) {
        const drawn = icon(member.state);
        drawn.state = member.state;
        if (this.#icon) this.#icon.replaceWith(drawn);
        else this.cells.state.prepend(drawn);
        this.#icon = drawn;
      }
      setText(this.#state, member.state);
      setText(this.cells.load, member.state === "failed" || member.problem ? "" : `${member.inFlight ?? ""}`);
      setText(this.cells.phi, member.phi === undefined ? "" : member.phi.toFixed(1));
      setText(this.cells.version, member.version ?? "");
      setText(this.#act, titles[this.mainAction]);
      setAttribute(this.#act, "aria-label", `${titles[this.mainAction]} ${member.name}`);
    }
    this.tick();
    const isServing = !this.table.isPast && member.state !== "failed";
    const isMeasured = isServing && !member.problem && this.table.cluster.traffic.total;
    setText(this.#calls, isMeasured ? rate(calls?.rate ?? 0) : "");
    setText(this.cells.errors, isServing && calls?.errors > 0 ? rate(calls.errors) : "");
    setAttribute(this.cells.errors, "title", calls?.failures ?? null);
    setAttribute(this.cells.errors, "data-alarm", calls?.alarms > 0 ? "" : null);
    setText(this.cells.p50, millis(calls?.p50));
    setText(this.cells.p99, millis(calls?.p99));
    if (this.#details) this.#fillDetails();
    if (this.isVisible) this.#drawChart();
  }

  // Updates what changes with time alone.
  tick() {
    setText(this.#since, this.member.stateSince ? span(this.table.time - this.member.stateSince) : "");
  }

  toggle() {
    const isOpen = this.#details === undefined;
    this.#name.setAttribute("aria-expanded", isOpen);
    if (isOpen) {
      const evict = el("button", { type: "button", class: "evict" });
      evict.addEventListener("click", () => this.table.actions.ask("evict", this.member));
      this.#details = el("td", { class: "details", role: "cell" }, el("dl"), evict);
      this.element.append(this.#details);
      this.#fillDetails();
    } else {
      this.#details.remove();
      this.#details = undefined;
    }
  }

  #drawChart() {
    this.#chart.draw(this.table.isPast || this.member.state === "failed" ? undefined : this.table.cluster.memberCalls.get(this.member.id), this.table.cluster.now);
  }

  #fillDetails() {
    const m = this.member;
    const facts = [
      ["Id", m.id],
      ["Address", m.address],
      ["Zone", m.tags.zone],
      ["Tags", Object.entries(m.tags).filter(([key]) => key !== "label" && key !== "zone").map(([key, value]) => `${key}=${value}`).sort().join("  ")],
      ["Started", !this.table.isPast && m.version && m.state !== "failed" && m.state !== "suspect" && new Date(m.since).toLocaleString("en-GB")],
      ["Version", m.version],
      ["RpcNet", m.rpcNetVersion],
      ["Round trip", millis(m.roundTrip)],
      // A narrow table lacks these columns. They stay without calls, so that the rows below don't move.
      ...["errors", "p50", "p99"].map(key => [columns.find(c => c.key === key).title, !this.table.isPast && (this.cells[key].textContent || "–")]),
      ["Ejected", m.ejected],
      ["Unknown", m.problem],
    ].filter(([, value]) => value);
    const [list, evict] = this.#details.children;
    showItems(list, facts, ([name]) => name, ([name]) => el("div", {}, el("dt", {}, name), el("dd")), (fact, [, value]) => setText(fact.lastChild, value));
    setText(evict, m.state === "failed" ? "Forget …" : "Evict …");
  }
}

export class MembersTable {
  isPast = false;
  time = Date.now();
  #rows = new Map();
  #groups = new Map();
  #sort = { column: columns[1], descending: false };
  #table = $("table");
  #members = new Map();
  #waiting = new Set();

  constructor(cluster, actions) {
    this.cluster = cluster;
    this.actions = actions;
    this.#table.tHead.append(el("tr", { role: "row" }, ...columns.map(column => this.#createHeader(column))));
    $("search").addEventListener("input", () => this.#arrange(true));
    $("zones").addEventListener("change", () => this.#arrange(true));
    this.#table.addEventListener("keydown", e => this.#move(e));
    this.#table.addEventListener("focusin", e => e.target.closest("[data-member]")?.row && this.#activate(e.target.closest("[data-member]").row));
  }

  // Shows members: the current ones, or those of a moment of the past.
  show(members, time, isPast) {
    const isOther = isPast !== this.isPast;
    Object.assign(this, { isPast, time });
    setAttribute(this.#table, "data-past", isPast ? "" : null);
    this.#members = members;
    let isNew = isOther;
    for (const [id, member] of members) {
      let row = this.#rows.get(id);
      if (!row) {
        this.#rows.set(id, row = new Row(this, id));
        isNew = true;
      }
      isNew ||= row.member && (row.member.state !== member.state || zoneOf(row.member) !== zoneOf(member));
      row.update(member);
      if (row.isVisible) row.draw();
      else this.#waiting.add(row);
    }
    for (const [id, row] of this.#rows) {
      if (!members.has(id)) {
        this.#rows.delete(id);
        isNew = true;
      }
    }
    this.#arrange(isNew);
    if (this.#waiting.size > 0) setTimeout(() => this.#drawWaiting());
  }

  // Rows outside of the window are for screen readers and the browser's own search, so they can be a moment late.
  #drawWaiting() {
    const started = performance.now();
    for (const row of this.#waiting) {
      this.#waiting.delete(row);
      row.draw();
      if (performance.now() - started > slice) {
        setTimeout(() => this.#drawWaiting());
        return;
      }
    }
  }

  tick(time) {
    this.time = time;
    for (const row of this.#rows.values()) if (row.isVisible) row.tick();
  }

  #createHeader(column) {
    if (!column.title) return el("th", { class: column.key, role: "columnheader", "aria-label": "Action" });
    const button = el("button", { type: "button", title: column.hint, "data-repeats": true }, column.title);
    column.header = el("th", { class: column.key, scope: "col", role: "columnheader" }, button);
    button.addEventListener("click", () => {
      this.#sort = { column, descending: this.#sort.column === column && !this.#sort.descending };
      this.#arrange(true);
    });
    return column.header;
  }

  // Rows don't move under the pointer just because their numbers have changed.
  #arrange(isNeeded) {
    if (!isNeeded && this.#table.matches(":hover, :focus-within")) return;
    const { column, descending } = this.#sort;
    for (const c of columns) if (c.header) setAttribute(c.header, "aria-sort", c === column ? descending ? "descending" : "ascending" : null);

    const words = $("search").value.toLowerCase().split(/\s+/).filter(w => w);
    const text = m => `${m.name} ${m.id} ${m.state} ${m.address ?? ""} ${m.version ?? ""} ${Object.entries(m.tags).map(t => t.join("=")).join(" ")}`.toLowerCase();
    const rows = [...this.#rows.values()]
      .filter(row => words.length === 0 || words.every(w => text(row.member).includes(w)))
      .map(row => ({ row, value: column.value(row.member, row.calls), name: row.member.name }))
      .sort((a, b) => (a.value < b.value ? -1 : a.value > b.value ? 1 : 0) * (descending ? -1 : 1) || byName(a.name, b.name))
      .map(r => r.row);

    const hasZones = rows.some(r => zoneOf(r.member));
    const byZone = hasZones && $("zones").checked;
    $("zones").parentElement.hidden = !hasZones;
    const groups = Map.groupBy(rows, row => byZone ? zoneOf(row.member) : "");
    const names = [...groups.keys()].sort((a, b) => (a === "") - (b === "") || byName(a, b));
    for (const name of this.#groups.keys()) if (!groups.has(name)) this.#groups.delete(name);
    for (const name of names) this.#fillGroup(name, groups.get(name), byZone);
    arrange(this.#table, [this.#table.tHead, ...names.map(name => this.#groups.get(name).body)]);
    this.#shown = names.flatMap(name => groups.get(name));
    if (!this.#shown.includes(this.#active) && this.#shown.length > 0) this.#activate(this.#shown[0]);
    setText($("nothing"), this.#members.size === 0 ? "There were no members then." : "No member has all of these words.");
    $("nothing").hidden = rows.length > 0;
  }

  #fillGroup(name, rows, byZone) {
    let group = this.#groups.get(name);
    if (!group) {
      const [title, note] = [el("span"), el("span", { class: "note" })];
      const header = el("tr", { class: "zone", role: "row" }, el("th", { scope: "rowgroup", role: "rowheader" }, title, note));
      group = { body: el("tbody", { role: "rowgroup" }, header), header, title, note };
      this.#groups.set(name, group);
    }
    group.header.hidden = !byZone;
    setText(group.title, name || "no zone");
    const failed = rows.filter(r => r.member.state === "failed").length;
    setText(group.note, `${count(rows.length, "member")}${failed ? `, ${failed} failed` : ""}`);
    arrange(group.body, [group.header, ...rows.map(r => r.element)]);
  }

  // The table is one stop of the Tab key. Arrows move within it, and Tab goes on to the row's action.
  #shown = [];
  #active;

  #activate(row) {
    if (row === this.#active) return;
    const set = (r, index) => r?.element.querySelectorAll(".open, .act").forEach(b => b.tabIndex = index);
    set(this.#active, -1);
    set(row, 0);
    this.#active = row;
  }

  #move(event) {
    const at = this.#shown.indexOf(event.target.closest("[data-member]")?.row);
    const to = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: this.#shown.length - 1 }[event.key];
    if (at < 0 || to === undefined) return;
    event.preventDefault();
    const row = this.#shown[Math.max(0, Math.min(to, this.#shown.length - 1))];
    (event.target.matches(".act") ? row.element.querySelector(".act") : row.button).focus();
  }
}
