import { fill } from "../lib/dom.js";
import { choosePlacement } from "../lib/forms.js";
import { url } from "../lib/router.js";
import { card, emptyState, pageHeader, tabs } from "../lib/ui.js";
import { partners } from "../partners/list.js";
import { publications } from "../partners/publications.js";
import { subscriptions } from "../partners/subscriptions.js";

const VIEWS = [
  { name: "", title: "Partners", show: partners },
  { name: "publications", title: "Publications", show: publications },
  { name: "subscriptions", title: "Subscriptions", show: subscriptions },
];

/** @param {import("../lib/router.js").Page} page */
export async function render(page) {
  const view = VIEWS.find(({ name }) => name === page.query.get("view")) ?? VIEWS[0];
  const { placement, picker } = await choosePlacement(page, { view: view.name });
  const lead = "Other federations, the keys that go to them, and the copies that come from them.";
  const links = VIEWS.map((other) => ({
    title: other.title,
    href: url("partners", { view: other.name, placement }),
    isCurrent: other === view,
  }));
  const content = placement ? view.show(placement, page.signal) : emptyState("The federation has no placements yet");
  fill(page.root, pageHeader("Partners", lead, placement && picker), tabs(links), card({}, content));
}
