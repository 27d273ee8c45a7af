/** What KMIP clients see of a key, and who of them has fetched it. */

import { pagedTable, pagesOf, table } from "../lib/table.js";
import { card, emptyState } from "../lib/ui.js";
import { caller, moment } from "../lib/values.js";

/** @typedef {import("./types.js").Key} Key */

const ROWS = 10;

/** @param {Key} key */
export function objectCards({ kmipObjects = [] }) {
  return kmipObjects.map(({ id, publicHalf, usageMask, attributes }) => {
    const title = publicHalf ? "KMIP attributes of the public half" : "KMIP attributes";
    const rows = [
      { name: "Unique Identifier", value: id },
      { name: "Cryptographic Usage Mask", value: `0x${usageMask.toString(16)}` },
      ...attributes,
    ];
    /** @type {import("../lib/table.js").Column<{name: string, value: string}>[]} */
    const columns = [
      { title: "Attribute", kind: "name", cell: ({ name }) => name },
      { title: "Value", kind: "name", cell: ({ value }) => value },
    ];
    return card({ title }, table(title, columns, rows));
  });
}

/** @param {Key} key */
export function releaseCard({ releasable, releases }) {
  if (!releasable) return false;
  const hidden = () => emptyState("Not shown to you", "Releases require the action getKeyUsage.");
  return card({ title: "Releases" }, releases ? releaseTable(releases) : hidden());
}

/** @param {import("./types.js").Release[]} releases */
export function releaseTable(releases) {
  return pagedTable({
    label: "Releases",
    columns: [
      { title: "Released to", kind: "name", cell: ({ principal }) => caller(principal) },
      { title: "Region", kind: "nowrap", cell: ({ region }) => region },
      { title: "Last released", kind: "nowrap", cell: ({ lastReleased }) => moment(lastReleased) },
    ],
    fetchPage: pagesOf(releases, ROWS),
    empty: emptyState("No release is on record", "The audit log has every call of releaseKey."),
  });
}
