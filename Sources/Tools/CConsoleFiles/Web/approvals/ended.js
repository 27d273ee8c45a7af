/** Requests that have ended. Nodes keep only the rejected ones for a while, so the rest comes from the audit log. */

import { CallError, call } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { listed, messageOf, timestamp } from "../lib/format.js";
import { field, searchForm, select } from "../lib/forms.js";
import { principal } from "../lib/rights.js";
import { navigate, url } from "../lib/router.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { badge, card, emptyState, notice, withCommands } from "../lib/ui.js";

/** @typedef {{kind: "wait" | "approval" | "rejection" | "use", request: string, approvers: string[], change: string}} Step */
/** @typedef {{time: number, principal: string, action: string, resource: string, step: Step}} Line */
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
  for (const { time, principal: caller, action, resource, step } of records.sort((a, b) => a.time - b.time)) {
    const request = Object.assign(entry(step.request), { time });
    for (const name of step.approvers) (step.kind === "rejection" ? request.rejectedBy : request.approvedBy).add(name);
    if (step.kind === "wait") {
      Object.assign(request, { action, requester: caller });
      request.change ||= [action, resource, step.change].filter(Boolean).join(" ");
    } else if (step.kind === "use") {
      Object.assign(request, { requester: caller, isUsed: true });
      request.change ||= `${action} ${resource}`;
    } else {
      request.change = step.change;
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
