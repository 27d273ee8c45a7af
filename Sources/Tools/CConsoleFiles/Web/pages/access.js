import { bindings } from "../access/bindings.js";
import { credentials, loginMethods } from "../access/credentials.js";
import { policies } from "../access/policies.js";
import { why } from "../access/why.js";
import { fill } from "../lib/dom.js";
import { choosePlacement } from "../lib/forms.js";
import { url } from "../lib/router.js";
import { card, emptyState, pageHeader, tabs } from "../lib/ui.js";

const VIEWS = [
  { name: "", title: "Policies", show: policies },
  { name: "federation", title: "Federation policies" },
  { name: "credentials", title: "Credentials", show: credentials },
  { name: "logins", title: "Login methods", show: loginMethods },
  { name: "kmip", title: "KMIP clients", show: bindings },
  { name: "why", title: "Why?" },
];

/** @param {import("../lib/router.js").Page} page */
export async function render(page) {
  const { root, query } = page;
  const view = VIEWS.find(({ name }) => name === query.get("view")) ?? VIEWS[0];
  const kept = { placement: query.get("placement"), tenant: query.get("tenant") };
  const header = pageHeader("Access", "Who may do what, with which credentials, and why.");
  const links = VIEWS.map((other) => ({
    title: other.title,
    href: url("access", { view: other.name, ...kept }),
    isCurrent: other === view,
  }));
  fill(root, header, tabs(links));
  if (!view.show) return root.append(view.name === "why" ? await why(page) : policies(page, ""));
  const { placement, picker } = await choosePlacement(page, { view: view.name });
  if (!placement) return root.append(card({}, emptyState("The federation has no placements yet")));
  header.lastElementChild?.append(picker);
  root.append(view.show(page, placement));
}
