/** Shows the values that several pages have in their tables. */

import { CallError } from "./api.js";
import { fill, h } from "./dom.js";
import { timestamp } from "./format.js";
import { principal } from "./rights.js";
import { button } from "./ui.js";

/** @typedef {import("./dom.js").Content} Content */

/** @param {string | null | undefined} time in RFC 3339 */
export function moment(time) {
  return time ? h("time", { datetime: time }, timestamp(time)) : absent();
}

export function absent() {
  return h("span", { class: "muted" }, "–");
}

/** @param {Content} text */
export function fixed(text) {
  return text && h("span", { class: "name" }, text);
}

/** @param {string} id a SPIFFE ID, or empty */
export function caller(id) {
  return id ? principal(id) : absent();
}

/**
 * Names with their values, as tags are.
 * @param {Record<string, string>} pairs
 * @param {number} [most]
 */
export function chips(pairs, most = Infinity) {
  const names = Object.keys(pairs).sort();
  if (names.length === 0) return null;
  const shown = names.slice(0, most).map((name) => h("span", { class: "chip" }, `${name}=${pairs[name]}`));
  const more = names.length > most && h("span", { class: "muted" }, `and ${names.length - most} more`);
  return h("span", { class: "chips" }, shown, more);
}

/**
 * The way from a page's start to what it shows now.
 * @param {{title: string, href: string}[]} steps
 */
export function trail(steps) {
  const links = steps.map(({ title, href }) => h("li", {}, h("a", { href }, title)));
  return h("ol", { class: "trail", "aria-label": "Path" }, links);
}

/**
 * @param {string} text
 * @param {string} subject tells a screen reader what is copied
 */
export function copyButton(text, subject) {
  /** @param {string} outcome */
  const say = (outcome) => {
    fill(copy, outcome);
    setTimeout(() => fill(copy, "Copy"), 3000);
  };
  const write = () => navigator.clipboard.writeText(text);
  const copy = button(
    "Copy",
    () =>
      write().then(
        () => say("Copied"),
        () => say("Not copied"),
      ),
    "quiet",
  );
  copy.title = `Copy ${subject}`;
  copy.ariaLive = "polite";
  return copy;
}

/**
 * Turns a refusal by policies into undefined, for a part that a page can do without.
 * @template Result
 * @param {Promise<Result>} answer
 */
export function unlessDenied(answer) {
  return answer.catch((error) => {
    if (error instanceof CallError && error.code === "permissionDenied") return undefined;
    throw error;
  });
}
