import { conditionForm, optionsOf, scopeOf, scopeWords, valuesOf } from "../audit/conditions.js";
import { followedResults } from "../audit/follow.js";
import { searchResults } from "../audit/search.js";
import { verification } from "../audit/verify.js";
import { call } from "../lib/api.js";
import { commandBlock } from "../lib/change.js";
import { fill, h } from "../lib/dom.js";
import { choosePlacement } from "../lib/forms.js";
import { navigate, url } from "../lib/router.js";
import { card, emptyState, pageHeader, tabs } from "../lib/ui.js";

const VIEWS = { "": "Search", follow: "Follow", verify: "Verify" };

/** @param {import("../lib/router.js").Page} page */
export async function render(page) {
  const { root, query, signal } = page;
  const view = Object.keys(VIEWS).find((name) => name === query.get("view")) ?? "";
  const values = valuesOf(query);
  const { placement, placements, picker } = await choosePlacement(page, { view, ...values, node: "", whole: "" });
  const header = pageHeader(
    "Audit",
    "Who did what, from the logs of the placement's holders. Reading is recorded too.",
    picker,
  );
  if (!placement) return fill(root, header, card({}, emptyState("The federation has no placement")));
  const views = tabs(
    Object.entries(VIEWS).map(([name, title]) => ({
      title,
      href: url("audit", { placement, view: name, ...values }),
      isCurrent: name === view,
    })),
  );
  if (view === "verify") return fill(root, header, views, verification(placement, signal));

  /** @type {{actions: string[], outcomes: string[]}} */
  const { actions, outcomes } = await call("audit/words", {}, signal);
  const holders = placements.find(({ name }) => name === placement)?.holders ?? [];
  const isFollowing = view === "follow";
  const form = conditionForm(values, { action: actions, outcome: outcomes, node: holders }, isFollowing, (entered) =>
    navigate(url("audit", { placement, view, ...entered })),
  );
  const scope = scopeOf(placement, values);
  const gaps = h("div", { class: "gaps", role: "status" });
  const results = (isFollowing ? followedResults : searchResults)({ scope, values, gaps, signal });
  const options = optionsOf(isFollowing ? { ...values, since: "", until: "" } : values);
  const command = ["audit", ...(isFollowing ? ["tail", "--follow"] : ["search"]), ...scopeWords(scope), "--events"];
  fill(root, header, views, card({}, form), gaps, card({}, results), commandBlock([...command, ...options]));
}
