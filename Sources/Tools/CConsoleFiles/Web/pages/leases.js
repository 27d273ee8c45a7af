import { databases } from "../leases/databases.js";
import { leases } from "../leases/list.js";
import { fill } from "../lib/dom.js";
import { choosePlacement, field, input, searchForm } from "../lib/forms.js";
import { navigate, url } from "../lib/router.js";
import { card, emptyState, pageHeader, tabs } from "../lib/ui.js";

const VIEWS = [
  { name: "", title: "Leases", show: leases },
  { name: "databases", title: "Databases", show: databases },
];

/** @param {import("../lib/router.js").Page} page */
export async function render(page) {
  const { root, query, signal } = page;
  const view = VIEWS.find(({ name }) => name === query.get("view")) ?? VIEWS[0];
  const { placement, picker } = await choosePlacement(page, { view: view.name });
  const header = pageHeader("Leases", "Database accounts that end by themselves.", placement && picker);
  if (!placement) return fill(root, header, card({}, emptyState("The federation has no placements yet")));

  const tenant = query.get("tenant")?.trim() ?? "";
  const links = VIEWS.map((other) => ({
    title: other.title,
    href: url("leases", { view: other.name, placement, tenant }),
    isCurrent: other === view,
  }));
  const form = searchForm(
    "Show",
    (values) => navigate(url("leases", { view: view.name, placement, ...values })),
    field("Tenant", input("tenant", { value: tenant, required: true })),
  );
  const content = tenant
    ? view.show(`${placement}/${tenant}`, signal)
    : emptyState("Name a tenant", "Each tenant has its own databases and leases.");
  fill(root, header, tabs(links), card({}, form, content));
}
