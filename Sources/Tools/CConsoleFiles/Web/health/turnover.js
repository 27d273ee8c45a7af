import { commandBlock } from "../lib/change.js";
import { h } from "../lib/dom.js";
import { count, listed, REMNANTS, timestamp } from "../lib/format.js";
import { principal } from "../lib/rights.js";
import { url } from "../lib/router.js";
import { table } from "../lib/table.js";
import { ago, card, facts, mark } from "../lib/ui.js";
import { eachPlacement, onePlacement } from "./placements.js";

/** @typedef {{epoch: number, phase: string, activated: string | null, tenantKeys: number, waitsFor: string[]}} Epoch */
/**
 * @typedef {object} Wipe
 * @property {string} node
 * @property {number} incarnation
 * @property {string} region
 * @property {string | null} confirmed
 * @property {string | null} attestedBy
 */
/**
 * @typedef {object} Status
 * @property {boolean} complete
 * @property {string} epochPeriod
 * @property {string} backupRetention
 * @property {string | null} auditRetention
 * @property {Epoch[]} epochs
 * @property {Wipe[]} formerHolders
 */

/** @param {Status} status */
function progress({ complete, epochs }) {
  if (complete) return mark("good", "Complete");
  const awaited = [...new Set(epochs.flatMap(({ waitsFor }) => waitsFor))];
  return [mark("info", "Under way"), awaited.length > 0 && h("small", {}, `waits for ${listed(awaited)}`)];
}

/** @param {Status} status */
function currentEpoch({ epochs }) {
  const current = epochs.find(({ phase }) => phase === "current");
  return current ? [current.epoch, current.activated && [", activated ", ago(current.activated)]] : "none";
}

/** @param {Status} status */
function wipes({ formerHolders }) {
  const open = formerHolders.filter(({ confirmed }) => !confirmed).map(({ node }) => node);
  if (open.length > 0) return mark("warning", `No wipe confirmed by ${listed(open)}`);
  return formerHolders.length > 0 ? mark("good", `${count(formerHolders.length, "disk")} wiped`) : "none";
}

/** @param {import("../lib/router.js").Page} page */
export async function turnover(page) {
  const chosen = page.query.get("placement");
  if (chosen) return details(await onePlacement("turnover", chosen, page.signal), chosen);
  const remark = "Turnover replaces a placement's epoch key. It is complete when every holder has wiped the old one.";
  return [
    await eachPlacement(page, "turnover", "Turnover", [
      { title: "Turnover", kind: "nowrap", cell: progress },
      { title: "Current epoch", kind: "nowrap", cell: currentEpoch },
      { title: "Replaced every", cell: (status) => status.epochPeriod },
      { title: "Former holders", cell: wipes },
    ]),
    h("p", { class: "muted" }, remark),
  ];
}

/**
 * @param {Status} status
 * @param {string} placement
 */
function details(status, placement) {
  /** @type {import("../lib/table.js").Column<Epoch>[]} */
  const epochs = [
    { title: "Epoch", cell: (row) => row.epoch },
    { title: "Phase", cell: (row) => row.phase },
    { title: "Activated", kind: "nowrap", cell: (row) => (row.activated ? timestamp(row.activated) : "not yet") },
    { title: "Waits for", cell: (row) => row.waitsFor.join(", ") || "nobody" },
    { title: "Tenant keys", kind: "number", cell: (row) => count(row.tenantKeys) },
  ];
  /** @param {Wipe} row */
  const wipe = ({ confirmed, attestedBy }) =>
    confirmed
      ? mark("good", [
          attestedBy ? ["Attested by ", principal(attestedBy)] : "Confirmed",
          ` at ${timestamp(confirmed)}`,
        ])
      : mark("warning", "Not confirmed");
  /** @type {import("../lib/table.js").Column<Wipe>[]} */
  const holders = [
    { title: "Node", cell: (row) => row.node },
    { title: "Incarnation", cell: (row) => (row.incarnation === REMNANTS ? "remnants" : row.incarnation) },
    { title: "Region", cell: (row) => row.region },
    { title: "Wipe", cell: wipe },
  ];
  return [
    card(
      {
        title: `Turnover of ${placement}`,
        actions: h("a", { href: url("health", { view: "turnover" }) }, "All placements"),
      },
      facts([
        ["Turnover", progress(status)],
        ["Epoch period", status.epochPeriod],
        ["Backup retention", status.backupRetention],
        ["Minimum audit retention", status.auditRetention ?? mark("unknown", "Not known")],
      ]),
      table("Epochs", epochs, status.epochs),
    ),
    status.formerHolders.length > 0 &&
      card({ title: "Former holders" }, table("Former holders", holders, status.formerHolders)),
    commandBlock(["placement", "epochs", placement]),
  ];
}
