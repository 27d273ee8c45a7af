/** Shows events, each of which stands for the records that the holders have of one call. */

import { h } from "../lib/dom.js";
import { count, duration, listed, sentence } from "../lib/format.js";
import { button, codeBlock, facts, mark, notice } from "../lib/ui.js";
import { absent, caller, copyButton, fixed } from "../lib/values.js";

/** @typedef {{id: string, json: string}} Line */
/** @typedef {{node: string, placement: string, code: string, message: string}} Missing */
/** @typedef {{log: string, sequence: number}} Place */
/**
 * @typedef {"time" | "timeNanoseconds" | "action" | "placement" | "tenant" | "keyName" | "keyID" | "principal"
 *   | "authentication" | "source" | "door" | "requestID" | "decision" | "outcome" | "effect" | "contextDigest"
 *   | "node" | "region"} TextField
 */
/** @typedef {"keyVersion" | "bytesIn" | "bytesOut" | "latencyNanoseconds"} NumberField */
/**
 * @typedef {Line & Record<TextField, string> & Record<NumberField, number>
 *   & {rules: string[], records: Place[], traceparent?: string}} Event
 */

/**
 * @param {Line} line
 * @returns {Event}
 */
export function eventOf(line) {
  return { ...JSON.parse(line.json), ...line };
}

/** @param {Event} event */
const timeOf = ({ time }) => time.replace("T", " ").replace("Z", "");

/** @param {Event} event */
const resourceOf = ({ placement, tenant, keyName }) => [placement, tenant, keyName].filter(Boolean).join("/");

/**
 * The record of a change that failed says what the change would have done.
 * @param {Event} event
 */
function effectOf({ effect, outcome }) {
  if (outcome === "ok") return effect;
  return [h("strong", {}, outcome === "outcomeUnknown" ? "Not confirmed: " : "Did not succeed: "), effect];
}

/** @param {Event} event */
function outcomeOf({ outcome, decision }) {
  if (outcome === "ok") return mark("good", outcome);
  if (decision === "deny") return mark("lock", outcome);
  return mark(outcome === "approvalRequired" ? "info" : "warning", outcome);
}

/** @type {import("../lib/table.js").Column<Event>[]} */
export const COLUMNS = [
  { title: "Time (UTC)", kind: "nowrap", cell: (event) => button(timeOf(event), () => showDetails(event), "quiet") },
  { title: "Action", cell: ({ action }) => action },
  { title: "Resource", kind: "name", cell: (event) => resourceOf(event) || absent() },
  { title: "Principal", kind: "name", cell: ({ principal }) => caller(principal) },
  { title: "Outcome", kind: "nowrap", cell: outcomeOf },
  { title: "Effect", cell: (event) => (event.effect ? h("span", { class: "effect" }, effectOf(event)) : absent()) },
];

/** @param {Event} event */
function showDetails(event) {
  const close = button("Close", () => dialog.close());
  const dialog = h(
    "dialog",
    { class: "record", "aria-labelledby": "record-title" },
    h("h2", { id: "record-title", tabindex: -1, autofocus: true }, `${event.action} at ${timeOf(event)} UTC`),
    facts([
      ["Outcome", outcomeOf(event)],
      ["Effect", event.effect && h("span", { class: "lines" }, effectOf(event))],
      ["Resource", fixed(resourceOf(event))],
      ["Version", event.keyVersion || null],
      ["Key ID", fixed(event.keyID)],
      ["Principal", fixed(event.principal)],
      ["Authentication", event.authentication],
      ["Source", fixed(event.source)],
      ["Protocol", event.door],
      ["Request ID", fixed(event.requestID)],
      ["Trace", fixed(event.traceparent ?? "")],
      ["Decision", event.decision],
      ["Rules", fixed(event.rules.join(", "))],
      ["Context digest", fixed(event.contextDigest)],
      ["Bytes", event.bytesIn + event.bytesOut > 0 && `${count(event.bytesIn)} in, ${count(event.bytesOut)} out`],
      ["Took", event.latencyNanoseconds > 0 && latency(event.latencyNanoseconds)],
      ["Served by", event.node && `${event.node}, in region ${event.region}`],
      ["Recorded at", event.records.map(({ log, sequence }) => h("div", {}, `${log}, record ${sequence}`))],
    ]),
    h("details", {}, h("summary", {}, "As JSON"), codeBlock(event.json), copyButton(event.json, "the JSON")),
    h("footer", {}, close),
  );
  const left = new AbortController();
  addEventListener("popstate", () => dialog.close(), { signal: left.signal });
  dialog.addEventListener("close", () => {
    left.abort();
    dialog.remove();
  });
  document.querySelector(".page")?.append(dialog);
  dialog.showModal();
}

/** @param {number} nanoseconds */
function latency(nanoseconds) {
  return nanoseconds < 1e6 ? `${Math.floor(nanoseconds / 1000)} µs` : duration(nanoseconds / 1e6);
}

/**
 * @param {Missing[]} missing
 * @param {string} advice
 */
export function gapNotice(missing, advice) {
  if (missing.length === 0) return null;
  const nodes = [...new Set(missing.map(({ node }) => node))];
  return notice(
    "warning",
    `Incomplete: records of ${listed(nodes)} are missing`,
    ...missing.map(
      ({ node, placement, message }) => `${node}${placement && `, placement ${placement}`}: ${sentence(message)}`,
    ),
    `Calls that change nothing are recorded only by the node that served them. ${advice}`,
  );
}
