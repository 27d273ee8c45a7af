import { endedRequests } from "../approvals/ended.js";
import { request } from "../approvals/request.js";
import { standing } from "../approvals/standing.js";
import { call } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { choosePlacement, field, input, searchForm } from "../lib/forms.js";
import { loadIfAllowed, principal } from "../lib/rights.js";
import { navigate, refresh, url } from "../lib/router.js";
import { table } from "../lib/table.js";
import { ago, badge, button, card, emptyState, notice, pageHeader, tabs, withCommands } from "../lib/ui.js";

/** @typedef {import("../approvals/standing.js").Overview} Overview */

const VIEWS = [
  { name: "", title: "Open" },
  { name: "ended", title: "Ended" },
  { name: "approvers", title: "Approvers" },
];

/** @param {import("../lib/router.js").Page} page */
export async function render(page) {
  const { root, query, signal } = page;
  const view = VIEWS.find(({ name }) => name === query.get("view")) ?? VIEWS[0];
  const header = pageHeader("Approvals", "Changes that several people must sign before they take effect.");
  fill(root, header);
  const { placement, picker } = await choosePlacement(page, { view: view.name });
  if (!placement) return root.append(card({}, emptyState("The federation has no placements yet")));
  header.lastElementChild?.append(picker, button("Ask again", refresh));
  const links = VIEWS.map((other) => ({
    title: other.title,
    href: url("approvals", { view: other.name, placement }),
    isCurrent: other === view,
  }));
  const content = async () => {
    const id = query.get("request");
    if (id) return request(placement, id, signal);
    /** @type {Overview} */
    const overview = await call("approvals/list", { placement }, signal);
    if (view.name === "ended") return endedRequests(page, placement, overview);
    return [
      overview.isRuleHeldBack &&
        notice(
          "warning",
          "A part of the topology is not in force",
          withCommands(
            `The placement keeps its stricter maxStaleness or servePlaintextAt until \`claviger approval adopt-rule ${placement}\` is approved.`,
          ),
        ),
      overview.approvers.length === 0
        ? noApprovers(placement)
        : (view.name === "approvers" ? approvers : openRequests)(overview, placement),
    ];
  };
  const reason = h(
    "div",
    { class: "stack" },
    "Requests can name every tenant, so only approvers and those with listApprovals for the placement see them.",
    searchForm(
      "Open",
      (values) => navigate(url("approvals", { placement, request: values.request.trim() })),
      field("The ID of a request of your own", input("request", { type: "search", required: true })),
    ),
  );
  root.append(tabs(links), loadIfAllowed(`You may not see the requests of ${placement}`, reason, content));
}

/** @param {string} placement */
function noApprovers(placement) {
  const advice = `One person can make every change that policies allow. \`claviger approval configure ${placement}\` names approvers.`;
  return card({}, emptyState(`${placement} has no approvers`, withCommands(advice)));
}

/**
 * @param {Overview} overview
 * @param {string} placement
 */
function openRequests({ requests, required, approvers: members }, placement) {
  const open = requests.filter(({ state }) => state !== "rejected");
  /** @type {import("../lib/table.js").Column<import("../approvals/standing.js").Request>[]} */
  const columns = [
    {
      title: "Change",
      kind: "name",
      cell: ({ id, change }) => h("a", { href: url("approvals", { placement, request: id }) }, change),
    },
    { title: "State", cell: standing },
    { title: "Approvals", kind: "nowrap", cell: (row) => `${row.approvedBy.length} of ${row.required}` },
    { title: "Requester", kind: "nowrap", cell: ({ requester }) => principal(requester) },
    { title: "Expires", kind: "nowrap", cell: ({ expires }) => expires && ago(expires) },
    { title: "ID", kind: "nowrap", cell: ({ id }) => h("code", { title: id }, `${id.slice(0, 12)}…`) },
  ];
  const rule = h("span", { class: "muted" }, `${required} of ${count(members.length, "approver")} must sign`);
  return card(
    { title: "Open requests", actions: rule },
    open.length > 0
      ? table("Open requests", columns, open)
      : emptyState("No request is open", "A command that requires approval opens one, which lasts 24 hours."),
  );
}

/** @param {Overview} overview */
function approvers({ approvers: members, required, version }) {
  /** @type {import("../lib/table.js").Column<import("../approvals/standing.js").Approver>[]} */
  const columns = [
    {
      title: "Approver",
      kind: "name",
      cell: (row) => [row.principal, " ", row.isOwn && badge("info", "this console's key")],
    },
    { title: "Fingerprint of the key (SHA-256)", kind: "name", cell: ({ fingerprint }) => fingerprint },
  ];
  return [
    required === members.length &&
      notice("warning", "Every approver is required", "If one key is lost, no request can be approved."),
    card(
      {
        title: `${required} of ${count(members.length, "approver")} must sign`,
        actions: h("span", { class: "muted" }, `Version ${version}`),
      },
      table("Approvers", columns, members),
    ),
  ];
}
