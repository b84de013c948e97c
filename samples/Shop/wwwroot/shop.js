const form = /** @type {HTMLFormElement} */ (document.querySelector("form"));
const products = /** @type {HTMLSelectElement} */ (form.querySelector("select"));
const output = /** @type {HTMLOutputElement} */ (form.querySelector("output"));

/**
 * Calls a method of a contract, or another endpoint that takes JSON.
 * @param {string} method
 * @param {object} args The arguments by name.
 * @returns {Promise<Response>}
 */
async function call(method, args) {
  const response = await fetch(method, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(args) });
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
  const reader = (await call(method, args)).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = "", chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const events = (rest + chunk.value).split("\n\n");
    rest = events.pop();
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
  await call("sign-in", { name: fields.get("customer") });
  const order = { product: fields.get("product"), quantity: Number(fields.get("quantity")) };
  const placed = await (await call("shop.v1.Orders/Place", { order })).json();
  output.value = `Ordered ${placed.quantity} x ${placed.product}.`;
  await showProducts();
}

/** @param {Error} error */
function showError(error) {
  output.value = error.message;
}

form.addEventListener("submit", event => {
  event.preventDefault();
  placeOrder().catch(showError);
});
showProducts().catch(showError);
