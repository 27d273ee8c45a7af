/** Fills the pages of a table from searches that the console carries out in short steps. */

/** @typedef {import("./dom.js").Content} Content */

const PAGE_SIZE = 50;
/** Each step leaves audit records, so a search stops after this many milliseconds until the user asks for more. */
const PATIENCE = 15_000;

/**
 * A `fetchPage` that takes steps until its page is full, and shows what it has found meanwhile.
 * @template Row, Cursor
 * @param {(cursor: Cursor | undefined, limit: number) => Promise<{rows: Row[], next?: Cursor}>} takeStep
 * @param {(cursor: Cursor) => string} progress says how far the search has come
 * @returns {import("./table.js").FetchPage<Row, Cursor>}
 */
export function inSteps(takeStep, progress) {
  return async (cursor, showSoFar) => {
    const end = performance.now() + PATIENCE;
    /** @type {Row[]} */
    const rows = [];
    for (let next = cursor; ; ) {
      const step = await takeStep(next, PAGE_SIZE - rows.length);
      rows.push(...step.rows);
      next = step.next;
      if (next === undefined || rows.length >= PAGE_SIZE) return { rows, next };
      if (performance.now() > end) return { rows, next, unfinished: progress(next) };
      showSoFar(rows, progress(next));
    }
  };
}
