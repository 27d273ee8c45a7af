/** Labelled inputs. None of them lets the browser remember or spell-check what is typed. */

import { call } from "./api.js";
import { h } from "./dom.js";
import { navigate, url } from "./router.js";

/** @typedef {import("./dom.js").Content} Content */
/** @typedef {import("./dom.js").Attributes} Attributes */
/** @typedef {{name: string, jurisdictions: string[], holders: string[], isOpen: boolean}} Placement */

const PRIVATE = { autocomplete: "off", autocapitalize: "off", spellcheck: "false" };

/**
 * @param {string} label
 * @param {HTMLElement} control
 * @param {Content} [hint]
 */
export function field(label, control, hint) {
  return h("label", { class: "field" }, h("span", {}, label), control, hint && h("small", {}, hint));
}

/**
 * @param {string} name
 * @param {Attributes} [attributes] such as value, placeholder, required, type, min and max
 */
export function input(name, attributes = {}) {
  return h("input", { type: "text", name, ...PRIVATE, ...attributes });
}

/**
 * @param {string} name
 * @param {(string | {value: string, label: string, disabled?: boolean})[]} choices
 * @param {string | null} [chosen]
 */
export function select(name, choices, chosen) {
  const options = choices.map((choice) => {
    const { value, label, disabled } = typeof choice === "string" ? { value: choice, label: choice } : choice;
    return h("option", { value, disabled, selected: value === chosen }, label);
  });
  return h("select", { name, autocomplete: "off" }, options);
}

/**
 * @param {string} label
 * @param {HTMLInputElement} box an input of the type checkbox or radio
 * @param {Content} [hint]
 */
export function choice(label, box, hint) {
  return h("label", { class: "choice" }, box, h("span", {}, label, hint && h("small", {}, hint)));
}

/**
 * A row of fields with a button. It acts on Enter and not on every key, because most searches leave audit records.
 * @param {string} action the button's label
 * @param {(values: Record<string, string>) => unknown} onSubmit gets the values by the names of their inputs
 * @param {Content[]} fields
 */
export function searchForm(action, onSubmit, ...fields) {
  const form = h("form", { class: "toolbar", role: "search" }, ...fields, h("button", { type: "submit" }, action));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    onSubmit(Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, String(value)])));
  });
  return form;
}

/**
 * The placement that the query names, or else the first that is open, and a field that leads to the others.
 * @param {import("./router.js").Page} page
 * @param {import("./router.js").Query} [kept] what stays in the query when the placement changes
 * @returns {Promise<{placement: string | undefined, placements: Placement[], picker: HTMLElement}>}
 */
export async function choosePlacement({ query, signal }, kept = {}) {
  /** @type {Placement[]} */
  const placements = await call("placements", {}, signal);
  const placement = query.get("placement") || (placements.find(({ isOpen }) => isOpen) ?? placements[0])?.name;
  const choices = placements.map(({ name, isOpen }) => ({
    value: name,
    label: isOpen ? name : `${name} (not allowed here)`,
    disabled: !isOpen,
  }));
  if (placement && !placements.some(({ name }) => name === placement)) {
    choices.push({ value: placement, label: `${placement} (unknown)`, disabled: true });
  }
  const list = select("placement", choices, placement);
  list.addEventListener("change", () => navigate(url(location.pathname.slice(1), { ...kept, placement: list.value })));
  return { placement, placements, picker: field("Placement", list) };
}
