/** Requests that have ended. Nodes keep only the rejected ones for a while, so the rest comes from the audit log. */

import { CallError, call } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { listed, messageOf, timestamp } from "../lib/format.js";
import { field, searchForm, select } from "../lib/forms.js";
import { principal } from "../lib/rights.js";
import { navigate, url } from "../lib/router.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { badge, card, emptyState, notice, withCommands } from "../lib/ui.js";

/** @typedef {{time: number, principal: string, action: string, resource: string, outcome: string, effect: string}} Line */
/** @typedef {{records: Line[], unread: string[], isCut: boolean}} History */
/**
 * @typedef {object} Ended
 * @property {string} id
 * @property {string} change
 * @property {string} [requester]
 * @property {string} [action]
 * @property {number} [time] of its latest record
 * @property {boolean} [isUsed]
 * @property {boolean} [hasText] whether the nodes still have the request
 * @property {Set<string>} approvedBy
 * @property {Set<string>} rejectedBy
 */

// Records keep these words in every release.
const WAITING = /^request ([0-9a-f]{64}) has \d+ of \d+ approvals(?:: (.*))?/s;
const VOTE = /^(approval|rejection) of request ([0-9a-f]{64}) by (\S+): (.*)/s;
const USE = /(?:^|; )approved in request ([0-9a-f]{64}) by \[([^\]"]*)\]$/;

const PERIODS = [1, 7, 30, 90, 400];

/**
 * @param {import("../lib/router.js").Page} page
 * @param {string} placement
 * @param {import("./standing.js").Overview} overview
 */
export async function endedRequests({ query, signal }, placement, { requests }) {
  const days = PERIODS.find((period) => String(period) === query.get("days")) ?? 7;
  /** @type {History} */
  let history = { records: [], unread: [], isCut: false };
  let failure;
  try {
    history = await call("approvals/history", { placement, days }, signal);
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    failure = notice(
      error.code === "permissionDenied" ? "lock" : "unknown",
      "Only recently rejected requests are shown",
      "The others are known from the audit log alone, which could not be read.",
      h("span", { class: "muted" }, withCommands(messageOf(error))),
    );
  }
  const periods = PERIODS.map((period) => ({
    value: String(period),
    label: period > 1 ? `${period} days` : "24 hours",
  }));
  return [
    failure,
    history.unread.length > 0 &&
      notice("unknown", "The list may be incomplete", `The audit log of ${listed(history.unread)} could not be read.`),
    history.isCut && notice("unknown", "Older requests are left out", "The period has too many records for this list."),
    card(
      {},
      searchForm(
        "Show",
        (values) => navigate(url("approvals", { view: "ended", placement, ...values })),
        field("In the last", select("days", periods, String(days))),
      ),
      pagedTable({
        label: "Ended requests",
        columns: columns(placement),
        empty: emptyState("No ended requests are known"),
        fetchPage: pagesOf(ended(history.records, requests)),
      }),
    ),
    h(
      "p",
      { class: "muted" },
      "This list comes from the holders' audit logs, which do not keep the signed text. A request without a use on " +
        "record has usually expired, or was closed by a change of the approvers.",
    ),
  ];
}

/**
 * The requests of the records that are no longer open, the latest first.
 * @param {Line[]} records
 * @param {import("./standing.js").Request[]} present what the nodes still have
 */
function ended(records, present) {
  /** @type {Map<string, Ended>} */
  const found = new Map();
  /** @param {string} id */
  const entry = (id) => {
    const known = found.get(id) ?? { id, change: "", approvedBy: new Set(), rejectedBy: new Set() };
    found.set(id, known);
    return known;
  };
  for (const { time, principal: caller, action, resource, outcome, effect } of records.sort(
    (a, b) => a.time - b.time,
  )) {
    const waiting = outcome === "approvalRequired" && WAITING.exec(effect);
    const vote = outcome === "ok" && action === "approve" && VOTE.exec(effect);
    const use = outcome === "ok" && !vote && USE.exec(effect);
    if (waiting) {
      const request = Object.assign(entry(waiting[1]), { time, action, requester: caller });
      request.change ||= [action, resource, waiting[2]?.split("; ")[0]].filter(Boolean).join(" ");
    } else if (vote) {
      const request = Object.assign(entry(vote[2]), { time, change: vote[4] });
      (vote[1] === "approval" ? request.approvedBy : request.rejectedBy).add(vote[3]);
    } else if (use) {
      const request = Object.assign(entry(use[1]), { time, requester: caller, isUsed: true });
      request.change ||= `${action} ${resource}`;
      for (const name of use[2].split(", ")) request.approvedBy.add(name);
    }
  }
  for (const { id, state, change, requester, approvedBy, rejectedBy } of present) {
    const votes = { approvedBy: new Set(approvedBy), rejectedBy: new Set(rejectedBy) };
    if (state === "rejected") Object.assign(entry(id), { change, requester, hasText: true }, votes);
    else found.delete(id);
  }
  return [...found.values()].sort((one, other) => (other.time ?? 0) - (one.time ?? 0));
}

/**
 * @param {string} placement
 * @returns {import("../lib/table.js").Column<Ended>[]}
 */
function columns(placement) {
  /** @param {Ended} row */
  const outcome = ({ isUsed, rejectedBy }) => {
    if (isUsed) return badge("good", "Carried out");
    return rejectedBy.size > 0 ? badge("bad", "Rejected") : badge("unknown", "No use on record");
  };
  /**
   * @param {string} verb
   * @param {Set<string>} names
   */
  const votes = (verb, names) => [...names].map((name) => h("div", {}, `${verb} by `, principal(name)));
  return [
    {
      title: "Change",
      kind: "name",
      cell: ({ id, change, hasText }) =>
        hasText ? h("a", { href: url("approvals", { placement, request: id }) }, change) : change,
    },
    { title: "Outcome", cell: outcome },
    {
      title: "Votes",
      kind: "nowrap",
      cell: ({ approvedBy, rejectedBy }) =>
        approvedBy.size + rejectedBy.size > 0 ? [votes("approved", approvedBy), votes("rejected", rejectedBy)] : "none",
    },
    { title: "Requester", kind: "nowrap", cell: ({ requester }) => (requester ? principal(requester) : "unknown") },
    { title: "Last record", kind: "nowrap", cell: ({ time }) => (time ? timestamp(time) : "unknown") },
    { title: "ID", kind: "nowrap", cell: ({ id }) => h("code", { title: id }, `${id.slice(0, 12)}…`) },
  ];
}
