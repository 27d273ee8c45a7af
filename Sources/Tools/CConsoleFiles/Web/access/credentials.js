/** Access keys, tokens and login methods. No route returns their secrets. */

import { call } from "../lib/api.js";
import { commandBlock } from "../lib/change.js";
import { h } from "../lib/dom.js";
import { listed, timestamp } from "../lib/format.js";
import { field, input, searchForm } from "../lib/forms.js";
import { listing } from "../lib/listing.js";
import { loadIfAllowed, principal } from "../lib/rights.js";
import { navigate, url } from "../lib/router.js";
import { pagedTable, pagesOf, table } from "../lib/table.js";
import { ago, badge, card, emptyState, facts, notice, withCommands } from "../lib/ui.js";

/** @typedef {import("../lib/router.js").Page} Page */
/**
 * @typedef {object} Credential
 * @property {string} accessKeyID
 * @property {"aws" | "vault"} api
 * @property {string} tenant
 * @property {string} user
 * @property {string} principal
 * @property {string} issuer
 * @property {string | null} created
 * @property {string | null} until
 */
/** @typedef {{name: string, principal: string, removed: boolean}} Role */
/**
 * @typedef {object} Method
 * @property {string} name
 * @property {string} type
 * @property {string} description
 * @property {string | null} issuer
 * @property {string | null} keySource
 * @property {Role[]} roles
 * @property {{id: string, algorithm: string, fetched: boolean}[]} keys
 * @property {string | null} updated
 * @property {string | null} keysUpdated
 * @property {string} [document]
 */

const REASON = "This requires manageCredentials for the whole placement. Rights in one tenant are not enough.";

/**
 * @param {string} id
 * @param {string} scope
 */
export function whyLink(id, scope) {
  const href = url("access", { view: "why", principal: id, target: `${scope}/` });
  return h("a", { href, "aria-label": `Check the rights of ${id}` }, "Check rights");
}

/**
 * @param {Page} page
 * @param {string} placement
 */
export function credentials({ query, signal }, placement) {
  const tenant = query.get("tenant") ?? "";
  const user = query.get("user") ?? "";
  /** @type {import("../lib/table.js").Column<Credential>[]} */
  const columns = [
    { title: "Tenant", cell: (row) => row.tenant },
    { title: "User", cell: (row) => h("span", { title: row.principal }, row.user) },
    { title: "Kind", kind: "nowrap", cell: (row) => (row.api === "aws" ? "AWS access key" : "Vault token") },
    { title: "ID", kind: "nowrap", cell: (row) => h("code", {}, row.accessKeyID) },
    { title: "Created", kind: "nowrap", cell: (row) => row.created && ago(row.created) },
    { title: "By", kind: "nowrap", cell: (row) => principal(row.issuer) },
    { title: "Expires", kind: "nowrap", cell: (row) => (row.until ? timestamp(row.until) : "never") },
    { title: "Rights", kind: "nowrap", cell: (row) => whyLink(row.principal, `${placement}/${row.tenant}`) },
  ];
  const form = searchForm(
    "Search",
    (values) => navigate(url("access", { view: "credentials", placement, ...values })),
    field("Tenant", input("tenant", { value: tenant, placeholder: "All tenants" })),
    field("User", input("user", { value: user, placeholder: "All users" })),
  );
  const list = loadIfAllowed(`You may not list the credentials of ${placement}`, REASON, async () => {
    /** @type {Credential[]} */
    const rows = await call(
      "access/credentials",
      { scope: tenant ? `${placement}/${tenant}` : placement, user },
      signal,
    );
    const empty = emptyState("No access keys or tokens", withCommands("`claviger credential create` makes one."));
    return pagedTable({ label: "Credentials", columns, empty, fetchPage: pagesOf(rows) });
  });
  const remark =
    "A secret is shown only once, to whoever creates it. Expired credentials and the tokens of logins are not listed.";
  return h("div", { class: "stack" }, card({}, form, list), h("p", { class: "muted" }, remark));
}

/**
 * @param {Page} page
 * @param {string} placement
 */
export function loginMethods({ query, signal }, placement) {
  const tenant = query.get("tenant") ?? "";
  const name = query.get("method");
  const scope = `${placement}/${tenant}`;
  /** @param {import("../lib/router.js").Query} more */
  const here = (more) => url("access", { view: "logins", placement, tenant, ...more });
  const refusal = `You may not read the login methods of ${placement}`;
  if (tenant && name) {
    return loadIfAllowed(refusal, REASON, async () =>
      method(await call("access/login", { scope, name }, signal), scope, here({})),
    );
  }
  /** @type {import("../lib/table.js").Column<Method>[]} */
  const columns = [
    { title: "Method", kind: "name", cell: (row) => h("a", { href: here({ method: row.name }) }, row.name) },
    { title: "Type", cell: (row) => row.type },
    {
      title: "Roles",
      cell: (row) => listed(row.roles.filter((role) => !role.removed).map((role) => role.name)) || "none",
    },
    { title: "Issuer", cell: (row) => [row.issuer ?? "none", " ", lacksKeys(row) && badge("warning", "no keys yet")] },
    { title: "Changed", kind: "nowrap", cell: (row) => row.updated && timestamp(row.updated) },
  ];
  const list = async () => {
    /** @type {Method[]} */
    const rows = await call("access/logins", { scope }, signal);
    const empty = emptyState(`${scope} has no login methods`, withCommands("`claviger login put` stores one."));
    return pagedTable({ label: "Login methods", columns, empty, fetchPage: pagesOf(rows) });
  };
  const tenantField = field("Tenant", input("tenant", { value: tenant, required: true }));
  return card(
    {},
    searchForm("Show", (values) => navigate(here(values)), tenantField),
    tenant
      ? loadIfAllowed(refusal, REASON, list)
      : emptyState("Name a tenant", "Each tenant has its own methods by which clients of the Vault API log in."),
  );
}

/** @param {Method} row */
function lacksKeys(row) {
  return row.keySource !== null && row.keys.length === 0;
}

/**
 * @param {Method} row
 * @param {string} scope
 * @param {string} listURL
 */
function method(row, scope, listURL) {
  const keys = row.keys.map((key) =>
    h("div", {}, `${key.id || "no ID"} (${key.algorithm}, ${key.fetched ? "fetched" : "in the file"})`),
  );
  /** @type {import("../lib/table.js").Column<Role>[]} */
  const columns = [
    { title: "Role", cell: (role) => [role.name, " ", role.removed && badge("plain", "removed")] },
    { title: "Logs in as", kind: "name", cell: (role) => role.principal },
    { title: "Rights", kind: "nowrap", cell: (role) => whyLink(role.principal, scope) },
  ];
  return [
    lacksKeys(row) &&
      notice(
        "warning",
        "The method has no keys yet",
        withCommands(`Run \`claviger login sync ${scope} ${row.name}\`.`),
      ),
    card(
      { title: ["Login method ", row.name], actions: h("a", { href: listURL }, "All login methods") },
      facts([
        ["Tenant", scope],
        ["Type", row.type],
        ["Description", row.description],
        ["Issuer", row.issuer],
        ["Keys come from", row.keySource],
        ["Public keys", keys.length > 0 && keys],
        ["Keys changed", row.keysUpdated && timestamp(row.keysUpdated)],
        ["Changed", row.updated && timestamp(row.updated)],
      ]),
      table("Roles", columns, row.roles),
    ),
    card(
      { title: "The file as it was stored" },
      listing(`The file of ${row.name}`, row.document ?? ""),
      h("div", { class: "padded" }, commandBlock(["login", "show", scope, row.name])),
    ),
  ];
}
