/** The leases of one tenant. No route returns a password. */

import { call } from "../lib/api.js";
import { confirmChange } from "../lib/change.js";
import { h } from "../lib/dom.js";
import { sentence } from "../lib/format.js";
import { principal } from "../lib/rights.js";
import { refresh } from "../lib/router.js";
import { pagedTable } from "../lib/table.js";
import { ago, badge, button, emptyState, toast } from "../lib/ui.js";

/**
 * @typedef {object} Lease
 * @property {string} name
 * @property {string} id
 * @property {string} state
 * @property {string} database
 * @property {string} role
 * @property {string} account
 * @property {string} principal
 * @property {string | null} expiresAt
 * @property {string | null} endedAt
 * @property {string | null} endCause
 * @property {boolean} overdue
 */

/** @param {Lease} row */
function condition(row) {
  if (row.state !== "ended" && row.overdue) return badge("bad", "end overdue");
  if (row.state === "active") return badge("good", "active");
  if (row.state !== "ended") return badge("info", row.state);
  return [row.overdue ? badge("bad", "removal overdue") : badge("warning", "being removed"), " ", row.endCause];
}

/** @param {Lease} row */
function end(row) {
  const time = row.endedAt ?? row.expiresAt;
  return time && ago(time);
}

/** @param {Lease} row */
async function revoke(row) {
  /** @type {{awaitingRemoval: number, mayStillServe?: {text: string}[]} | undefined} */
  const result = await confirmChange({
    title: "Revoke this lease?",
    body: h("p", {}, "The account ", h("code", {}, row.account), " is removed, and its open sessions end."),
    command: () => ["lease", "revoke", row.name],
    action: "Revoke lease",
    isDangerous: true,
    run: () => call("leases/revoke", { name: row.name }),
  });
  if (!result) return;
  const notes = result.mayStillServe?.map(({ text }) => sentence(text)) ?? [];
  const ended = ["The lease has ended. Its account is not removed yet.", ...notes].join(" ");
  toast(result.awaitingRemoval > 0 ? ended : "The account is removed.");
  refresh();
}

/**
 * @param {string} scope
 * @param {AbortSignal} signal
 */
export function leases(scope, signal) {
  /** @type {import("../lib/table.js").Column<Lease>[]} */
  const columns = [
    { title: "Account", kind: "name", cell: (row) => h("code", { title: row.id }, row.account) },
    { title: "Database", cell: (row) => row.database },
    { title: "Role", cell: (row) => row.role },
    { title: "Leased by", cell: (row) => principal(row.principal) },
    { title: "State", cell: condition },
    { title: "End", kind: "nowrap", cell: end },
    { title: "Change", kind: "nowrap", cell: (row) => row.state !== "ended" && button("Revoke", () => revoke(row)) },
  ];
  /**
   * @param {string | undefined} after
   * @returns {Promise<{rows: Lease[], next?: string}>}
   */
  const fetchPage = (after) => call("leases/list", { scope, after }, signal);
  const empty = emptyState("No leases to show", "Leases that policies do not let you list are left out.");
  return pagedTable({ label: "Leases", columns, empty, fetchPage });
}
