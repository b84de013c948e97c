// How the page writes times and numbers: as the tool rpcnet does.

const clocks = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });

export const clock = time => clocks.format(time);

// A duration in its largest unit, such as "14 min".
export function span(ms) {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} days`;
}

export function rate(value) {
  if (value === 0 || value >= 10) return Math.round(value).toLocaleString("en-US");
  return value >= 0.1 ? value.toFixed(1) : value >= 0.01 ? value.toFixed(2) : Math.max(value, 0.001).toFixed(3);
}

export function millis(value) {
  if (value === undefined || value === null) return "";
  if (value >= 10000) return span(value);
  if (value >= 999.5) return `${(value / 1000).toFixed(1)} s`;
  return `${value < 1 ? value.toFixed(2) : value < 10 ? value.toFixed(1) : Math.round(value)} ms`;
}

export const count = (number, noun) => `${number} ${noun}${number === 1 ? "" : "s"}`;

// Sorts worker-10 behind worker-9.
export const byName = new Intl.Collator("en", { numeric: true }).compare;
