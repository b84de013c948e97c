// Small helpers for the document. They write only what has changed, since each write can cost a layout.

export const $ = id => document.getElementById(id);

// Creates an element: el("td", { class: "name" }, "text", child).
export function el(name, attributes = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== null && value !== false) element.setAttribute(key, value === true ? "" : value);
  }
  element.append(...children);
  return element;
}

export function svg(name, attributes = {}, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
}

// The nodes of a text whose long names can wrap after their punctuation, instead of inside a word.
export const wrappable = text => text.split(/(?<=[:/,?.])(?=\p{L})/u).flatMap(part => [part, el("wbr")]);

const shown = new WeakMap();

export function setText(node, text) {
  if (shown.get(node) !== text) {
    shown.set(node, text);
    node.textContent = text;
  }
}

const attributes = new WeakMap();

export function setAttribute(node, name, value) {
  let known = attributes.get(node);
  if (!known) attributes.set(node, known = {});
  if (known[name] !== value) {
    known[name] = value;
    if (value === null) node.removeAttribute(name);
    else node.setAttribute(name, value);
  }
}

/**
 * Gives an element exactly these children. It moves few, and not one that is in use: a move drops the focus, a selection and a click.
 * @param {Element} parent
 * @param {Iterable<Element>} children
 * @returns {void}
 */
export function arrange(parent, children) {
  const wanted = new Set(children);
  for (const child of [...parent.children]) if (!wanted.has(child)) child.remove();
  const { anchorNode, focusNode } = getSelection();
  const isInUse = child => child.matches(":focus-within, :active") || child.contains(anchorNode) || child.contains(focusNode);
  let at = parent.firstElementChild;
  for (const child of wanted) {
    const isAhead = at && child.parentNode === parent && at.compareDocumentPosition(child) & Node.DOCUMENT_POSITION_FOLLOWING;
    const staysInPlace = child === at || (isAhead && (isInUse(child) || (child === at.nextElementSibling && !isInUse(at))));
    if (staysInPlace) at = child.nextElementSibling;
    else parent.insertBefore(child, at);
  }
}

/** @type {WeakMap<Element, Map<string, HTMLElement>>} */
const keyed = new WeakMap();

/**
 * Gives an element a child for each item. An item keeps its child as long as its key stays.
 * @template T
 * @param {Element} parent
 * @param {T[]} items
 * @param {(item: T) => string} getKey
 * @param {(item: T) => HTMLElement} create
 * @param {(child: HTMLElement, item: T) => void} [update] Writes what can change, to new children too.
 * @returns {void}
 */
export function showItems(parent, items, getKey, create, update) {
  const children = new Map();
  for (const item of items) {
    const key = getKey(item);
    const child = keyed.get(parent)?.get(key) ?? create(item);
    update?.(child, item);
    children.set(key, child);
  }
  keyed.set(parent, children);
  arrange(parent, children.values());
}

// An icon of the sprite in index.html.
export function icon(name) {
  return svg("svg", { class: "icon", "aria-hidden": "true" }, svg("use", { href: `#${name}` }));
}
