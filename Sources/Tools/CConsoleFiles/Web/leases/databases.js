/** The databases that claviger-database has registered for one tenant. */

import { call } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { duration } from "../lib/format.js";
import { loadIfAllowed, principal } from "../lib/rights.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { ago, emptyState } from "../lib/ui.js";

/** @typedef {{name: string, ttlSeconds: number, maxTTLSeconds: number}} Role */

/**
 * @typedef {object} Database
 * @property {string} name
 * @property {string} engine
 * @property {Role[]} roles
 * @property {string} accountPrefix
 * @property {string} registeredBy
 * @property {string | null} registeredAt
 */

const REASON = "This requires listLeases on a path in one of the tenant's mounts for databases.";

/** @param {Role} role */
function describe({ name, ttlSeconds, maxTTLSeconds }) {
  return h("div", {}, `${name}: ${duration(ttlSeconds * 1000)}, at most ${duration(maxTTLSeconds * 1000)}`);
}

/**
 * @param {string} scope
 * @param {AbortSignal} signal
 */
export function databases(scope, signal) {
  /** @type {import("../lib/table.js").Column<Database>[]} */
  const columns = [
    { title: "Database", kind: "name", cell: (row) => row.name.slice(scope.length + 1) },
    { title: "Engine", cell: (row) => row.engine },
    { title: "Roles", cell: (row) => (row.roles.length > 0 ? row.roles.map(describe) : "none") },
    { title: "Accounts begin with", kind: "nowrap", cell: (row) => h("code", {}, row.accountPrefix) },
    { title: "Registered", kind: "nowrap", cell: (row) => row.registeredAt && ago(row.registeredAt) },
    { title: "By", kind: "nowrap", cell: (row) => principal(row.registeredBy) },
  ];
  return loadIfAllowed(`You may not list the databases of ${scope}`, REASON, async () => {
    /** @type {Database[]} */
    const rows = await call("leases/databases", { tenant: scope }, signal);
    const empty = emptyState("No databases to show", "claviger-database registers its database when it starts.");
    return pagedTable({ label: "Databases", columns, empty, fetchPage: pagesOf(rows) });
  });
}
