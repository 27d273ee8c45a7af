import { commandBlock } from "../lib/change.js";
import { h } from "../lib/dom.js";
import { count, listed, sentence } from "../lib/format.js";
import { table } from "../lib/table.js";
import { badge, card, mark, notice, withCommands } from "../lib/ui.js";
import { askDoctor, byUrgency, grade, refusal } from "./doctor.js";

/** @typedef {import("./doctor.js").Finding} Finding */
/** @typedef {import("./doctor.js").Report} Report */

/** @type {Record<string, string>} */
const CHECKS = {
  node: "Nodes",
  membership: "Membership",
  quorum: "Quorum",
  serving: "Service",
  history: "Histories",
  loss: "Loss of a region or cloud",
  backup: "Backups",
  shares: "Custodians' shares",
  restore: "Restores",
  destruction: "Destruction",
  epoch: "Epoch keys",
  compliance: "Compliance",
  anomaly: "Flagged callers",
  partner: "Partners",
  seal: "Seals",
  certificate: "Certificates",
  audit: "Audit logs",
  export: "Audit exporters",
  version: "Versions",
  clock: "Clocks",
  disk: "Disks",
  limits: "Limits",
};
const MOST_CAUSES = 3;
const OF_EACH_NODE = ["seal", "certificate", "audit", "clock", "disk", "limits"];

/** @param {import("../lib/router.js").Page} page */
export async function findings({ signal }) {
  const report = await askDoctor(signal);
  const silent = report.nodes.filter(({ silence }) => silence).map(({ name }) => name);
  const steps = nextSteps(report.findings);
  return (
    refusal(report) ?? [
      summary(report),
      silent.length > 0 &&
        notice(
          "unknown",
          `No answer from ${listed(silent, 8)}`,
          "Their seals, certificates, audit logs, clocks and disks are not known.",
        ),
      report.closed.length > 0 &&
        notice(
          "lock",
          `Not allowed in this jurisdiction: ${listed(report.closed, 8)}`,
          "Backups, shares, restores, exporters, destructions and partners of these placements are left out.",
        ),
      h(
        "div",
        { class: "columns" },
        steps.length > 0 && card({ title: "What to do" }, h("ol", { class: "steps" }, steps)),
        h(
          "div",
          { class: "stack" },
          card({ title: "All checks" }, checks(report.findings, silent)),
          commandBlock(["doctor"]),
        ),
      ),
    ]
  );
}

/** @param {Report} report */
function summary({ findings: all, nodes, closed }) {
  /** @param {string} tone */
  const number = (tone) => all.filter((finding) => grade(finding).tone === tone).length;
  if (nodes.length === 0)
    return notice("bad", "The doctor could not examine the federation", "Its health is not known.");
  const answering = nodes.filter(({ silence }) => !silence).length;
  const rest = `${count(number("good"), "finding is", "findings are")} OK, and ${count(number("info"), "is a note", "are notes")}`;
  const detail = `${answering} of ${count(nodes.length, "node")} answered. ${rest}.`;
  const problems = [
    number("bad") > 0 && count(number("bad"), "failure"),
    number("warning") > 0 && count(number("warning"), "warning"),
  ].filter(Boolean);
  if (problems.length > 0) return notice(number("bad") > 0 ? "bad" : "warning", problems.join(" and "), detail);
  if (number("unknown") > 0 || closed.length > 0) {
    return notice("unknown", "No failures or warnings in what could be checked", detail);
  }
  return notice("good", "No failures or warnings", detail);
}

/**
 * Each advice once, with the findings that lead to it, the most urgent first.
 * @param {Finding[]} all
 */
function nextSteps(all) {
  /** @type {Map<string, Finding[]>} */
  const steps = new Map();
  for (const finding of byUrgency(all).filter(({ advice }) => advice)) {
    const key = `${grade(finding).rank} ${finding.advice}`;
    steps.set(key, [...(steps.get(key) ?? []), finding]);
  }
  return [...steps.values()].map((alike) => {
    const { tone, word } = grade(alike[0]);
    const causes = [...new Set(alike.map(({ text }) => text))].map((text) => {
      const subjects = new Set(alike.filter((finding) => finding.text === text).map(({ subject }) => subject));
      return h("p", {}, h("strong", {}, listed([...subjects], 6)), ": ", text);
    });
    const hidden = causes.length - MOST_CAUSES;
    const more = hidden > 0 && h("p", { class: "muted" }, `and ${count(hidden)} more, which “All checks” lists`);
    const next = h("p", { class: "next" }, withCommands(sentence(alike[0].advice ?? "")));
    return h("li", {}, h("div", {}, badge(tone, word)), h("div", {}, causes.slice(0, MOST_CAUSES), more, next));
  });
}

/**
 * @param {Finding[]} all
 * @param {string[]} silent
 */
function checks(all, silent) {
  const names = new Set([...Object.keys(CHECKS), ...all.map(({ check }) => check)]);
  return [...names].map((name) => {
    /** @type {Finding[]} */
    const unasked = (OF_EACH_NODE.includes(name) ? silent : []).map((subject) => ({
      severity: "note",
      check: name,
      subject,
      text: "not checked: the node does not answer",
    }));
    const rows = byUrgency([...all.filter(({ check }) => check === name), ...unasked]);
    if (rows.length === 0) return undefined;
    const worst = grade(rows[0]);
    const alike = rows.filter((row) => grade(row) === worst).length;
    const title = CHECKS[name] ?? name;
    /** @type {import("../lib/table.js").Column<Finding>[]} */
    const columns = [
      { title: "Result", kind: "nowrap", cell: (row) => mark(grade(row).tone, grade(row).word) },
      { title: "Of", kind: "nowrap", cell: ({ subject }) => subject },
      { title: "Finding", cell: ({ text }) => text },
    ];
    const share = h("span", { class: "muted" }, `of ${count(rows.length)}`);
    const head = h("summary", {}, h("span", {}, title), mark(worst.tone, count(alike, ...worst.counted)), share);
    return h("details", { "data-check": name }, head, table(title, columns, rows));
  });
}
