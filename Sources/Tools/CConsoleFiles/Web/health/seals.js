/** Whether nodes would unseal after a restart, and on which key services they depend. */

import { call } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { listed, sentence } from "../lib/format.js";
import { table } from "../lib/table.js";
import { card, mark, notice, withCommands } from "../lib/ui.js";
import { askDoctor, byUrgency, grade, refusal, verdict } from "./doctor.js";

/** @typedef {import("./doctor.js").NodeRow} NodeRow */
/** @typedef {import("../lib/forms.js").Placement} Placement */

/** @param {import("../lib/router.js").Page} page */
export async function seals({ signal }) {
  const report = await askDoctor(signal);
  if (report.nodes.length === 0) {
    const cause = report.findings.find(({ subject }) => subject === "federation");
    return refusal(report) ?? notice("unknown", "The seals are not known", cause && verdict(cause));
  }
  /** @type {Placement[]} */
  const placements = await call("placements", {}, signal);
  const all = byUrgency(report.findings.filter(({ check }) => check === "seal"));
  /** @param {string} name */
  const ofNode = (name) => all.filter(({ subject, placement }) => subject === name && !placement);

  /** @param {Placement} placement */
  const restart = ({ name, holders }) => {
    /** @param {string} holder */
    const tones = (holder) => ofNode(holder).map((finding) => grade(finding).tone);
    const sealed = holders.filter((holder) => tones(holder).includes("bad"));
    const unknown = holders.filter((holder) => tones(holder).length === 0 || tones(holder).includes("unknown"));
    const opening = holders.length - sealed.length - unknown.length;
    return [
      opening > 0 &&
        h(
          "div",
          {},
          mark(opening === holders.length ? "good" : "info", `${opening} of ${holders.length} would unseal`),
        ),
      sealed.length > 0 && h("div", {}, mark("bad", `${listed(sealed)} would stay sealed`)),
      unknown.length > 0 && h("div", {}, mark("unknown", `Not known of ${listed(unknown)}`)),
      all.filter(({ placement }) => placement === name).map(verdict),
    ];
  };
  /** @param {Placement} placement */
  const services = ({ holders }) => {
    const nodes = report.nodes.filter(({ name }) => holders.includes(name));
    const known = new Set(nodes.flatMap((node) => node.seals ?? []).flatMap(({ service }) => service ?? []));
    return [...known].join(", ") || (nodes.every((node) => node.seals) ? "none" : "none known");
  };
  /**
   * @param {"name" | "service" | "keyVersion"} part
   * @returns {(node: NodeRow) => import("../lib/dom.js").Content}
   */
  const eachSeal = (part) => (node) =>
    node.seals?.map((seal) => h("div", {}, seal[part] ?? "none")) ?? h("span", { class: "muted" }, "unknown");
  /** @param {NodeRow} node */
  const state = ({ name, silence }) => {
    const text = `not checked: the node ${silence ? "does not answer" : "does not report its seals"}`;
    return ofNode(name).length > 0
      ? ofNode(name).map(verdict)
      : verdict({ severity: "note", check: "seal", subject: name, text });
  };

  /** @type {import("../lib/table.js").Column<Placement>[]} */
  const placementColumns = [
    { title: "Placement", kind: "nowrap", cell: ({ name }) => name },
    { title: "If its holders restarted", cell: restart },
    { title: "Key services", cell: services },
    { title: "Holders", cell: ({ holders }) => holders.join(", ") },
  ];
  /** @type {import("../lib/table.js").Column<NodeRow>[]} */
  const nodeColumns = [
    { title: "Node", kind: "nowrap", cell: ({ name }) => name },
    { title: "Seal", kind: "nowrap", cell: eachSeal("name") },
    { title: "Key service", kind: "nowrap", cell: eachSeal("service") },
    { title: "Key version", kind: "nowrap", cell: eachSeal("keyVersion") },
    { title: "The doctor's findings", cell: state },
  ];
  const general = all.filter(
    ({ subject, placement }) => !placement && !report.nodes.some(({ name }) => name === subject),
  );
  const remark =
    "These are the seals that open a node without a person. `claviger seal list` on a node's machine also shows its escrows.";
  return [
    general.map((one) => notice(grade(one).tone, sentence(one.text), one.advice && withCommands(sentence(one.advice)))),
    card({ title: "Placements" }, table("Seals of placements", placementColumns, placements)),
    card({ title: "Nodes" }, table("Seals of nodes", nodeColumns, report.nodes)),
    h("p", { class: "muted" }, withCommands(remark)),
  ];
}
