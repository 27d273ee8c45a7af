/** The page of one key. */

import { CallError, call } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { count, listed, sentence } from "../lib/format.js";
import { url } from "../lib/router.js";
import { pagedTable, pagesOf, table } from "../lib/table.js";
import {
  ago,
  badge,
  button,
  card,
  emptyState,
  facts,
  load,
  loadingState,
  notice,
  pageHeader,
  withCommands,
} from "../lib/ui.js";
import { absent, caller, chips, fixed, moment, trail, unlessDenied } from "../lib/values.js";
import { publicationTable } from "../partners/publications.js";
import { disable, enable, remainderNotice, rotate } from "./changes.js";
import { objectCards, releaseCard } from "./objects.js";
import { receiptCard } from "./receipt.js";
import { canRotate, neededVersions, needs, rotationRule, stateBadge } from "./words.js";

/** @typedef {import("./types.js").Key} Key */
/** @typedef {import("./types.js").Version} Version */
/** @typedef {import("./types.js").Usage} Usage */
/** @typedef {import("./types.js").Grant} Grant */

const ROWS = 10;

/**
 * @param {import("../lib/router.js").Page} page
 * @param {string} name
 */
export async function showKey({ root, signal }, name) {
  const [placement, tenant] = name.split("/");
  const path = trail([
    { title: "Keys", href: url("keys") },
    { title: placement, href: url("keys", { placement }) },
    ...(tenant ? [{ title: tenant, href: url("keys", { placement, begins: `${tenant}/` }) }] : []),
  ]);
  const loading = loadingState();
  fill(root, path, pageHeader(name, ""), loading);
  const { key, isConfirmed } = /** @type {{key: Key, isConfirmed: boolean}} */ (
    await call("keys/show", { key: name }, signal).finally(() => loading.remove())
  );
  let knowsClusters = false;
  const clusters = h("div");
  const usage = load(h("div"), async () => {
    fill(clusters, clusterTable(key, false));
    /** @type {Usage | undefined} */
    const found = await unlessDenied(call("keys/usage", { key: key.name }, signal));
    knowsClusters = Boolean(found);
    fill(clusters, clusterTable(key, knowsClusters));
    return found ? usageTables(found) : emptyState("Not shown to you", "Usage requires the action getKeyUsage.");
  });
  const grants = load(h("div"), async () => {
    /** @type {Grant[] | undefined} */
    const found = await unlessDenied(call("keys/grants", { key: key.name }, signal));
    return found ? grantTable(found) : emptyState("Not shown to you", "Grants require the action listGrants.");
  });
  const publications =
    key.exportable &&
    load(h("div"), async () => {
      const found = await publicationsOf(key, signal);
      return found ? publicationTable(found, false) : emptyState("Not shown to you", "Publications require listKeys.");
    });
  const hasEnded = ["destroyed", "pending destruction"].includes(key.state);
  const records = url("audit", { placement, tenant, key: key.name.split("/")[2] });
  fill(
    root,
    path,
    pageHeader(
      [key.name, " ", stateBadge(key.state)],
      key.description,
      h("a", { href: records, class: "beside" }, "Audit records"),
      !hasEnded && key.enabled && canRotate(key) && button("Rotate…", () => rotate(key)),
      !hasEnded && key.enabled && button("Disable…", () => disable(key, knowsClusters)),
      !hasEnded && !key.enabled && button("Enable…", () => enable(key), "primary"),
    ),
    warnings(key, name, isConfirmed),
    key.mayStillServe && remainderNotice("What was taken out of use may still serve", key.mayStillServe),
    h(
      "div",
      { class: "columns even" },
      card({ title: "Properties" }, properties(key)),
      card({ title: "Kubernetes clusters" }, clusters),
    ),
    card({ title: "Versions" }, versionTable(key)),
    publications && card({ title: "Partners" }, publications),
    key.certificates && card({ title: "Certificates" }, certificateTable(key.certificates)),
    objectCards(key),
    releaseCard(key),
    card({ title: "Usage" }, usage),
    card({ title: "Grants" }, grants),
    receiptCard(key, signal),
  );
}

/**
 * Undefined if the user may not list the key.
 * @param {Key} key
 * @param {AbortSignal} signal
 * @returns {Promise<import("../partners/publications.js").Publications | undefined>}
 */
