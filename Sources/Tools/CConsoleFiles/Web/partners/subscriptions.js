/** The copies of partners' keys. */

import { keyURL, versionRanges } from "../keys/words.js";
import { call } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { sentence } from "../lib/format.js";
import { loadIfAllowed } from "../lib/rights.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { ago, badge, emptyState, mark, withCommands } from "../lib/ui.js";
import { absent, moment } from "../lib/values.js";

/**
 * @typedef {object} Subscription
 * @property {string} name
 * @property {string} partner
 * @property {string} source
 * @property {string} state
 * @property {string[]} actions
 * @property {number[]} versions
 * @property {string | null} leaseEnds
 * @property {string | null} lastPull
 * @property {string | null} lastError
 * @property {boolean} disabledHere
 * @property {boolean} disabledByOwner
 * @property {boolean} reportsWipe
 */

/** @type {Record<string, import("../lib/ui.js").Tone>} */
const TONES = {
  live: "good",
  waiting: "info",
  "lease ended": "bad",
  diverged: "bad",
  revoked: "lock",
  destroyed: "lock",
  removed: "lock",
};

/** @param {Subscription} row */
function state({ state, disabledHere, disabledByOwner, reportsWipe }) {
  const notes = [
    disabledHere && "Disabled here.",
    disabledByOwner && "Disabled by the owner.",
    reportsWipe && "The owner has yet to record the wipe.",
  ];
  return [badge(TONES[state] ?? "warning", state), notes.map((note) => note && h("small", {}, note))];
}

/** @type {import("../lib/table.js").Column<Subscription>[]} */
const COLUMNS = [
  {
    title: "Copy",
    kind: "name",
    cell: ({ name, versions }) => (versions.length > 0 ? h("a", { href: keyURL(name) }, name) : name),
  },
  { title: "Owner", kind: "name", cell: ({ partner, source }) => [partner, h("small", {}, source)] },
  { title: "State", cell: state },
  { title: "Actions", cell: ({ actions }) => actions.join(", ") || absent() },
  { title: "Versions", cell: ({ versions }) => versionRanges(versions) || "None" },
  { title: "Lease ends", kind: "nowrap", cell: ({ leaseEnds }) => moment(leaseEnds) },
  {
    title: "Last pull",
    cell: ({ lastPull, lastError }) => [
      lastPull ? ago(lastPull) : absent(),
      lastError && h("div", {}, mark("warning", withCommands(sentence(lastError)))),
    ],
  },
];

/**
 * @param {string} placement
 * @param {AbortSignal} signal
 */
export function subscriptions(placement, signal) {
  const reason = "This requires listKeys. Copies that policies do not let you list are left out.";
  return loadIfAllowed(`You may not list the subscriptions of ${placement}`, reason, async () => {
    /** @type {Subscription[]} */
    const rows = await call("partners/subscriptions", { prefix: placement }, signal);
    const empty = emptyState("No subscription", withCommands("`claviger subscription create` makes one."));
    return pagedTable({ label: "Subscriptions", columns: COLUMNS, empty, fetchPage: pagesOf(rows) });
  });
}
