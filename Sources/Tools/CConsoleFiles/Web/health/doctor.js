/** The doctor's report, and the words for its findings. */

import { call } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { sentence } from "../lib/format.js";
import { mark, notice, withCommands } from "../lib/ui.js";

/** @typedef {import("../lib/ui.js").Tone} Tone */
/**
 * @typedef {object} Finding
 * @property {"ok" | "note" | "warning" | "failure"} severity
 * @property {string} check
 * @property {string} subject
 * @property {string} text
 * @property {string} [advice]
 * @property {string} [placement]
 */
/** @typedef {{name: string, service?: string, keyVersion?: string}} Seal */
/** @typedef {{name: string, silence?: string, seals?: Seal[]}} NodeRow */
/** @typedef {{findings: Finding[], nodes: NodeRow[], closed: string[]}} Report */

/** @type {Record<string, {tone: Tone, word: string, counted: string[], rank: number}>} */
const GRADES = {
  failure: { tone: "bad", word: "Failure", counted: ["failure"], rank: 4 },
  warning: { tone: "warning", word: "Warning", counted: ["warning"], rank: 3 },
  unknown: { tone: "unknown", word: "Not known", counted: ["not known", "not known"], rank: 2 },
  note: { tone: "info", word: "Note", counted: ["note"], rank: 1 },
  ok: { tone: "good", word: "OK", counted: ["OK", "OK"], rank: 0 },
};

/** The notes by which the doctor says that it could not look. */
const UNKNOWN =
  /^not checked: |^no holder can report |^version \S+ does not report |^no automatic seal has been tested/;

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Report>}
 */
export function askDoctor(signal) {
  return call("health/doctor", {}, signal);
}

/** @param {Finding} finding */
export function grade({ severity, text }) {
  return GRADES[severity === "note" && UNKNOWN.test(text) ? "unknown" : severity];
}

/** @param {Finding[]} findings */
export function byUrgency(findings) {
  return [...findings].sort((one, other) => grade(other).rank - grade(one).rank);
}

/**
 * A finding with its grade, and with its next step if it has one.
 * @param {Finding} finding
 */
export function verdict(finding) {
  const { tone, word } = grade(finding);
  return h(
    "div",
    { class: "verdict" },
    mark(tone, word),
    h("div", {}, finding.text, finding.advice && h("small", {}, withCommands(sentence(finding.advice)))),
  );
}

/**
 * Says so if the user lacks the right to ask nodes. The doctor calls that a failure, but nothing has failed.
 * @param {Report} report
 */
export function refusal({ findings, nodes }) {
  const denied = nodes.length === 0 && findings.find(({ text }) => text.startsWith("permissionDenied: "));
  if (!denied) return undefined;
  return notice(
    "lock",
    "You may not ask the nodes about their health",
    "This requires readCluster in the federation, so the federation's health is not known here.",
    h("span", { class: "muted" }, withCommands(sentence(denied.text.replace("permissionDenied: ", "")))),
  );
}
