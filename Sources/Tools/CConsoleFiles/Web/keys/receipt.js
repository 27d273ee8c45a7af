/** The receipts of a key's destroyed versions. */

import { call } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { REMNANTS, sentence, timestamp } from "../lib/format.js";
import { select } from "../lib/forms.js";
import { table } from "../lib/table.js";
import { button, card, emptyState, errorState, facts, load, mark, notice, saveFile } from "../lib/ui.js";
import { caller, moment } from "../lib/values.js";
import { releaseTable } from "./objects.js";

/** @typedef {import("./types.js").Receipt} Receipt */

/**
 * Every version can be asked for, because one that a restore has brought back looks like any other.
 * @param {import("./types.js").Key} key
 * @param {AbortSignal} signal
 */
export function receiptCard({ name, versions }, signal) {
  const newestFirst = [...versions].reverse();
  const ended = newestFirst.find(({ state }) => state === "destroyed" || state === "pending destruction");
  const choices = newestFirst.map(({ version, state }) => ({
    value: `${version}`,
    label: `Version ${version}, ${state}`,
  }));
  const chosen = select("version", choices, ended && `${ended.version}`);
  chosen.ariaLabel = "Version";
  const content = h(
    "div",
    {},
    emptyState("No version is destroyed", "A receipt begins when a destruction is scheduled."),
  );
  const show = () =>
    load(content, async () => {
      const fields = { key: name, version: Number(chosen.value) };
      const failure = h("div");
      const save = () =>
        call("keys/signed-receipt", fields, signal).then(
          (text) => {
            fill(failure);
            saveFile(`receipt-${name.replaceAll("/", "-")}-${fields.version}.html`, text);
          },
          (error) => fill(failure, errorState(error)),
        );
      const footer = h("footer", { class: "padded" }, button("Save a signed receipt", save));
      return [describe(await call("keys/receipt", fields, signal)), footer, failure];
    });
  if (ended) show();
  return card({ title: "Receipts", actions: [chosen, button("Show the receipt", show)] }, content);
}

/** @param {Receipt} receipt */
function describe(receipt) {
  const { broughtBack, destroyedBeforeRestore, destroyAfter, importedAt, imported } = receipt;
  const wasReleased = receipt.recordedReleases.length > 0;
  const restored =
    broughtBack &&
    notice(
      "warning",
      `${receipt.copyFrom ? "A new subscription" : "A restore"} brought this version back at ${timestamp(broughtBack)}`,
      `It had been destroyed ${destroyedBeforeRestore ? `at ${timestamp(destroyedBeforeRestore)}` : "earlier"}. Earlier receipts for it are void.`,
    );
  const dates = facts([
    ["Version", receipt.version],
    ["Made as", receipt.madeAs],
    ["Also made as this version, and not covered", receipt.otherVersions?.join(", ")],
    ["Unusable since", receipt.partners.length > 0 ? dateOrOpen(receipt.unusableSince) : moment(receipt.unusableSince)],
    [
      "Destroyed",
      receipt.destroyed ? moment(receipt.destroyed) : destroyAfter && ["Not before ", moment(destroyAfter)],
    ],
    ["Gone from every live store since", dateOrOpen(receipt.goneFromStoresSince)],
    ["Gone from every backup from", dateOrOpen(receipt.goneFromBackupsFrom)],
    ["Callers' caches may serve until", receipt.cached && dateOrOpen(receipt.cachesMayServeUntil)],
    ["Imported", importedAt ? moment(importedAt) : imported === null ? mark("unknown", "Not known") : "No"],
    ["Exported", sentence(receipt.exportSummary).replace(/^no\.$/, "No")],
    ["Given to partners", receipt.published !== "no" && sentence(receipt.publicationSummary)],
    ["Copy of", receipt.copyFrom && `${receipt.copyOf} at partner ${receipt.copyFrom}, which is not covered`],
    ["Released in the clear", receipt.releasable && (wasReleased ? "Yes" : mark("unknown", "None is on record"))],
    [
      "Other copies",
      (imported || receipt.exportCount > 0 || receipt.releasable) &&
        mark("warning", "The destruction does not affect copies outside the placement"),
    ],
  ]);
  const wipes = [
    ...receipt.holders.map((wipe) => ({
      ...wipe,
      who: wipe.node,
      what: `${wipe.incarnation === REMNANTS ? "remnants" : `disk ${wipe.incarnation}`} in ${wipe.region}`,
    })),
    ...receipt.custodians.map((wipe) => ({ ...wipe, who: wipe.custodian, what: "a custodian's shares" })),
  ];
  const wipeTable = table(
    "Wipes",
    [
      { title: "Held by", cell: ({ who, what }) => [caller(who), h("small", {}, what)] },
      {
        title: "Wipe",
        cell: ({ confirmed, attestedBy }) =>
          confirmed
            ? mark("good", [attestedBy ? ["Attested by ", caller(attestedBy), " "] : "Confirmed ", moment(confirmed)])
            : mark("unknown", "Not confirmed"),
      },
    ],
    wipes,
  );
  const exports = table(
    "Exports",
    [
      { title: "Exported", kind: "nowrap", cell: ({ exportedAt }) => moment(exportedAt) },
      { title: "Requester", kind: "name", cell: ({ requester }) => caller(requester) },
      { title: "Recipient (SHA-256)", kind: "name", cell: ({ recipient }) => recipient },
    ],
    receipt.recordedExports,
  );
  return [
    restored && h("div", { class: "padded" }, restored),
    h("div", { class: "split" }, dates, wipes.length > 0 && wipeTable),
    receipt.partners.length > 0 && partnerPart(receipt),
    receipt.recordedExports.length > 0 && exports,
    wasReleased && releaseTable(receipt.recordedReleases),
  ];
}

