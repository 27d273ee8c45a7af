import { call } from "../lib/api.js";
import { commandBlock } from "../lib/change.js";
import { h } from "../lib/dom.js";
import { count, listed, sentence, timestamp } from "../lib/format.js";
import { table } from "../lib/table.js";
import { button, card, emptyState, load, mark, notice } from "../lib/ui.js";
import { absent } from "../lib/values.js";

/**
 * @typedef {object} Verdict
 * @property {string} node
 * @property {number} prunedThrough
 * @property {string} [prunedBefore]
 * @property {number} provenThrough
 * @property {number} proven
 * @property {number} unproven
 * @property {string} [fault]
 * @property {string[]} notes
 */

/**
 * Such a fault says nothing about the log itself.
 * @param {Verdict} verdict
 */
const isUnread = ({ fault = "" }) =>
  /^(unreachable|deadlineExceeded|overloaded|sealed|stale|permissionDenied):/.test(fault);

/**
 * @param {string} placement
 * @param {AbortSignal} signal
 */
export function verification(placement, signal) {
  const advice =
    "Verifying reads every holder's whole log, and compares it with the heads that the holders have signed.";
  const content = h("div", {}, emptyState("Not verified yet", advice));
  const verify = () =>
    load(content, async () => {
      start.disabled = true;
      const verdicts = await call("audit/verify", { placement }, signal).finally(() => {
        start.disabled = false;
      });
      return [h("div", { class: "padded", role: "status" }, summary(verdicts)), verdictTable(verdicts)];
    });
  const start = button("Verify now", verify, "primary");
  return [
    card({ title: `The logs of placement ${placement}`, actions: start }, content),
    commandBlock(["audit", "verify", placement]),
  ];
}

/** @param {Verdict[]} verdicts */
function summary(verdicts) {
  /** @param {Verdict[]} some */
  const nodes = (some) => listed(some.map(({ node }) => node));
  const unread = verdicts.filter(isUnread);
  const failed = verdicts.filter((verdict) => verdict.fault && !isUnread(verdict));
  const when = `Checked at ${timestamp(Date.now())}.`;
  if (failed.length > 0) return notice("bad", `Verification failed for ${nodes(failed)}`, when);
  if (unread.length > 0) return notice("warning", `Incomplete: ${nodes(unread)} could not be examined`, when);
  const reach = "Records after a log's last signed head are not proven yet.";
  return notice("good", "Every holder's log matches its signed heads", `${when} ${reach}`);
}

/** @param {Verdict[]} verdicts */
function verdictTable(verdicts) {
  /** @param {(verdict: Verdict) => number} figure */
  const ifRead = (figure) => (/** @type {Verdict} */ verdict) =>
    isUnread(verdict) ? absent() : count(figure(verdict));
  return table(
    "Verdicts",
    [
      { title: "Node", kind: "nowrap", cell: ({ node }) => node },
      { title: "Result", cell: result },
      { title: "Proven records", kind: "number", cell: ifRead(({ proven }) => proven) },
      { title: "Not proven yet", kind: "number", cell: ifRead(({ unproven }) => unproven) },
      { title: "Proven through record", kind: "number", cell: ifRead(({ provenThrough }) => provenThrough) },
    ],
    verdicts,
  );
}

/** @param {Verdict} verdict */
function result(verdict) {
  const { fault, notes, prunedThrough, prunedBefore } = verdict;
  const before = prunedBefore ? `, before ${timestamp(prunedBefore)}` : "";
  const remarks = [fault, ...notes, prunedThrough > 0 && `pruned through record ${count(prunedThrough)}${before}`];
  const intact = mark("good", prunedThrough > 0 ? "Intact since it was pruned" : "Intact");
  return [
    isUnread(verdict) ? mark("unknown", "Not examined") : fault ? mark("bad", "Failed") : intact,
    remarks.map((remark) => remark && h("small", {}, sentence(remark))),
  ];
}
