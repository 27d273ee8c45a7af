import { call } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { choosePlacement, field, input, searchForm } from "../lib/forms.js";
import { navigate, url } from "../lib/router.js";
import { inSteps } from "../lib/search.js";
import { pagedTable } from "../lib/table.js";
import { badge, button, card, emptyState, pageHeader } from "../lib/ui.js";
import { absent, chips, moment, unlessDenied } from "../lib/values.js";
import { create } from "./changes.js";
import { keyURL, stateBadge, withoutPlacement } from "./words.js";

/** @typedef {import("./types.js").Listed} Listed */
/** @typedef {{after: string, examined: number}} Cursor */

/** @type {import("../lib/table.js").Column<Listed>[]} */
const COLUMNS = [
  { title: "Key", kind: "name", cell: ({ name }) => h("a", { href: keyURL(name) }, name.replace(/^[^/]*\//, "")) },
  {
    title: "State",
    cell: ({ state, copyFrom }) => [stateBadge(state), copyFrom && [" ", badge("plain", `copy from ${copyFrom}`)]],
  },
  { title: "Algorithm", kind: "nowrap", cell: ({ algorithm }) => algorithm },
  { title: "Purpose", cell: ({ purpose }) => purpose },
  { title: "Version", kind: "number", cell: ({ primaryVersion }) => primaryVersion },
  { title: "Created", kind: "nowrap", cell: ({ created }) => moment(created) },
  { title: "Tags", cell: ({ tags }) => chips(tags, 4) ?? absent() },
];

/** @param {import("../lib/router.js").Page} page */
export async function showList(page) {
  const { root, query, signal } = page;
  const begins = query.get("begins")?.trim() ?? "";
  const contains = query.get("contains")?.trim() ?? "";
  const { placement, picker } = await choosePlacement(page, { begins, contains });
  if (!placement) return fill(root, pageHeader("Keys", ""), card({}, emptyState("The federation has no placement")));
  const start = withoutPlacement(begins, placement);
  // Without its star, a word would be the whole name of a tenant.
  const prefix = `${placement}/${start.replace(/\*$/, "")}*`;

  const empty = h("div");
  /**
   * @param {Cursor | undefined} cursor
   * @param {number} limit
   */
  const takeStep = async (cursor, limit) => {
    /** @type {{rows: Listed[], next?: string, examined: number} | undefined} */
    const step = await unlessDenied(call("keys/list", { prefix, contains, after: cursor?.after, limit }, signal));
    fill(empty, step ? nothingFound(begins || contains, cursor) : refused(placement, begins));
    const examined = (cursor?.examined ?? 0) + (step?.examined ?? 0);
    return { rows: step?.rows ?? [], next: step?.next ? { after: step.next, examined } : undefined };
  };
  const fetchPage = inSteps(takeStep, ({ examined }) => `${count(examined, "key")} searched`);
  /** @type {Parameters<typeof create>[2]} */
  const kinds = await call("keys/kinds", {}, signal);
  const tenant = start.includes("/") ? `${start.split("/")[0]}/` : "";
  fill(
    root,
    pageHeader(
      "Keys",
      `The keys of placement ${placement} that policies let you list.`,
      picker,
      button("Create a key…", () => create(placement, tenant, kinds), "primary"),
    ),
    card(
      {},
      searchForm(
        "Search",
        (values) => navigate(url("keys", { placement, ...values })),
        field("Name begins with", input("begins", { type: "search", value: begins, placeholder: "tenant/key" })),
        field("Name or tag contains", input("contains", { type: "search", value: contains })),
      ),
      pagedTable({ label: "Keys", columns: COLUMNS, fetchPage, empty, keepsPlace: true }),
    ),
  );
}

/**
 * @param {string} search
 * @param {Cursor | undefined} cursor
 */
function nothingFound(search, cursor) {
  if (search) return emptyState("No key matches", "A name begins with its tenant, as in acme/orders.");
  return emptyState(cursor ? "No further keys" : "No keys", "Keys that policies do not let you list are left out.");
}

/**
 * A node refuses instead of saying that nothing matches, so that nobody learns which tenants exist.
 * @param {string} placement
 * @param {string} begins
 */
function refused(placement, begins) {
  const title = begins ? "No key that you may list matches" : `There is no key in ${placement} that you may list`;
  return emptyState(title, "Listing requires the action listKeys. Your keys may be in another placement.");
}
