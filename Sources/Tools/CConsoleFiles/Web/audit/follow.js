/** Shows events as they happen. It asks only while its page is shown and not paused. */

import { CallError, call } from "../lib/api.js";
import { fill, h, refill } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { refresh } from "../lib/router.js";
import { table } from "../lib/table.js";
import { button, emptyState, errorState, loadingState, mark } from "../lib/ui.js";
import { optionsOf } from "./conditions.js";
import { COLUMNS, eventOf, gapNotice } from "./events.js";

/** @typedef {import("./events.js").Event} Event */
/** @typedef {import("./events.js").Line} Line */
/** @typedef {import("./events.js").Missing} Missing */
/** @typedef {{rows: Line[], places: string[], missing: Missing[], behind: number}} News */
/** @typedef {{event: Event, row: Element}} Shown */

const KEPT = 200;
const INTERVAL = 1000;

/** @param {import("./search.js").View} view */
export function followedResults({ scope, values, gaps, signal }) {
  const fields = { ...scope, conditions: optionsOf({ ...values, since: "", until: "" }) };
  const status = h("span", { role: "status" });
  const frame = table("Audit records", COLUMNS, []);
  const rest = h("div", {}, loadingState());
  const body = /** @type {HTMLElement} */ (frame.querySelector("tbody"));
  /** @type {Shown[]} */
  const shown = [];
  let isPaused = false;
  let behind = 0;
  /** @type {Missing[]} */
  let missing = [];
  const showStatus = () =>
    refill(status, [isPaused, behind], () => {
      if (isPaused) return mark("unknown", "Paused");
      return behind > 0 ? mark("warning", `Following, ${count(behind, "record")} behind`) : mark("good", "Following");
    });
  const pause = button("Pause", () => {
    isPaused = !isPaused;
    fill(pause, isPaused ? "Resume" : "Pause");
    showStatus();
  });

  const follow = async () => {
    /** @type {import("./search.js").Step} */
    const first = await call("audit/search", { ...fields, limit: 20 }, signal);
    /** @type {News} */
    let news = { ...first, places: first.ends, behind: 0 };
    while (!signal.aborted) {
      for (const line of news.rows) add(eventOf(line), shown, body);
      refill(rest, shown.length > 0, () => shown.length === 0 && emptyState("Waiting for records"));
      // A log that was away at the start is followed from its return, so that gap stays.
      const late = first.missing.filter(({ node }) => !news.missing.some((log) => log.node === node));
      missing = [...news.missing, ...late.map((log) => ({ ...log, message: "it is followed only since its return" }))];
      refill(gaps, missing, () => gapNotice(missing, "The console keeps asking."));
      behind = news.behind;
      showStatus();
      do await new Promise((resolve) => setTimeout(resolve, behind > 0 && !isPaused ? 100 : INTERVAL));
      while (isPaused && !signal.aborted);
      if (!signal.aborted) news = await call("audit/follow", { ...fields, places: news.places }, signal);
    }
  };
  follow().catch((error) => {
    if (signal.aborted && error instanceof CallError) return;
    pause.disabled = true;
    fill(status, mark("bad", "Stopped"));
    frame.before(errorState(error, refresh));
    refill(gaps, [missing, "stopped"], () => gapNotice(missing, "The console has stopped asking."));
    fill(rest);
  });
  const limit = h("span", { class: "muted" }, `The newest ${KEPT} events are kept.`);
  return [h("div", { class: "toolbar following" }, status, limit, pause), frame, rest];
}

/**
 * Adds a row and leaves the others alone, so that the focus and selected text stay.
 * @param {Event} event
 * @param {Shown[]} shown the newest first
 * @param {HTMLElement} body
 */
function add(event, shown, body) {
  const known = shown.findIndex((entry) => entry.event.id === event.id);
  if (known >= 0) {
    // Holders deliver their records of one change at different times.
    const [{ event: earlier, row }] = shown.splice(known, 1);
    row.remove();
    const records = [...earlier.records, ...event.records];
    Object.assign(event, earlier.effect.length >= event.effect.length ? earlier : {}, { records });
  }
  const time = BigInt(event.timeNanoseconds);
  const older = shown.findIndex((entry) => BigInt(entry.event.timeNanoseconds) < time);
  const row = h(
    "tr",
    {},
    COLUMNS.map(({ cell, kind }) => h("td", { class: kind }, cell(event))),
  );
  body.insertBefore(row, older < 0 ? null : shown[older].row);
  shown.splice(older < 0 ? shown.length : older, 0, { event, row });
  for (const dropped of shown.splice(KEPT)) dropped.row.remove();
}
