/** The policies of a placement, or with an empty placement those of the federation. */

import { call } from "../lib/api.js";
import { commandBlock } from "../lib/change.js";
import { h } from "../lib/dom.js";
import { count, sentence, timestamp } from "../lib/format.js";
import { field, input, searchForm } from "../lib/forms.js";
import { listing } from "../lib/listing.js";
import { loadIfAllowed } from "../lib/rights.js";
import { navigate, url } from "../lib/router.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { badge, card, emptyState, facts, notice } from "../lib/ui.js";

/** @typedef {import("../lib/router.js").Page} Page */
/**
 * @typedef {object} Entry
 * @property {{name: string, generation: number, changed: string | null, document: string}} policy
 * @property {string[]} warnings
 */

/**
 * @param {string} placement
 * @param {import("../lib/router.js").Query} [query]
 */
export function policiesURL(placement, query = {}) {
  return url("access", { ...(placement ? { placement } : { view: "federation" }), ...query });
}

/**
 * @param {Page} page
 * @param {string} placement
 */
export function policies(page, placement) {
  const name = page.query.get("policy");
  return loadIfAllowed(
    `You may not read the policies of ${placement || "the federation"}`,
    "Policies can name every tenant, so rights in one tenant are not enough to read them.",
    () => (name ? one(page, placement, name) : all(page, placement)),
  );
}

/**
 * @param {Page} page
 * @param {string} placement
 */
async function all({ query, signal }, placement) {
  /** @type {Entry[]} */
  const entries = await call("access/policies", { placement }, signal);
  const search = query.get("search") ?? "";
  const found = entries.filter(({ policy }) =>
    `${policy.name}\n${policy.document}`.toLowerCase().includes(search.toLowerCase()),
  );
  /** @type {import("../lib/table.js").Column<Entry>[]} */
  const columns = [
    {
      title: "Policy",
      kind: "name",
      cell: ({ policy }) => h("a", { href: policiesURL(placement, { policy: policy.name }) }, policy.name),
    },
    {
      title: "Warnings",
      cell: ({ warnings }) => (warnings.length > 0 ? badge("warning", count(warnings.length, "warning")) : "none"),
    },
    {
      title: "Changed",
      kind: "nowrap",
      cell: ({ policy }) => (policy.changed ? timestamp(policy.changed) : "unknown"),
    },
    { title: "Generation", kind: "number", cell: ({ policy }) => policy.generation },
  ];
  const empty = search
    ? emptyState("No policy contains this text")
    : emptyState("No policies", "Only the built-in roles, such as operator, and grants allow anything here.");
  return card(
    {},
    searchForm(
      "Search",
      (values) => navigate(policiesURL(placement, values)),
      field("Name or text", input("search", { type: "search", value: search, placeholder: "A principal, an action…" })),
    ),
    pagedTable({ label: "Policies", columns, empty, fetchPage: pagesOf(found) }),
  );
}

/**
 * @param {Page} page
 * @param {string} placement
 * @param {string} name
 */
async function one({ query, signal }, placement, name) {
  /** @type {Entry} */
  const { policy, warnings } = await call("access/policy", { placement, name }, signal);
  const statement = query.get("statement");
  /** @param {string} line */
  const namesStatement = (line) =>
    [...line.replace(/(^|\s)#.*/s, "").matchAll(/\bid["']?\s*:\s*["']?([a-z0-9-]+)/g)].some(
      ([, id]) => id === statement,
    );
  const text = listing(`The text of ${policy.name}`, policy.document, namesStatement);
  setTimeout(() => text.querySelector("mark")?.scrollIntoView({ block: "nearest" }));
  const command = placement ? ["policy", "get", placement, name] : ["federation", "policy", "get", name];
  return [
    warnings.map((warning) => notice("warning", "This may not be what the author meant", sentence(warning))),
    card(
      { title: ["Policy ", policy.name], actions: h("a", { href: policiesURL(placement) }, "All policies") },
      facts([
        ["Stored in", placement ? `placement ${placement}` : "the federation"],
        ["Generation", policy.generation],
        ["Changed", policy.changed && timestamp(policy.changed)],
        ["Marked statement", text.querySelector("mark") && statement],
      ]),
      text,
      h("div", { class: "padded" }, commandBlock(command)),
    ),
  ];
}
