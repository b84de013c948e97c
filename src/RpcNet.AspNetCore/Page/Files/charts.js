// Small charts of calls per second, as SVG.

import { el, setAttribute, setText, svg } from "./dom.js";
import { rate, span } from "./format.js";

// A line through the points of the last `window` milliseconds.
function line(points, { width, height, window, now, top }) {
  const from = now - window;
  let data = "";
  for (const point of points) {
    if (point.time >= from) {
      const x = (point.time - from) / window * width;
      const y = height - 1 - point.rate / top * (height - 2);
      data += `${data ? "L" : "M"}${x.toFixed(1)} ${y.toFixed(1)}`;
    }
  }
  return data;
}

// The area under the rate of errors of a kind: "errors", or the "alarms" among them.
function errorArea(points, kind, { width, height, window, now, top }) {
  const from = now - window;
  const shown = points.filter(p => p.time >= from);
  if (!shown.some(p => p[kind] > 0)) return "";
  const getX = p => ((p.time - from) / window * width).toFixed(1);
  const getY = p => p[kind] > 0 ? Math.min(height - 2, height - p[kind] / top * (height - 2)).toFixed(1) : height;
  return `M${getX(shown[0])} ${height}${shown.map(p => `L${getX(p)} ${getY(p)}`).join("")}V${height}Z`;
}

const highest = points => points.reduce((top, p) => Math.max(top, p.rate), 0);

// A line of the last minute in a row of a table.
export class Sparkline {
  #calls = svg("path", { class: "calls" });
  #errors = svg("path", { class: "errors" });
  #alarms = svg("path", { class: "alarms" });
  element = svg("svg", { class: "sparkline", viewBox: "0 0 64 16", "aria-hidden": "true" }, this.#calls, this.#errors, this.#alarms);

  draw(series, now) {
    const points = series?.points ?? [];
    const frame = { width: 64, height: 16, window: 60_000, now, top: highest(points) || 1 };
    setAttribute(this.#calls, "d", line(points, frame));
    setAttribute(this.#errors, "d", errorArea(points, "errors", frame));
    setAttribute(this.#alarms, "d", errorArea(points, "alarms", frame));
  }
}

// The calls of the whole cluster in the last five minutes.
export class CallsChart {
  #area = svg("path", { class: "area" });
  #calls = svg("path", { class: "calls" });
  #errors = svg("path", { class: "errors" });
  #alarms = svg("path", { class: "alarms" });
  #top = el("span", { class: "top" });
  #caption = el("figcaption");

  constructor(figure) {
    const drawing = svg("svg", { viewBox: "0 0 400 72", preserveAspectRatio: "none", "aria-hidden": "true" }, this.#area, this.#calls, this.#errors, this.#alarms);
    figure.append(drawing, this.#top, this.#caption);
  }

  draw(series, now) {
    const { points } = series;
    const highestRate = highest(points);
    const window = Math.min(300_000, Math.max(60_000, now - (points[0]?.time ?? now)));
    const frame = { width: 400, height: 72, window, now, top: highestRate || 1 };
    const calls = line(points, frame);
    setAttribute(this.#calls, "d", calls);
    setAttribute(this.#area, "d", calls ? `${calls}V72H${calls.slice(1).split(" ")[0]}Z` : "");
    setAttribute(this.#errors, "d", errorArea(points, "errors", frame));
    setAttribute(this.#alarms, "d", errorArea(points, "alarms", frame));
    const last = points.at(-1);
    setText(this.#top, highestRate > 0 ? `${rate(highestRate)}/s` : "");
    setText(this.#caption, last
      ? `${rate(last.rate)} calls/s now${last.errors > 0 ? `, ${rate(last.errors)} fail (shaded)` : ""}. Last ${span(window)}`
      : "Measuring …");
  }
}
