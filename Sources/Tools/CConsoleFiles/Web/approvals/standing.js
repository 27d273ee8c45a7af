import { badge } from "../lib/ui.js";

/** @typedef {{principal: string, fingerprint: string, isOwn: boolean}} Approver */
/**
 * @typedef {object} Request
 * @property {string} id
 * @property {string} state
 * @property {number} required
 * @property {string[]} approvedBy
 * @property {string[]} rejectedBy
 * @property {string} requester
 * @property {string} change
 * @property {string | null} expires
 * @property {string | null} text
 */
/**
 * @typedef {object} Overview
 * @property {number} required
 * @property {number} version
 * @property {Approver[]} approvers
 * @property {Request[]} requests
 * @property {boolean} isRuleHeldBack
 */

/** @param {Request} request */
export function standing({ state }) {
  if (state === "approved") return badge("good", "Approved");
  if (state === "rejected") return badge("bad", "Rejected");
  return state === "pending" ? badge("info", "Waiting") : badge("unknown", state);
}