async function publicationsOf({ name }, signal) {
  /** @type {import("../partners/publications.js").Publications | undefined} */
  const found = await unlessDenied(call("partners/publications", { prefix: name }, signal)).catch((error) => {
    // Nodes of 0.2 publish nothing.
    if (error instanceof CallError && error.code === "unsupported") return { rows: [], warnings: [] };
    throw error;
  });
  return found && { ...found, rows: found.rows.filter(({ key }) => key === name) };
}

/**
 * @param {Key} key
 * @param {string} asked
 * @param {boolean} isConfirmed
 */
function warnings(key, asked, isConfirmed) {
  const newest = key.versions.at(-1);
  const risks = (key.clusters ?? []).flatMap((cluster) => cluster.warnings);
  return [
    !isConfirmed &&
      notice(
        "unknown",
        "No quorum has confirmed this",
        "It is the key as one holder has it, which may be out of date.",
      ),
    asked !== key.name && notice("info", `${asked} is an alias of this key`),
    risks.length > 0 &&
      notice("warning", "A Kubernetes cluster is at risk", ...risks.map((risk) => withCommands(`${risk}.`))),
    key.origin &&
      notice(
        "info",
        `This is a copy of ${key.origin.source}, from partner ${key.origin.partner}`,
        "Its owner rotates and destroys it. It serves only while its lease lasts, and backups leave it out.",
      ),
    key.awaitsPartners &&
      notice(
        "info",
        `Version ${newest?.version} is pending, because a partner does not have it yet`,
        withCommands(
          "It waits until that partner has it, or its lease ends. `claviger key rotate --without-partners` does not wait.",
        ),
      ),
    newest?.state === "pending" &&
      !key.awaitsPartners &&
      notice(
        "info",
        `Version ${newest.version} is pending, because a holder does not answer`,
        "It comes into use automatically when every holder has received it, or is too stale to serve requests.",
      ),
  ];
}

/** @param {Key} key */
function properties(key) {
  const origin = key.origin ? `Copied from ${key.origin.partner}` : key.imported ? "Imported" : "Generated here";
  return facts([
    ["Algorithm", `${key.algorithm}, for the purpose ${key.purpose}`],
    ["Origin", `${origin}, ${key.exportable ? "exportable" : "not exportable"}`],
    ["Published for", key.origin?.actions.join(", ")],
    ["Lease ends", key.origin && moment(key.origin.leaseEnds)],
    ["Releasable", key.kmipId && (key.releasable ? "Yes: KMIP clients can fetch it in the clear" : "No")],
    ["Rotation", rotationRule(key)],
    ["Oldest usable version", key.floor],
    ["Created", moment(key.created)],
    ["Generation", key.generation],
    ["ID", fixed(key.id)],
    ["ARN", fixed(key.arn)],
    ["PKCS #11 label", key.objectLabel],
    ["PKCS #11 ID", key.objectId && fixed(key.objectId)],
    ["Tags", chips(key.tags) ?? absent()],
  ]);
}

/** @param {Key} key */
function versionTable({ versions, primaryVersion, clusters = [] }) {
  /** @type {[string, Exclude<keyof Version, "version" | "state" | "madeAs">][]} */
  const times = [
    ["Created", "created"],
    ["Activated", "activated"],
    ["Deactivated", "deactivated"],
    ["Compromised", "compromised"],
    ["Expires", "expires"],
    ["Destroy after", "destroyAfter"],
    ["Destroyed", "destroyed"],
  ];
  /** @param {Version} row */
  const users = ({ version, madeAs }) =>
    clusters.filter((record) => needs(record, madeAs ?? version)).map(({ cluster }) => cluster);
  /** @type {import("../lib/table.js").Column<Version>[]} */
  const columns = [
    {
      title: "Version",
      kind: "nowrap",
      cell: ({ version }) => [version, version === primaryVersion && [" ", badge("plain", "primary")]],
    },
    { title: "State", cell: ({ state }) => stateBadge(state) },
  ];
  for (const [title, name] of times) {
    if (versions.some((row) => row[name])) columns.push({ title, kind: "nowrap", cell: (row) => moment(row[name]) });
  }
  if (versions.some((row) => row.madeAs)) columns.push({ title: "Made as", cell: (row) => row.madeAs ?? absent() });
  if (clusters.length > 0) columns.push({ title: "Needed by", cell: (row) => listed(users(row)) || absent() });
  return pagedTable({ label: "Versions", columns, fetchPage: pagesOf([...versions].reverse(), ROWS), empty: null });
}