/** @param {import("./types.js").Time} time */
function dateOrOpen(time) {
  return time ? moment(time) : mark("unknown", "Not yet");
}

/** @param {Receipt} receipt */
function partnerPart({ partners, unusableHereSince, goneFromOwnStoresSince, goneFromOwnBackupsFrom }) {
  /**
   * @param {import("./types.js").Time} time
   * @param {import("./types.js").PartnerWipe} line
   */
  const declared = (time, { attestedBy }) => [
    dateOrOpen(time),
    time && h("small", {}, attestedBy ? ["Attested by ", caller(attestedBy)] : "As declared by the partner"),
  ];
  /** @param {import("./types.js").PartnerWipe} line */
  const unusable = (line) => {
    if (line.unusableByLease) return [moment(line.unusableSince), h("small", {}, "Its lease had ended")];
    const lease = !line.unusableSince && line.leaseEnds && h("small", {}, "Its lease ends ", moment(line.leaseEnds));
    return [declared(line.unusableSince, line), lease];
  };
  const lines = table(
    "Partners' wipes",
    [
      { title: "Partner", cell: ({ partner, trustDomain }) => [partner, h("small", {}, trustDomain)] },
      {
        title: "Given the version",
        cell: ({ delivered, assumed }) => [moment(delivered), assumed && h("small", {}, "Assumed, not on record")],
      },
      { title: "Unusable there since", cell: unusable },
      { title: "Gone from its live stores since", cell: (line) => declared(line.goneFromStoresSince, line) },
      { title: "Gone from its backups from", cell: (line) => declared(line.goneFromBackupsFrom, line) },
    ],
    partners,
  );
  const warning = notice("info", "The dates above rest on the word of partners", "This federation vouches for these:");
  const own = facts([
    ["Unusable here since", moment(unusableHereSince)],
    ["Gone from its own live stores since", dateOrOpen(goneFromOwnStoresSince)],
    ["Gone from its own backups from", dateOrOpen(goneFromOwnBackupsFrom)],
  ]);
  return [h("div", { class: "padded" }, warning), own, lines];
}
