import { call } from "../lib/api.js";
import { fill } from "../lib/dom.js";
import { timestamp } from "../lib/format.js";
import { inSteps } from "../lib/search.js";
import { pagedTable } from "../lib/table.js";
import { emptyState } from "../lib/ui.js";
import { optionsOf } from "./conditions.js";
import { COLUMNS, eventOf, gapNotice } from "./events.js";

/** @typedef {import("./events.js").Missing} Missing */
/**
 * @typedef {object} Step
 * @property {import("./events.js").Line[]} rows
 * @property {string[]} [next]
 * @property {string[]} ends
 * @property {Missing[]} missing
 * @property {number} [reached]
 * @property {number} since
 * @property {number} until
 */
/** @typedef {{places: string[], conditions: string[], missing: Missing[], reached?: number}} Cursor */
/**
 * @typedef {object} View
 * @property {import("./conditions.js").Scope} scope
 * @property {import("./conditions.js").Values} values
 * @property {HTMLElement} gaps says which logs the result lacks
 * @property {AbortSignal} signal
 */

/** @param {View} view */
export function searchResults({ scope, values, gaps, signal }) {
  /** @param {number} time */
  const exact = (time) => (time ? new Date(time).toISOString() : "");
  /**
   * @param {Cursor | undefined} cursor
   * @param {number} limit
   */
  const takeStep = async (cursor, limit) => {
    const fields = { ...scope, conditions: cursor?.conditions ?? optionsOf(values), places: cursor?.places, limit };
    /** @type {Step} */
    const step = await call("audit/search", fields, signal);
    // A log that has failed once is not asked again, because its records would be out of order.
    const missing = [...(cursor?.missing ?? []), ...step.missing];
    fill(gaps, gapNotice(missing, "Search again to ask for them."));
    fill(empty, missing.length > 0 ? emptyState("No record matches in the logs that answered") : nothing);
    // An age such as 2h must mean the same time on every page.
    const conditions = optionsOf({ ...values, since: exact(step.since), until: exact(step.until) });
    const next = step.next && { places: step.next, conditions, missing, reached: step.reached };
    return { rows: step.rows.map(eventOf), next };
  };
  const nothing = emptyState("No record matches the conditions");
  const empty = document.createElement("div");
  const fetchPage = inSteps(takeStep, ({ reached }) =>
    reached ? `Searched back to ${timestamp(reached)}` : "Older records are not searched yet",
  );
  return pagedTable({ label: "Audit records", columns: COLUMNS, fetchPage, empty });
}
