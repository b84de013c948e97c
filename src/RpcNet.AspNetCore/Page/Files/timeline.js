// The last hour: a slider over the events, and the events as a list.

import { $, el, setText, showItems, svg, wrappable } from "./dom.js";
import { clock, span } from "./format.js";

const minute = 60 * 1000;
const hour = 60 * minute;
const slots = 240;

// In a young cluster, an hour would be empty. The scale has as many parts as given.
const windows = [{ length: 5 * minute, parts: 5 }, { length: 15 * minute, parts: 3 }, { length: hour, parts: 4 }];
const listed = 200;

// Marks above the line are troubles, marks below it are ordinary.
const troubles = new Set(["failed", "suspected", "ejected", "partition", "quorum", "overloaded", "agentmissing", "agentrefused"]);

/**
 * Finds the events that still need action: the failure of a member that hasn't come back, and the loss of the quorum.
 * @param {import("./cluster.js").Cluster} cluster
 * @returns {Set<object>}
 */
function findAlarms({ events, members, hasQuorum }) {
  const last = new Map();
  for (const event of events) {
    if (event.kind === "failed" && members.get(event.member)?.state === "failed") last.set(event.member, event);
    else if (event.kind === "quorum" && !hasQuorum) last.set(null, event);
  }
  return new Set(last.values());
}

export class Timeline {
  #slider = $("moment");
  #list = $("events");
  #drawn = {};
  #alarms = new Set();
  #window = 0;
  #moment = null;

  // The slider's value counts from this time, not from the time of the input.
  #shownAt = 0;

  constructor(cluster, onChange) {
    this.cluster = cluster;
    this.onChange = onChange;
    this.#slider.addEventListener("input", () => {
      const seconds = Number(this.#slider.value);
      this.#go(seconds === 0 ? null : this.#shownAt + seconds * 1000);
    });
    $("live").addEventListener("click", () => {
      this.#go(null);
      this.#slider.focus();
    });
    $("earlier").addEventListener("click", () => this.#step(-1));
    $("later").addEventListener("click", () => this.#step(1));
    this.#list.addEventListener("click", e => {
      const time = e.target.closest("button")?.dataset.time;
      if (time) this.#go(Number(time));
    });
  }

  // The moment that the user looks at; null for now.
  get moment() {
    return this.#moment;
  }

  show() {
    const { events, clock: now, isStale, updatedAt } = this.cluster;
    const at = this.#moment;
    const oldest = Math.min(events[0]?.time ?? now, ...[...this.cluster.members.values()].map(m => m.since));
    this.#setWindow(windows.find(w => oldest > now - w.length) ?? windows.at(-1));
    this.#shownAt = now;
    this.#slider.value = at === null ? 0 : Math.round((at - now) / 1000);
    const shown = at ?? (isStale ? updatedAt : null);
    const text = shown === null ? "Now" : `${clock(shown)}, ${span(now - shown)} ago`;
    setText($("when"), text);
    this.#slider.setAttribute("aria-valuetext", text);
    $("live").hidden = at === null;
    $("earlier").disabled = !events.some(e => e.time < (at ?? now));
    $("later").disabled = at === null;
    document.body.classList.toggle("past", at !== null);

    const alarms = findAlarms(this.cluster);
    if (alarms.size !== this.#alarms.size) this.#drawn.events = null;
    this.#alarms = alarms;

    const slot = Math.floor(now / (this.#window / slots));
    if (this.#drawn.events !== events || this.#drawn.slot !== slot || this.#drawn.length !== events.length) this.#drawMarks(events, now);
    if (this.#drawn.events !== events) this.#drawList(events);
    if (this.#drawn.events !== events || this.#drawn.moment !== at) this.#markLater(at, this.#drawn.moment !== at);
    this.#drawn = { events, slot, length: events.length, moment: at };
  }

  #go(moment) {
    this.#moment = moment;

    // The next key may come before the page is drawn, and moves the slider from where it is.
    this.show();
    this.onChange();
  }

  #step(direction) {
    const times = this.cluster.events.map(e => e.time);
    const at = this.#moment ?? this.cluster.clock;
    const next = direction < 0 ? times.findLast(t => t < at) : times.find(t => t > at);
    this.#go(next ?? null);
  }

  #setWindow({ length, parts }) {
    if (this.#window === length) return;
    this.#window = length;
    this.#slider.min = -length / 1000;
    const times = Array.from({ length: parts }, (_, i) => `${Math.round(length * (parts - i) / parts / minute)} min ago`);
    $("scale").replaceChildren(...times.map(time => el("span", {}, time)), el("span", {}, "now"));
  }

  #drawMarks(events, now) {
    const marks = Array.from({ length: slots }, () => ({ alarms: 0, troubles: 0, others: 0 }));
    for (const event of events) {
      const mark = marks[Math.min(slots - 1, Math.floor((event.time - now + this.#window) / this.#window * slots))];
      if (mark) mark[this.#alarms.has(event) ? "alarms" : troubles.has(event.kind) ? "troubles" : "others"]++;
    }
    const height = number => Math.min(18, 6 + 3 * Math.log2(number));
    const draw = (kind, toPath) => svg("path", { class: kind, d: marks.map((m, i) => m[kind] > 0 ? toPath(i + 0.5, height(m[kind])) : "").join("") });
    const up = (x, h) => `M${x} 20V${20 - h}`;
    $("marks").replaceChildren(draw("troubles", up), draw("alarms", up), draw("others", (x, h) => `M${x} 20V${20 + h}`));
  }

  #drawList(events) {
    const shown = events.slice(-listed).reverse();
    const create = e => el("li", {},
      el("button", { type: "button", "data-time": e.time, title: "Show the cluster as it was then" }, clock(e.time)), el("span", {}, ...wrappable(` ${e.text}`)));
    showItems(this.#list, shown, e => `${e.time} ${e.text}`, create, (item, e) => item.classList.toggle("alarm", this.#alarms.has(e)));
    $("no-events").hidden = shown.length > 0;
  }

  // Dims what hadn't happened yet, and scrolls to what had if the user has moved.
  #markLater(at, hasMoved) {
    const items = [...this.#list.children];
    for (const item of items) item.classList.toggle("later", at !== null && Number(item.firstElementChild?.dataset.time) > at);
    const last = items.find(i => !i.classList.contains("later"));
    if (last && hasMoved) this.#list.scrollTop = at === null ? 0 : last.offsetTop - this.#list.offsetTop - this.#list.clientHeight / 3;
  }
}