/**
 * @param {Key} key
 * @param {boolean} isKnown
 */
function clusterTable({ clusters }, isKnown) {
  if (!clusters && !isKnown) return emptyState("Not known", "The records of clusters require the action getKeyUsage.");
  if (!clusters) {
    const advice = "Only clusters that `claviger kubernetes inspect` has recorded are known.";
    return emptyState("No cluster is recorded", withCommands(advice));
  }
  return table(
    "Kubernetes clusters",
    [
      { title: "Cluster", cell: ({ cluster, source }) => [cluster, h("small", {}, source)] },
      { title: "Needs versions", cell: neededVersions },
      {
        title: "Objects",
        kind: "number",
        cell: ({ counts }) => count(counts.reduce((sum, { objects }) => sum + objects, 0)),
      },
      { title: "Inspected", kind: "nowrap", cell: ({ inspected }) => (inspected ? ago(inspected) : absent()) },
    ],
    clusters,
  );
}

/** @param {import("./types.js").Certificate[]} certificates */
function certificateTable(certificates) {
  return table(
    "Certificates",
    [
      { title: "Version", cell: ({ version }) => version },
      { title: "Subject", kind: "name", cell: ({ subject, sha256 }) => [subject, h("small", {}, `SHA-256 ${sha256}`)] },
      { title: "Issuer", kind: "name", cell: ({ issuer }) => issuer },
      { title: "Expires", kind: "nowrap", cell: ({ notAfter }) => moment(notAfter) },
    ],
    certificates,
  );
}

/** @param {Usage} usage */
function usageTables({ callers, totals, silentHolders }) {
  const gap =
    silentHolders.length > 0 &&
    notice("unknown", `No answer from ${listed(silentHolders)}`, "The latest uses there may be missing.");
  const lastUses = pagedTable({
    label: "Last uses",
    columns: [
      { title: "Caller", kind: "name", cell: ({ principal }) => caller(principal) },
      { title: "Version", kind: "number", cell: ({ version }) => version },
      { title: "Region", kind: "nowrap", cell: ({ region }) => region },
      { title: "Last used", kind: "nowrap", cell: ({ lastUsed }) => moment(lastUsed) },
    ],
    fetchPage: pagesOf(callers, ROWS),
    empty: emptyState("No use has been recorded"),
  });
  const sums = pagedTable({
    label: "Totals",
    columns: [
      { title: "Version", cell: ({ version }) => version },
      { title: "Encrypted or signed", kind: "number", cell: ({ uses }) => count(uses, "time") },
      { title: "Bytes", kind: "number", cell: ({ bytes }) => count(bytes) },
    ],
    fetchPage: pagesOf(
      [...totals].sort((a, b) => b.version - a.version),
      ROWS,
    ),
    empty: null,
  });
  return [gap && h("div", { class: "padded" }, gap), h("div", { class: "split" }, lastUses, totals.length > 0 && sums)];
}

/** @param {Grant[]} grants */
function grantTable(grants) {
  /** @type {Record<string, import("../lib/ui.js").Tone>} */
  const tones = { active: "good", limited: "warning", inactive: "lock" };
  return pagedTable({
    label: "Grants",
    columns: [
      { title: "Principal", kind: "name", cell: ({ principal, id }) => [caller(principal), h("small", {}, id)] },
      {
        title: "Status",
        cell: ({ status = "unknown", cause }) => [
          badge(tones[status] ?? "unknown", status),
          cause && h("small", {}, sentence(cause)),
        ],
      },
      { title: "Actions", cell: ({ actions }) => actions.join(", ") },
      {
        title: "Context",
        cell: ({ context, exactContext }) => [
          exactContext && "exactly ",
          chips(context) ?? (exactContext ? "none" : "any"),
        ],
      },
      { title: "Until", kind: "nowrap", cell: ({ until }) => moment(until) },
      {
        title: "Issuer",
        kind: "name",
        cell: ({ issuer, delegated }) => [caller(issuer), delegated && h("small", {}, "delegated")],
      },
    ],
    fetchPage: pagesOf(grants, ROWS),
    empty: emptyState("No grants", "Only policies give rights on this key."),
  });
}
