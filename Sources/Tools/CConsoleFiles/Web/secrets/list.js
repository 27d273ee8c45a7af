/** Browses and searches the names of a tenant's secrets. Nothing here reads a value. */

import { call } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { count, listed } from "../lib/format.js";
import { choosePlacement, field, input, searchForm } from "../lib/forms.js";
import { navigate, rememberQuery, url } from "../lib/router.js";
import { inSteps } from "../lib/search.js";
import { session } from "../lib/session.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { card, emptyState, load, mark, pageHeader } from "../lib/ui.js";
import { unlessDenied } from "../lib/values.js";
import { folderTrail } from "./trail.js";

/** @typedef {{placement: string, tenant: string, folder: string, contains: string}} Search */
/** @typedef {{place: number, after?: string, examined: number}} Cursor `place` counts the folders that are done */

/** @param {import("../lib/router.js").Page} page */
export async function showList(page) {
  const { root, query, signal } = page;
  const { placement, picker } = await choosePlacement(page);
  if (!placement) return fill(root, pageHeader("Secrets", ""), card({}, emptyState("The federation has no placement")));
  const folder = (query.get("folder") ?? "").replace(/^\/|\/$/g, "");
  const contains = query.get("contains")?.trim() ?? "";
  const named = query.get("tenant")?.trim();
  const tenants = named ? [named] : await knownTenants(placement, signal);
  const tenant = tenants.length === 1 ? tenants[0] : "";
  if (signal.aborted) return;
  if (tenant) rememberQuery({ placement, tenant });
  fill(
    root,
    tenant && folderTrail(placement, tenant, folder ? folder.split("/") : []),
    pageHeader("Secrets", "Names and history. A value is read only when you ask for it.", picker),
    card(
      {},
      searchForm(
        "Search",
        (values) => navigate(url("secrets", { placement, ...values })),
        field("Tenant", input("tenant", { value: tenant, required: true })),
        field("Mount or folder", input("folder", { value: folder, placeholder: "all mounts" })),
        field("Path contains", input("contains", { type: "search", value: contains })),
      ),
      tenant
        ? load(h("div"), () => results({ placement, tenant, folder, contains }, signal))
        : tenantTable(placement, tenants),
    ),
  );
}

/**
 * @param {string} placement
 * @param {AbortSignal} signal
 * @returns {Promise<string[]>}
 */
async function knownTenants(placement, signal) {
  const own = /^spiffe:\/\/[^/]*\/tenant\/([^/]+)\//.exec(session.principal)?.[1];
  // These are only suggestions, and the user can always type a name.
  const found = await call("secrets/tenants", { placement }, signal).catch(() => []);
  return [...new Set([...(own ? [own] : []), ...found])];
}

/**
 * @param {string} placement
 * @param {string[]} tenants
 */
function tenantTable(placement, tenants) {
  const list = pagedTable({
    label: "Tenants",
    keepsPlace: true,
    columns: [
      {
        title: "Tenant",
        kind: "name",
        cell: (tenant) => h("a", { href: url("secrets", { placement, tenant }) }, tenant),
      },
    ],
    fetchPage: pagesOf(tenants),
    empty: emptyState("Enter a tenant", "Secrets are listed for one tenant at a time."),
  });
  const caveat = "These tenants have keys that you may list. Others can have secrets too: enter their name above.";
  return [list, tenants.length > 0 && h("p", { class: "remarks muted" }, caveat)];
}

/**
 * @param {Search} search
 * @param {AbortSignal} signal
 */
async function results({ placement, tenant, folder, contains }, signal) {
  const scope = `${placement}/${tenant}`;
  /** @type {string[] | undefined} */
  const mounts = folder ? [folder] : await unlessDenied(call("secrets/mounts", { tenant: scope }, signal));
  const folders = mounts ?? ["secret"];
  /** @type {Set<string>} */
  const refused = new Set();
  const remarks = h("div", { class: "remarks" });
  const unknownMounts =
    "Only the mount secret is searched, because listing mounts requires manageMounts. Enter any other mount above.";
  /**
   * @param {Cursor | undefined} cursor
   * @param {number} limit
   * @returns {Promise<{rows: string[], next?: Cursor}>}
   */
  const takeStep = async (cursor, limit) => {
    const { place, after, examined: before } = cursor ?? { place: 0, examined: 0 };
    const fields = { folder: `${scope}/${folders[place]}`, contains, after, limit };
    /** @type {{rows: string[], next?: string, examined: number} | undefined} */
    const step = await unlessDenied(call("secrets/list", fields, signal));
    if (!step) refused.add(folders[place]);
    fill(
      remarks,
      !mounts && mark("lock", unknownMounts),
      refused.size > 0 && mark("lock", `No policy lets you list ${listed([...refused])}.`),
    );
    const examined = before + (step?.examined ?? 0);
    const rows = step?.rows ?? [];
    if (step?.next) return { rows, next: { place, after: step.next, examined } };
    return { rows, next: place + 1 < folders.length ? { place: place + 1, examined } : undefined };
  };
  /** @param {string} path */
  const target = (path) =>
    url(
      "secrets",
      path.endsWith("/") ? { placement, tenant, folder: path.slice(0, -1) } : { secret: `${scope}/${path}` },
    );
  const advice = folder.includes("/")
    ? h("a", { href: target(folder) }, `Open ${folder} as a secret`)
    : "Secrets that policies do not let you list are left out.";
  const list = pagedTable({
    label: "Secrets",
    keepsPlace: true,
    columns: [
      { title: "Path", kind: "name", cell: (path) => h("a", { href: target(path) }, path) },
      { title: "Kind", cell: (path) => (path.endsWith("/") ? "Folder" : "Secret") },
    ],
    fetchPage: inSteps(takeStep, ({ examined }) => `${count(examined, "path")} searched`),
    empty: emptyState(contains ? "No path matches" : "No secrets to show", advice),
  });
  return [list, remarks];
}
