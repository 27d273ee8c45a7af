import { backups } from "../health/backups.js";
import { findings } from "../health/findings.js";
import { seals } from "../health/seals.js";
import { turnover } from "../health/turnover.js";
import { fill, h } from "../lib/dom.js";
import { timestamp } from "../lib/format.js";
import { refresh, url } from "../lib/router.js";
import { button, load, pageHeader, tabs } from "../lib/ui.js";

const VIEWS = [
  { name: "", title: "Findings", show: findings },
  { name: "backups", title: "Backups", show: backups },
  { name: "seals", title: "Seals", show: seals },
  { name: "turnover", title: "Turnover", show: turnover },
];

/** @param {import("../lib/router.js").Page} page */
export function render(page) {
  const view = VIEWS.find(({ name }) => name === page.query.get("view")) ?? VIEWS[0];
  const links = VIEWS.map((other) => ({
    title: other.title,
    href: url("health", { view: other.name }),
    isCurrent: other === view,
  }));
  fill(
    page.root,
    pageHeader(
      "Health",
      "What the doctor finds, and what to do about it.",
      h("span", { class: "asked muted" }, `Asked at ${timestamp(Date.now())}`),
      button("Ask again", refresh),
    ),
    tabs(links),
    load(h("div", { class: "stack" }), () => view.show(page)),
  );
}
