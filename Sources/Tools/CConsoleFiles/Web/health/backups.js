import { commandBlock } from "../lib/change.js";
import { h } from "../lib/dom.js";
import { timestamp } from "../lib/format.js";
import { principal } from "../lib/rights.js";
import { url } from "../lib/router.js";
import { pagedTable, pagesOf, table } from "../lib/table.js";
import { ago, card, facts, load, mark } from "../lib/ui.js";
import { askDoctor, byUrgency, verdict } from "./doctor.js";
import { eachPlacement, onePlacement } from "./placements.js";

/** @typedef {{custodian: string, state: string, checked: string | null}} ShareReport */
/** @typedef {{epoch: number, wipeAfter: string | null, needed: boolean, reports: ShareReport[]}} Shares */
/**
 * @typedef {object} Status
 * @property {number} required
 * @property {{principal: string, fingerprint: string}[]} custodians
 * @property {{location: string, jurisdictions: string[], signedBy: string}[]} destinations
 * @property {string | null} lastBackup
 * @property {string | null} interval
 * @property {Shares[]} shares
 */

/** @param {Status} status */
const schedule = ({ interval }) => (interval ? `every ${interval}` : "none");
/** @param {Status} status */
const custody = ({ required, custodians }) => (custodians.length > 0 ? `${required} of ${custodians.length}` : "none");

/** @param {import("../lib/router.js").Page} page */
export async function backups(page) {
  // The holders may answer although the doctor does not, so its failure only leaves the verdicts unknown.
  const report = askDoctor(page.signal).catch(() => undefined);
  /** @param {string} placement */
  const verdicts = (placement) =>
    load(h("div", { class: "verdicts" }), async () => {
      const all = (await report)?.findings ?? [];
      const own = all.filter((one) => one.placement === placement && ["backup", "shares"].includes(one.check));
      return own.length > 0 ? byUrgency(own).map(verdict) : mark("unknown", "Not known");
    });
  const chosen = page.query.get("placement");
  if (chosen) return details(await onePlacement("backups", chosen, page.signal), chosen, verdicts(chosen));
  return eachPlacement(
    page,
    "backups",
    "Backups",
    [
      {
        title: "Newest backup",
        kind: "nowrap",
        cell: (status) => (status.lastBackup ? ago(status.lastBackup) : "none"),
      },
      { title: "Schedule", kind: "nowrap", cell: schedule },
      { title: "Custodians", kind: "nowrap", cell: custody },
      { title: "The doctor's findings", cell: (_, placement) => verdicts(placement) },
    ],
    verdicts,
  );
}

/**
 * @param {Status} status
 * @param {string} placement
 * @param {HTMLElement} verdicts
 */
function details(status, placement, verdicts) {
  const { custodians, destinations, lastBackup } = status;
  return [
    card(
      {
        title: `Backups of ${placement}`,
        actions: h("a", { href: url("health", { view: "backups" }) }, "All placements"),
      },
      facts([
        ["Newest backup", lastBackup ? [timestamp(lastBackup), ", ", ago(lastBackup)] : "none"],
        ["Schedule", schedule(status)],
        ["Custodians required", custody(status)],
        ["The doctor's findings", verdicts],
      ]),
    ),
    custodians.length > 0 &&
      card(
        { title: "Custodians" },
        table(
          "Custodians",
          [
            { title: "Custodian", kind: "name", cell: (row) => row.principal },
            { title: "Fingerprint of the key (SHA-256)", kind: "name", cell: (row) => row.fingerprint },
          ],
          custodians,
        ),
      ),
    destinations.length > 0 &&
      card(
        { title: "Destinations" },
        table(
          "Destinations",
          [
            { title: "Location", kind: "name", cell: (row) => row.location },
            { title: "Declared to be under", cell: (row) => row.jurisdictions.join(", ") },
            { title: "Signed by", kind: "nowrap", cell: (row) => principal(row.signedBy) },
          ],
          destinations,
        ),
      ),
    status.shares.length > 0 && card({ title: "Shares" }, shareTable(status.shares)),
    commandBlock(["backup", "status", placement]),
  ];
}

/** @param {Shares[]} shares the oldest first */
function shareTable(shares) {
  /** @param {ShareReport} report */
  const finding = ({ custodian, state, checked }) =>
    h(
      "div",
      { class: "verdict" },
      state === "unreported"
        ? mark("unknown", "Not known")
        : mark(state === "missing" ? "bad" : "good", state === "missing" ? "Missing" : "Present"),
      h("div", {}, principal(custodian), checked && [", checked ", ago(checked)]),
    );
  return pagedTable({
    label: "Shares",
    columns: [
      { title: "Epoch", cell: (row) => row.epoch },
      { title: "Newest backup needs them", cell: (row) => (row.needed ? "yes" : "no") },
      { title: "Wipe after", kind: "nowrap", cell: (row) => (row.wipeAfter ? timestamp(row.wipeAfter) : "no date") },
      { title: "What custodians have reported", kind: "nowrap", cell: (row) => row.reports.map(finding) },
    ],
    empty: "",
    fetchPage: pagesOf([...shares].reverse(), 10),
  });
}
