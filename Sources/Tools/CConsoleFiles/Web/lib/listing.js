import { h } from "./dom.js";

/**
 * A document with numbered lines, so that a line that wraps cannot pass for two. The numbers are not part of its text.
 * @param {string} label names the document for a screen reader
 * @param {string} text
 * @param {(line: string) => boolean} [isMarked]
 */
export function listing(label, text, isMarked = () => false) {
  const lines = text.split(/(?<=\n)/).map((line) => h(isMarked(line) ? "mark" : "span", {}, line));
  return h("pre", { class: "listing", role: "region", "aria-label": label }, lines);
}
