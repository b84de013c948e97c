// The calls that members make, by target, and those that they serve, by method.

import { CallsChart, Sparkline } from "./charts.js";
import { $, arrange, el, setAttribute, setText, wrappable } from "./dom.js";
import { millis, rate } from "./format.js";

const kept = 50;

export class TrafficView {
  #chart = new CallsChart($("chart"));
  #rows = new Map();
  #targets = new Map();
  #capacity = "";
  #services = new Map();
  #body = $("methods").tBodies[0];

  constructor(cluster) {
    this.cluster = cluster;
  }

  show() {
    const { total, methods } = this.cluster.traffic;
    this.#showTargets();
    this.#showCanary();
    this.#showCapacity();
    this.#chart.draw(this.cluster.total, this.cluster.now);
    setText($("latency"), total?.p50 ? `p50 ${millis(total.p50)}, p99 ${millis(total.p99)}` : "");

    // A method stays in the list for some minutes after its last call.
    const names = [...this.cluster.methodCalls.keys()].sort().slice(0, kept);
    for (const [name, row] of this.#rows) {
      if (!names.includes(name)) {
        row.element.remove();
        this.#rows.delete(name);
      }
    }
    for (const name of names) {
      this.#fill(this.#rows.get(name) ?? this.#create(this.#rows, name, name.split("/")[1]), this.cluster.methodCalls.get(name), methods[name]);
    }
    const services = Map.groupBy(names, name => name.split("/")[0]);
    for (const [service, header] of this.#services) {
      if (!services.has(service)) {
        header.remove();
        this.#services.delete(service);
      }
    }
    arrange(this.#body, [...services].flatMap(([service, methods]) => [this.#getHeader(service), ...methods.map(name => this.#rows.get(name).element)]));
    $("methods").hidden = names.length === 0;
    $("quiet").hidden = names.length > 0;
  }

  /** Shows the targets whose calls fail first, so that the limit never hides one. */
  #showTargets() {
    const { targetCalls, traffic, summary } = this.cluster;
    const fails = name => targetCalls.get(name).points.some(p => p.alarms > 0);
    const names = [...targetCalls.keys()].sort().sort((a, b) => fails(b) - fails(a)).slice(0, kept);
    for (const [name, row] of this.#targets) {
      if (!names.includes(name)) {
        row.element.remove();
        this.#targets.delete(name);
      }
    }
    for (const name of names) this.#fill(this.#targets.get(name) ?? this.#create(this.#targets, name, name), targetCalls.get(name), traffic.targets[name]);
    arrange($("targets").tBodies[0], names.map(name => this.#targets.get(name).element));
    $("targets").hidden = names.length === 0;
    setText($("unmeasured"), summary.unmeasured ? `${summary.unmeasured}.` : "Measuring …");
  }

  /** @returns {void} */
  #showCanary() {
    const sides = this.cluster.summary.canary.slice(0, kept);
    $("canary").parentElement.hidden = sides.length === 0;
    $("canary").tBodies[0].replaceChildren(...sides.map(s => {
      const share = `${rate(s.sharePercent ?? 0)} %${s.wanted ? `, wanted ${s.wanted}` : ""}`;
      return el("tr", {},
        el("th", { scope: "row" }, ...wrappable(s.name), el("small", {}, share)),
        el("td", {}, s.calls),
        el("td", { title: s.failures ?? "" }, s.calls > 0 ? `${rate(s.errorPercent)} %` : ""),
        el("td", {}, millis(s.p50Ms)),
        el("td", {}, millis(s.p99Ms)));
    }));
  }

  #showCapacity() {
    const methods = this.cluster.summary.capacity.slice(0, kept);
    const key = JSON.stringify(methods);
    if (key === this.#capacity) return;
    this.#capacity = key;
    $("capacity").parentElement.hidden = methods.length === 0;
    $("capacity").tBodies[0].replaceChildren(...methods.map(m => {
      const isOverloaded = m.overloadedAt.length > 0;
      return el("tr", {},
        el("th", { scope: "row", title: m.method }, ...wrappable(m.method), isOverloaded ? el("strong", {}, " overloaded") : ""),
        el("td", {}, m.inFlight),
        el("td", {}, m.slots ?? ""),
        el("td", {}, m.waiting),
        el("td", { "data-alarm": isOverloaded }, rate(m.refusedPerSecond)));
    }));
  }

  #getHeader(service) {
    if (!this.#services.has(service)) {
      this.#services.set(service, el("tr", { class: "service" }, el("th", { scope: "rowgroup", colspan: 5 }, service)));
    }
    return this.#services.get(service);
  }

  #create(rows, name, text) {
    const cells = Array.from({ length: 4 }, () => el("td"));
    const [calls, chart] = [el("span"), new Sparkline()];
    cells[0].append(chart.element, calls);
    const open = el("small");
    const element = el("tr", {}, el("th", { scope: "row", title: name }, ...wrappable(text), open), ...cells);
    const row = { element, cells, calls, chart, open };
    rows.set(name, row);
    return row;
  }

  #fill({ cells, calls, chart, open }, series, now) {
    setText(open, now?.open ?? "");
    chart.draw(series, this.cluster.now);
    setText(calls, rate(now?.rate ?? 0));
    setText(cells[1], now?.errors > 0 ? rate(now.errors) : "");
    setAttribute(cells[1], "title", now?.failures ?? null);
    setAttribute(cells[1], "data-alarm", now?.alarms > 0 ? "" : null);
    setText(cells[2], millis(now?.p50));
    setText(cells[3], millis(now?.p99));
  }
}
