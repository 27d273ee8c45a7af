/** Makes elements. A string always becomes text, so nothing that a user has written can become markup. */

/** @typedef {Node | string | number | null | undefined | false} Single */
/** @typedef {Single | {length: number, [index: number]: Content}} Content lists may be nested */
/** @typedef {Record<string, string | number | boolean | null | undefined>} Attributes */

/** What could hide in a line or reorder it. Persian, Indic scripts and emoji are spelled with the two joiners. */
const INVISIBLE = /(?![\n\t\u200c]|\u200d|\r\n)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/**
 * Writes control characters as the command line does.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(INVISIBLE, (found) =>
    found
      .split("")
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`)
      .join(""),
  );
}

/**
 * Replaces the children of an element. Null, undefined, false and "" are left out.
 * @param {Element} parent
 * @param {Content[]} content
 */
export function fill(parent, ...content) {
  const children = document.createDocumentFragment();
  for (const child of /** @type {unknown[]} */ (content).flat(Infinity)) {
    if (child instanceof Node) children.append(child);
    else if (child || child === 0) children.append(visible(String(child)));
  }
  parent.replaceChildren(children);
}

/**
 * An attribute that is true is set without a value, and one that is false or absent is left out.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {Content[]} content
 */
export function h(tag, attributes = {}, ...content) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false || value === null || value === undefined) continue;
    if (name === "href" && new URL(String(value), location.href).origin !== location.origin) {
      throw new Error("a link must stay in the console");
    }
    element.setAttribute(name, value === true ? "" : String(value));
  }
  fill(element, ...content);
  return element;
}

/** @type {WeakMap<Element, string>} */
const shown = new WeakMap();

/**
 * Fills an element only if `state` differs from the last time, so that focus and selected text survive an update.
 * @param {Element} parent
 * @param {unknown} state
 * @param {() => Content} make
 */
export function refill(parent, state, make) {
  const key = JSON.stringify(state);
  if (shown.get(parent) === key) return;
  shown.set(parent, key);
  fill(parent, make());
}

/** @param {string} id */
export function byId(id) {
  const element = document.getElementById(id);
  if (!element) throw new Error(`the page has no element ${id}`);
  return element;
}
