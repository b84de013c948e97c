const form = /** @type {HTMLFormElement} */ (document.querySelector("form"));
const products = /** @type {HTMLSelectElement} */ (form.querySelector("select"));
const output = /** @type {HTMLOutputElement} */ (form.querySelector("output"));
const giftSection = /** @type {HTMLElement} */ (document.querySelector("section"));
const giftList = /** @type {HTMLUListElement} */ (giftSection.querySelector("ul"));
const refreshMilliseconds = 1000;

// The id stays the same until the shop has answered or the form changes, so a repeated request adds no second job.
let requestId = "";
let shownGifts = "";

/**
 * Calls a method of a contract, or another endpoint that takes JSON.
 * @param {string} method
 * @param {object} args The arguments by name.
 * @param {string} verb
 * @returns {Promise<Response>}
 */
async function call(method, args, verb = "POST") {
  const response = await fetch(method, { method: verb, headers: { "Content-Type": "application/json" }, body: JSON.stringify(args) });
  if (!response.ok) {
    throw toError(await response.json());
  }

  return response;
}

/**
 * Yields the messages of a method that streams.
 * @param {string} method
 * @param {object} args
 * @returns {AsyncGenerator<any>}
 */
async function* stream(method, args) {
  const body = /** @type {ReadableStream<BufferSource>} */ ((await call(method, args)).body);
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = "", chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const events = (rest + chunk.value).split("\n\n");
    rest = events.pop() ?? "";
    for (const event of events.filter(text => !text.startsWith(":"))) {
      const data = JSON.parse(event.slice(event.indexOf("data:") + 5));
      if (event.startsWith("event: error")) {
        throw toError(data);
      }

      yield data;
    }
  }
}

/**
 * @param {{ title: string, detail?: string, errors?: Record<string, string[]> }} problem
 * @returns {Error}
 */
function toError(problem) {
  return new Error(Object.values(problem.errors ?? {}).flat().join(" ") || problem.detail || problem.title);
}

/** @returns {Promise<void>} */
async function showProducts() {
  const options = [];
  for await (const { name, stock } of stream("shop.v1.Inventory/List", {})) {
    options.push(new Option(`${name} (${stock} in stock)`, name, false, name === products.value));
  }

  products.replaceChildren(...options);
}

/** @returns {Promise<void>} */
async function placeOrder() {
  const fields = new FormData(form);
  if (fields.has("gift")) {
    requestId ||= crypto.randomUUID();
  }

  const id = requestId;
  await call("sign-in", { name: fields.get("customer") });
  const order = { product: fields.get("product"), quantity: Number(fields.get("quantity")) };
  if (fields.has("gift")) {
    localStorage.setItem("hasGifts", "true");
    await call(`gifts/${id}`, order, "PUT");
    requestId = "";
    output.value = "We have your request. You can close this page.";
    return;
  }

  const placed = await (await call("shop.v1.Orders/Place", { order })).json();
  output.value = `Ordered ${placed.quantity} x ${placed.product}.`;
  await showProducts();
}

/** @returns {Promise<void>} */
async function showGifts() {
  const response = await fetch("gifts");
  if (response.status === 401) {
    giftSection.hidden = true;
  }

  if (!response.ok) {
    return;
  }

  const text = await response.text();
  const gifts = JSON.parse(text);
  giftSection.hidden = gifts.length === 0;
  if (text !== shownGifts) {
    shownGifts = text;
    giftList.replaceChildren(...gifts.map(toListItem));
    await showProducts();
  }
}

/**
 * @param {{ order: { product: string, quantity: number }, state: string, error?: string }} gift
 * @returns {HTMLLIElement}
 */
function toListItem({ order, state, error }) {
  const item = document.createElement("li");
  item.textContent = `${order.quantity} x ${order.product}: ${state}. ${error ?? ""}`;
  return item;
}

/** @returns {Promise<void>} */
async function watchGifts() {
  if (localStorage.getItem("hasGifts")) {
    // While the front end restarts, the list keeps its last state.
    await showGifts().catch(console.warn);
  }

  setTimeout(watchGifts, refreshMilliseconds);
}

/** @param {Error} error */
function showError(error) {
  output.value = error.message;
}

form.addEventListener("submit", event => {
  event.preventDefault();
  placeOrder().catch(showError);
});
form.addEventListener("input", () => {
  requestId = "";
});
showProducts().catch(showError);
watchGifts();
