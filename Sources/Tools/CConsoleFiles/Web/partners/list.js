/** The partners of a placement. */

import { call } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { loadIfAllowed, principal } from "../lib/rights.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { ago, badge, emptyState, withCommands } from "../lib/ui.js";
import { absent, fixed } from "../lib/values.js";

/**
 * @typedef {object} Partner
 * @property {string} name
 * @property {string} trustDomain
 * @property {string} fingerprint
 * @property {{key: string, expires: string, revoked: boolean | null}[]} authorities
 * @property {string[]} operatedUnder
 * @property {string | null} placement
 * @property {string[]} jurisdictions
 * @property {{name: string}[]} regions
 * @property {string} issuer
 * @property {string | null} changed
 */

/** @param {Partner} partner */
function expiry({ authorities }) {
  const unrevoked = authorities.filter(({ revoked }) => !revoked);
  const revoked = authorities.length - unrevoked.length;
  const last = Math.max(...unrevoked.map(({ expires }) => Date.parse(expires)));
  return [
    last > Date.now() ? ago(last) : badge("bad", "none is valid"),
    revoked > 0 && h("small", {}, `${revoked} of ${authorities.length} revoked`),
  ];
}

/** @param {Partner} partner */
function location({ placement, jurisdictions, regions }) {
  if (!placement) return "Callers only";
  return [
    `${placement}, under ${jurisdictions.join(", ")}`,
    h("small", {}, regions.map(({ name }) => name).join(", ")),
  ];
}

/** @type {import("../lib/table.js").Column<Partner>[]} */
const COLUMNS = [
  { title: "Partner", kind: "nowrap", cell: ({ name, trustDomain }) => [name, h("small", {}, trustDomain)] },
  { title: "Placement, as declared by the partner", cell: location },
  { title: "Operated under", cell: ({ operatedUnder }) => operatedUnder.join(", ") || absent() },
  { title: "Last authority expires", kind: "nowrap", cell: expiry },
  { title: "Fingerprint", kind: "name", cell: ({ fingerprint }) => fixed(fingerprint) },
  {
    title: "Changed",
    kind: "nowrap",
    cell: ({ changed, issuer }) => [changed && ago(changed), h("small", {}, principal(issuer))],
  },
];

/**
 * @param {string} placement
 * @param {AbortSignal} signal
 */
export function partners(placement, signal) {
  const reason = "This requires getPolicy for the whole placement.";
  return loadIfAllowed(`You may not list the partners of ${placement}`, reason, async () => {
    /** @type {Partner[]} */
    const rows = await call("partners/list", { placement }, signal);
    const empty = emptyState("No partner", withCommands("`claviger partner add` adds one."));
    return pagedTable({ label: "Partners", columns: COLUMNS, empty, fetchPage: pagesOf(rows) });
  });
}
