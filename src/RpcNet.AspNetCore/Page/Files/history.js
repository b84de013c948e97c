// Finds how the cluster was at a moment of the last hour. What an event has changed is known, so what was before is known too.

const after = { joined: "alive", left: null, failed: "failed", suspected: "suspect", recovered: "alive" };
const before = { joined: null, left: "alive", failed: "alive", suspected: "alive", recovered: "suspect" };

/** @type {(value: string | undefined) => boolean} */
const isSet = value => value !== undefined && value.toLowerCase() !== "false";

export const isDraining = tags => isSet(tags.draining);

/**
 * @param {import("./cluster.js").Cluster} cluster
 * @param {number} time
 * @returns {boolean} Whether the events cover a time.
 */
export const isRemembered = (cluster, time) => time >= cluster.eventsSince && time <= cluster.now;

// Returns the members by id, with what their events tell.
export function membersAt(cluster, time) {
  if (!isRemembered(cluster, time)) {
    return new Map([...cluster.members.values()].map(({ id, name, tags }) => [id, { id, name, state: "unknown", tags }]));
  }

  const histories = new Map([...cluster.members.keys()].map(id => [id, []]));
  for (const event of cluster.events) {
    if (event.member) {
      if (!histories.has(event.member)) histories.set(event.member, []);
      histories.get(event.member).push(event);
    }
  }

  const members = new Map();
  for (const [id, events] of histories) {
    const member = memberAt(id, cluster.members.get(id), events, time);
    if (member) members.set(id, member);
  }
  return members;
}

function memberAt(id, current, events, time) {
  const past = events.filter(e => e.time <= time);
  const future = events.filter(e => e.time > time);
  let { state, since } = stateAt(current, past, future, time);
  if (state === null) return null;

  const tags = future.find(e => e.tags)?.tags ?? current?.tags ?? past.findLast(e => e.tags)?.tags ?? {};
  const ejections = ejectionsAt(past);
  let stateSince = since;
  if (state === "alive") {
    state = isDraining(tags) ? "draining" : ejections.length > 0 ? "ejected" : "alive";

    // An event has the tags until then.
    const changed = past.findLast(e => e.kind === "tagschanged" && e.time >= (since ?? 0) && isDraining(e.tags ?? {}) !== isDraining(tags));
    stateSince = state === "ejected" ? ejections[0].time : changed?.time ?? (state === "alive" ? since : undefined);
    if (state !== "draining" && "rpcnet.unhealthy" in tags) {
      state = "unhealthy";
      stateSince = undefined;
    }
    if (state === "alive" && isSet(tags.starting)) state = "starting";
  }
  return { id, name: tags.label ?? current?.name ?? id, state, stateSince, tags, isDraining: isDraining(tags), address: current?.address, ejected: ejections[0]?.text };
}

function stateAt(current, past, future, time) {
  const last = past.findLast(e => e.kind in after);
  const next = future.find(e => e.kind in before);
  const isRunning = current && current.state !== "failed" && current.state !== "suspect";
  if (last && !next && isRunning && after[last.kind] !== "alive") {
    // No event tells when the member came back. The start of its process does, if it has restarted.
    if (current.since <= last.time) return { state: "unknown" };
    if (current.since <= time) return { state: "alive", since: current.since };
  }

  if (last) {
    // Who evicts a failed member makes all others forget it.
    const isForgotten = last.kind === "failed" && past.some(e => e.kind === "action" && e.time >= last.time);
    return { state: isForgotten ? null : after[last.kind], since: last.time };
  }

  if (next) return { state: before[next.kind] };
  if (!current) return { state: null };
  if (current.since <= time) return { state: isRunning ? "alive" : current.state, since: current.since };
  return { state: isRunning ? null : "unknown" };
}

// Each member decides for itself whom it sends no calls.
function ejectionsAt(past) {
  const byObserver = new Map();
  for (const event of past) {
    if (event.kind === "ejected") byObserver.set(event.observer, event);
    else if (event.kind === "returned") byObserver.delete(event.observer);
    else if (event.kind === "joined" || event.kind === "left" || event.kind === "failed") byObserver.clear();
  }
  return [...byObserver.values()];
}
