/** The conditions of `audit search`, as a form, in the URL and as options. */

import { h } from "../lib/dom.js";
import { choice, field, input, searchForm } from "../lib/forms.js";

/** @typedef {Record<string, string>} Values by the names of the options */
/** @typedef {{placement?: string, nodes: string[]}} Scope */

/** A path and a request ID may contain a comma, so those fields have one value. */
const CONDITIONS = [
  { name: "since", label: "Since", example: "2h, or a date" },
  { name: "until", label: "Until", example: "now" },
  { name: "action", label: "Action", isList: true },
  { name: "outcome", label: "Outcome", isList: true },
  { name: "principal", label: "Principal", example: "spiffe://…", isList: true },
  { name: "tenant", label: "Tenant", isList: true },
  { name: "key", label: "Key", isList: true },
  { name: "secret", label: "Secret", example: "mount/path" },
  { name: "request-id", label: "Request ID" },
  { name: "trace-id", label: "Trace ID", isList: true },
];

/** @param {string} text */
const words = (text) => text.split(/[\s,]+/).filter(Boolean);

/**
 * @param {URLSearchParams} query
 * @returns {Values}
 */
export function valuesOf(query) {
  const names = [...CONDITIONS.map(({ name }) => name), "node", "whole"];
  return Object.fromEntries(names.map((name) => [name, query.get(name) ?? ""]));
}

/** @param {Values} values */
export function optionsOf(values) {
  return CONDITIONS.flatMap(({ name, isList }) => {
    const given = isList ? words(values[name]) : [name === "secret" ? values[name] : values[name].trim()];
    return given.filter(Boolean).map((value) => `--${name}=${value}`);
  });
}

/**
 * @param {string} placement
 * @param {Values} values
 * @returns {Scope}
 */
export function scopeOf(placement, values) {
  return { placement: values.whole ? undefined : placement, nodes: words(values.node) };
}

/** @param {Scope} scope */
export function scopeWords({ placement, nodes }) {
  return [...(placement ? [placement] : []), ...nodes.map((node) => `--node=${node}`)];
}

/**
 * @param {Values} values
 * @param {Record<string, string[]>} suggestions by the names of the fields
 * @param {boolean} isFollowing
 * @param {(values: Values) => unknown} onSubmit
 */
export function conditionForm(values, suggestions, isFollowing, onSubmit) {
  const offered = CONDITIONS.filter(({ name }) => !isFollowing || (name !== "since" && name !== "until"));
  const fields = [...offered, { name: "node", label: "Node", example: "all holders" }].map(({ name, label, example }) =>
    field(
      label,
      input(name, { value: values[name], placeholder: example, list: suggestions[name] && `${name}-words` }),
    ),
  );
  const lists = Object.entries(suggestions).map(([name, known]) =>
    h(
      "datalist",
      { id: `${name}-words` },
      known.map((value) => h("option", { value })),
    ),
  );
  const whole = input("whole", { type: "checkbox", value: "yes", checked: Boolean(values.whole) });
  return searchForm(
    isFollowing ? "Follow" : "Search",
    onSubmit,
    h("div", { class: "conditions" }, fields, lists),
    choice("All records of the node, also those of other placements and of none", whole),
  );
}
