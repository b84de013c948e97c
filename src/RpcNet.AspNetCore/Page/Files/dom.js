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

// Puts children into an order and moves as few as possible, so that focus and scrolling stay. Others end up behind them.
export function arrange(parent, children) {
  let at = parent.firstElementChild;
  for (const child of children) {
    if (child === at) at = at.nextElementSibling;
    else if (at && child === at.nextElementSibling) at = child.nextElementSibling;
    else parent.insertBefore(child, at);
  }
}

// An icon of the sprite in index.html.
export function icon(name) {
  return svg("svg", { class: "icon", "aria-hidden": "true" }, svg("use", { href: `#${name}` }));
}
