/** The keys that are published to partners, or were. */

import { keyURL, versionRanges } from "../keys/words.js";
import { call } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { duration } from "../lib/format.js";
import { loadIfAllowed } from "../lib/rights.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { ago, badge, emptyState, mark, notice, withCommands } from "../lib/ui.js";
import { absent, moment } from "../lib/values.js";

/**
 * @typedef {object} Publication
 * @property {string} key
 * @property {string} partner
 * @property {string} trustDomain
 * @property {string} state
 * @property {string[]} actions
 * @property {number} leaseSeconds
 * @property {string | null} leaseEnds
 * @property {string | null} lastPull
 * @property {number[]} deliveredVersions
 * @property {number[]} confirmedVersions
 * @property {number | null} awaitedVersion
 * @property {number[]} openWipes
 * @property {number[]} declaredWipes
 * @property {number[]} attestedWipes
 * @property {boolean} needsRotation
 */
/** @typedef {{rows: Publication[], warnings: string[]}} Publications */

/** @type {Record<string, import("../lib/ui.js").Tone>} */
const TONES = {
  active: "good",
  withheld: "warning",
  "partner removed": "warning",
  interrupted: "warning",
  diverged: "bad",
  revoked: "lock",
};

/** @param {Publication} row */
function state({ state, awaitedVersion, needsRotation }) {
  return [
    badge(TONES[state] ?? "unknown", state),
    awaitedVersion !== null && h("small", {}, `Version ${awaitedVersion} waits for the partner.`),
    needsRotation && h("small", {}, "The partner has the version that encrypts. Rotate the key."),
  ];
}

/** @param {Publication} row */
function wipes({ openWipes, declaredWipes, attestedWipes }) {
  /** @type {[import("../lib/ui.js").Tone, string, number[]][]} */
  const kinds = [
    ["warning", "Open", openWipes],
    ["info", "Declared by the partner", declaredWipes],
    ["info", "Attested by an operator", attestedWipes],
  ];
  const lines = kinds
    .filter(([, , versions]) => versions.length > 0)
    .map(([tone, title, versions]) => h("div", {}, mark(tone, `${title}: ${versionRanges(versions)}`)));
  return lines.length > 0 ? lines : absent();
}

/** @type {import("../lib/table.js").Column<Publication>[]} */
const COLUMNS = [
  { title: "Key", kind: "name", cell: ({ key }) => h("a", { href: keyURL(key) }, key) },
  { title: "Partner", kind: "nowrap", cell: ({ partner, trustDomain }) => [partner, h("small", {}, trustDomain)] },
  { title: "State", cell: state },
  { title: "Actions", cell: ({ actions }) => actions.join(", ") },
  {
    title: "Versions given",
    cell: ({ deliveredVersions, confirmedVersions }) => [
      versionRanges(deliveredVersions) || "None",
      confirmedVersions.length > 0 && h("small", {}, `It says that it has ${versionRanges(confirmedVersions)}.`),
    ],
  },
  { title: "Last pull", kind: "nowrap", cell: ({ lastPull }) => (lastPull ? ago(lastPull) : absent()) },
  {
    title: "Lease ends",
    kind: "nowrap",
    cell: ({ leaseEnds, leaseSeconds }) => [
      moment(leaseEnds),
      h("small", {}, `lasts ${duration(leaseSeconds * 1000)}`),
    ],
  },
  { title: "Wipes", cell: wipes },
];

/**
 * @param {Publications} publications
 * @param {boolean} namesKeys
 */
export function publicationTable({ rows, warnings }, namesKeys) {
  if (rows.length === 0) return emptyState("No publication", withCommands("`claviger publication create` makes one."));
  const columns = COLUMNS.slice(namesKeys ? 0 : 1);
  return [
    pagedTable({ label: "Publications", columns, empty: null, fetchPage: pagesOf(rows) }),
    h("div", { class: "padded" }, notice("info", "What this federation cannot enforce", ...warnings)),
  ];
}

/**
 * @param {string} placement
 * @param {AbortSignal} signal
 */
export function publications(placement, signal) {
  const reason = "This requires listKeys. Keys that policies do not let you list are left out.";
  return loadIfAllowed(`You may not list the publications of ${placement}`, reason, async () =>
    publicationTable(await call("partners/publications", { prefix: placement }, signal), true),
  );
}
