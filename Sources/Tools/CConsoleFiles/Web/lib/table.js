import { fill, h } from "./dom.js";
import { count } from "./format.js";
import { button, emptyState, load } from "./ui.js";

/** @typedef {import("./dom.js").Content} Content */
/**
 * @template Row
 * @typedef {{title: string, cell: (row: Row) => Content, kind?: "number" | "name" | "nowrap"}} Column
 */
/**
 * A search that takes long shows its rows so far. `unfinished` says how far one has come that stops early.
 * @template Row, Cursor
 * @typedef {(cursor: Cursor | undefined, showSoFar: (rows: Row[], progress: string) => void)
 *   => Promise<{rows: Row[], next?: Cursor, unfinished?: string}>} FetchPage
 */

/**
 * @template Row
 * @param {string} label names the table for a screen reader
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 */
export function table(label, columns, rows) {
  const head = columns.map(({ title, kind }) => h("th", { scope: "col", class: kind }, title));
  /** @param {Row} row */
  const cells = (row) => columns.map(({ cell, kind }) => h("td", { class: kind }, cell(row)));
  const body = rows.map((row) => h("tr", {}, cells(row)));
  return h(
    "div",
    { class: "scroll", role: "region", "aria-label": label, tabindex: 0 },
    h("table", { class: "list" }, h("thead", {}, h("tr", {}, head)), h("tbody", {}, body)),
  );
}

/**
 * A table that fetches one page at a time. Only the cursors of earlier pages are kept, not their rows.
 * @template Row, Cursor
 * @param {object} options
 * @param {string} options.label
 * @param {Column<Row>[]} options.columns
 * @param {FetchPage<Row, Cursor>} options.fetchPage
 * @param {Content} options.empty stands in place of a page without rows
 * @param {boolean} [options.keepsPlace] whether Back and a reload return to the same rows; for one table of a page
 */
export function pagedTable({ label, columns, fetchPage, empty, keepsPlace = false }) {
  const element = h("div", { class: "paged" });
  /**
   * @param {Row[]} rows
   * @param {string} progress
   */
  const showSoFar = (rows, progress) => {
    const status = h("footer", {}, h("span", { class: "muted" }, `Searching… ${progress}`));
    fill(element, rows.length > 0 && table(label, columns, rows), status);
  };
  /**
   * @param {(Cursor | undefined)[]} cursors those of all pages up to this one
   * @param {string} [pressed] the button that gets the focus back
   */
  const show = (cursors, pressed) =>
    load(element, async () => {
      if (keepsPlace && pressed) history.replaceState({ cursors }, "");
      const { rows, next, unfinished } = await fetchPage(cursors.at(-1), showSoFar);
      const back = button("Previous", () => show(cursors.slice(0, -1), "back"));
      const forward = button("Next", () => show([...cursors, next], "forward"));
      back.disabled = cursors.length === 1;
      forward.disabled = next === undefined;
      const focused = (pressed === "back" ? [back, forward] : [forward, back]).find(({ disabled }) => !disabled);
      if (pressed) setTimeout(() => focused?.focus());
      const words = [`Page ${count(cursors.length)}`, count(rows.length, "row"), unfinished].filter(Boolean);
      const place = h("span", { class: "muted" }, words.join(" · "));
      const none = unfinished ? emptyState("Nothing found so far", "Next goes on with the search.") : empty;
      return [rows.length > 0 ? table(label, columns, rows) : none, focused && h("footer", {}, place, back, forward)];
    });
  return show((keepsPlace && history.state?.cursors) || [undefined]);
}

/**
 * A `fetchPage` for rows that are all there already.
 * @template Row
 * @param {Row[]} rows
 * @param {number} [size]
 * @returns {(start: number | undefined) => Promise<{rows: Row[], next?: number}>}
 */
export function pagesOf(rows, size = 50) {
  return async (start = 0) => ({
    rows: rows.slice(start, start + size),
    next: start + size < rows.length ? start + size : undefined,
  });
}
