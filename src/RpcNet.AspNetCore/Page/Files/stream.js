// A worker that reads the server's stream for all tabs. A browser has only six HTTP/1.1 connections to a server, so a stream for
// each tab would leave none for the user's actions.

/** A connection can break without a sign. After this many milliseconds without a message, the worker tries another. */
const patience = 15_000;

/** @type {{ postMessage(message: object): void }[]} */
const tabs = [];
/** @type {EventSource | undefined} */
let current;
/** @type {EventSource | undefined} */
let newest;
/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;

/**
 * Opens a new stream, whose first message is complete. The current stream stays until then, so that the server goes on watching.
 * @returns {void}
 */
function connect() {
  if (newest !== current) newest?.close();
  const stream = new EventSource("stream");
  newest = stream;
  stream.onmessage = message => {
    if (stream !== current) current?.close();
    current = stream;
    tell({ json: message.data, receivedAt: Date.now() });
    expectMessage();
  };
  stream.onerror = () => tell({ isRefused: stream.readyState === EventSource.CLOSED });
  expectMessage();
}

/** @returns {void} */
function expectMessage() {
  clearTimeout(timer);
  timer = setTimeout(connect, patience);
}

/**
 * @param {object} message
 * @returns {void}
 */
function tell(message) {
  for (const tab of tabs) tab.postMessage(message);
}

/**
 * @param {{ postMessage(message: object): void }} tab
 * @returns {void}
 */
function add(tab) {
  tabs.push(tab);
  connect();
}

// In a browser without shared workers, each tab has its own worker.
if ("postMessage" in globalThis) add(self);
else self.addEventListener("connect", event => add(/** @type {MessageEvent} */ (event).ports[0]));
