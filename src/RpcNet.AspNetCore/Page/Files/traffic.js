// The calls that members make, by target, and those that they serve, by method.

import { CallsChart, Sparkline } from "./charts.js";
import { $, el, setAttribute, setText, showItems, wrappable } from "./dom.js";
import { millis, rate } from "./format.js";

const kept = 50;

/**
 * Creates a row with a name, a note below the name, and four numbers.
 * @param {string} name
 * @param {string} title
 * @param {string} note The name of the note's element.
 * @returns {HTMLElement}
 */
const createRow = (name, title = name, note = "small") =>
  el("tr", {}, el("th", { scope: "row", title }, ...wrappable(name), el(note)), el("td"), el("td"), el("td"), el("td"));

/**
 * @param {HTMLElement} row
 * @param {string} note
 * @param {(string | number)[]} numbers
 * @returns {void}
 */
function fillRow(row, note, numbers) {
  setText(row.firstChild.lastChild, note);
  numbers.forEach((number, i) => setText(row.children[i + 1], `${number}`));
}

export class TrafficView {
  #chart = new CallsChart($("chart"));

  constructor(cluster) {
    this.cluster = cluster;
  }

  show() {
    const { total } = this.cluster.traffic;
    this.#showTargets();
    this.#showCanary();
    this.#showCapacity();
    this.#showMethods();
    this.#chart.draw(this.cluster.total, this.cluster.now);
    setText($("latency"), total?.p50 ? `p50 ${millis(total.p50)}, p99 ${millis(total.p99)}` : "");
  }

  /** A method stays in the list for some minutes after its last call. */
  #showMethods() {
    const { methodCalls, traffic } = this.cluster;
    const names = [...methodCalls.keys()].sort().slice(0, kept);
    const rows = [...Map.groupBy(names, name => name.split("/")[0])]
      .flatMap(([service, methods]) => [{ service }, ...methods.map(name => ({ name }))]);
    showItems($("methods").tBodies[0], rows, row => row.name ?? row.service,
      ({ name, service }) => name ? this.#create(name, name.split("/")[1]) : el("tr", { class: "service" }, el("th", { scope: "rowgroup", colspan: 5 }, service)),
      (row, { name }) => name && this.#fill(row, methodCalls.get(name), traffic.methods[name]));
    $("methods").hidden = names.length === 0;
    $("quiet").hidden = names.length > 0 || !traffic.total;
  }

  /** Shows the targets whose calls fail first, so that the limit never hides one. */
  #showTargets() {
    const { targetCalls, traffic, summary } = this.cluster;
    const fails = name => targetCalls.get(name).points.some(p => p.alarms > 0);
    const names = [...targetCalls.keys()].sort().sort((a, b) => fails(b) - fails(a)).slice(0, kept);
    showItems($("targets").tBodies[0], names, name => name,
      name => this.#create(name, name), (row, name) => this.#fill(row, targetCalls.get(name), traffic.targets[name]));
    $("targets").hidden = names.length === 0;
    setText($("unmeasured"), summary.unmeasured ? `${summary.unmeasured}.` : "Measuring …");
  }

  /** @returns {void} */
  #showCanary() {
    const sides = this.cluster.summary.canary.slice(0, kept);
    $("canary").parentElement.hidden = sides.length === 0;
    showItems($("canary").tBodies[0], sides, s => s.name, s => createRow(s.name), (row, s) => {
      const share = `${rate(s.sharePercent ?? 0)} %${s.wanted ? `, wanted ${s.wanted}` : ""}`;
      fillRow(row, share, [s.calls, s.calls > 0 ? `${rate(s.errorPercent)} %` : "", millis(s.p50Ms), millis(s.p99Ms)]);
      setAttribute(row.children[2], "title", s.failures ?? null);
    });
  }

  #showCapacity() {
    const methods = this.cluster.summary.capacity.slice(0, kept);
    $("capacity").parentElement.hidden = methods.length === 0;
    showItems($("capacity").tBodies[0], methods, m => m.method, m => createRow(m.method, m.method, "strong"), (row, m) => {
      const isOverloaded = m.overloadedAt.length > 0;
      fillRow(row, isOverloaded ? " overloaded" : "", [m.inFlight, m.slots ?? "", m.waiting, rate(m.refusedPerSecond)]);
      setAttribute(row.lastChild, "data-alarm", isOverloaded ? "" : null);
    });
  }

  #create(name, text) {
    const row = createRow(text, name);
    row.chart = new Sparkline();
    row.children[1].append(row.chart.element, el("span"));
    return row;
  }

  #fill(row, series, now) {
    const [name, calls, errors, p50, p99] = row.children;
    setText(name.lastChild, now?.open ?? "");
    row.chart.draw(series, this.cluster.now);
    setText(calls.lastChild, this.cluster.traffic.total ? rate(now?.rate ?? 0) : "");
    setText(errors, now?.errors > 0 ? rate(now.errors) : "");
    setAttribute(errors, "title", now?.failures ?? null);
    setAttribute(errors, "data-alarm", now?.alarms > 0 ? "" : null);
    setText(p50, millis(now?.p50));
    setText(p99, millis(now?.p99));
  }
}
