// What the page knows of the cluster: the sum of the stream's messages.

const kept = 5 * 60 * 1000;
const hour = 60 * 60 * 1000;

// A member reports the calls every second or two. In a large cluster, it takes 10 ms for each member (see ClusterObserver).
const maxSilence = 5000;
const silencePerMember = 10;

const noTraffic = { total: null, members: {}, methods: {}, targets: {} };

// The calls of the last five minutes, for charts.
class Series {
  points = [];

  add(time, calls) {
    this.points.push({ time, rate: calls?.rate ?? 0, errors: calls?.errors ?? 0, alarms: calls?.alarms ?? 0,
      isOpen: Boolean(calls?.open) });
    while (this.points[0].time < time - kept) this.points.shift();
  }

  get isQuiet() {
    return this.points.every(p => p.rate === 0 && !p.isOpen);
  }
}

export class Cluster {
  members = new Map();
  /** @type {Map<string, import("./agents.js").Agent>} */
  agents = new Map();
  /** @type {import("./agents.js").Agent[]} The agents that are missing or have stopped. */
  awayAgents = [];
  /** @type {string | null} Why agents may be missing. */
  agentProblem = null;
  events = [];
  observer = "";
  hasQuorum = true;
  problem = null;
  summary = { text: "", problems: [], capacity: [], canary: [], warnings: {} };
  total = new Series();
  traffic = noTraffic;
  memberCalls = new Map();
  methodCalls = new Map();
  targetCalls = new Map();
  /** Nobody remembers the events before this time. */
  eventsSince = 0;
  /** The time of the last message. */
  updatedAt = 0;
  #ahead = 0;

  // The time at the member that answers. The browser's clock may differ.
  get clock() {
    return Date.now() + this.#ahead;
  }

  /** @returns {boolean} Whether the data is old. It doesn't matter which process or connection has stopped the messages. */
  get isStale() {
    return this.problem !== null || this.clock - this.updatedAt > maxSilence + silencePerMember * this.members.size;
  }

  /** @returns {number} The latest time that is known. It stops while the data is stale. */
  get now() {
    return this.isStale ? this.updatedAt : this.clock;
  }

  get isKnown() {
    return this.observer !== "";
  }

  // Adds a message, and returns the new events.
  apply(update, receivedAt) {
    // A tab that joins the stream may get changes before its first complete message.
    if (!this.isKnown && !update.isComplete && !update.problem) return [];
    this.problem = update.problem ?? null;
    if (!update.observer) return [];

    this.#ahead = update.time + update.age - receivedAt;
    this.updatedAt = update.time;
    this.eventsSince = update.eventsSince;
    if (update.isComplete) {
      this.members.clear();
      this.agents.clear();
      this.events = [];
      if (update.observer !== this.observer) this.traffic = noTraffic;
    }
    this.observer = update.observer;
    this.hasQuorum = update.hasQuorum;
    this.summary = update.summary;
    for (const member of update.members) this.members.set(member.id, member);
    for (const id of update.removed ?? []) this.members.delete(id);
    if (update.agents) {
      for (const agent of update.agents.changed) this.agents.set(agent.id, agent);
      for (const id of update.agents.removed) this.agents.delete(id);
      this.awayAgents = update.agents.away ?? this.awayAgents;
      this.agentProblem = update.agents.problem ?? null;
    }
    if (update.events.length > 0) {
      // Members tell their events a moment later than they happen.
      this.events = [...this.events, ...update.events].sort((a, b) => a.time - b.time);
    }
    const old = this.events.findIndex(e => e.time >= update.time - hour);
    if (old > 0) this.events.splice(0, old);
    if (update.traffic) this.#count(update.time, update.traffic);
    return update.isComplete ? [] : update.events;
  }

  #count(time, traffic) {
    this.traffic = traffic;
    this.total.add(time, traffic.total);
    this.#addTo(this.memberCalls, time, traffic.members);
    this.#addTo(this.methodCalls, time, traffic.methods);
    this.#addTo(this.targetCalls, time, traffic.targets);
  }

  #addTo(all, time, calls) {
    for (const name of Object.keys(calls)) {
      if (!all.has(name)) all.set(name, new Series());
    }
    for (const [name, series] of all) {
      series.add(time, calls[name]);
      if (series.isQuiet) all.delete(name);
    }
  }
}
