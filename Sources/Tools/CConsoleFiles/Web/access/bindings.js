/** The bindings of KMIP clients. */

import { call } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { listed } from "../lib/format.js";
import { loadIfAllowed, principal } from "../lib/rights.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { ago, badge, card, emptyState, withCommands } from "../lib/ui.js";
import { whyLink } from "./credentials.js";

/**
 * @typedef {object} Binding
 * @property {string} name
 * @property {string} tenant
 * @property {string} principal
 * @property {string | null} key
 * @property {boolean} releasable
 * @property {string[]} jurisdictions
 * @property {string} issuer
 * @property {string | null} created
 * @property {string | null} problem
 */

const REASON = "This requires getPolicy for the whole placement. Rights in one tenant are not enough.";
/** `sha256:` and as many digits as tell keys apart. */
const SHOWN_OF_KEY = 23;

/** @param {Binding} row */
function proof(row) {
  return row.key ? h("code", { title: row.key }, `${row.key.slice(0, SHOWN_OF_KEY)}…`) : principal(row.principal);
}

/**
 * @param {import("../lib/router.js").Page} page
 * @param {string} placement
 */
export function bindings({ signal }, placement) {
  /** @type {import("../lib/table.js").Column<Binding>[]} */
  const columns = [
    {
      title: "Client",
      kind: "name",
      cell: (row) => [
        h("span", { title: row.principal }, row.name),
        row.problem && h("div", {}, badge("warning", "refused"), " ", row.problem),
      ],
    },
    { title: "Tenant", cell: (row) => row.tenant },
    { title: "Known by", kind: "nowrap", cell: proof },
    {
      title: "Key material",
      kind: "nowrap",
      cell: (row) => (row.releasable ? badge("warning", "releasable") : "never leaves"),
    },
    { title: "Stands in", cell: (row) => listed(row.jurisdictions) || "not stated" },
    { title: "Bound", kind: "nowrap", cell: (row) => row.created && ago(row.created) },
    { title: "By", kind: "nowrap", cell: (row) => principal(row.issuer) },
    { title: "Rights", kind: "nowrap", cell: (row) => whyLink(row.principal, `${placement}/${row.tenant}`) },
  ];
  const list = loadIfAllowed(`You may not list the KMIP bindings of ${placement}`, REASON, async () => {
    /** @type {Binding[]} */
    const rows = await call("access/bindings", { placement }, signal);
    const empty = emptyState("No KMIP client is bound", withCommands("`claviger kmip bind` binds one."));
    return pagedTable({ label: "KMIP bindings", columns, empty, fetchPage: pagesOf(rows) });
  });
  return card({}, list);
}
