/** A table with one question to each placement. A placement that does not answer is shown as unknown. */

import { CallError, call } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { url } from "../lib/router.js";
import { table } from "../lib/table.js";
import { card, emptyState, mark, withCommands } from "../lib/ui.js";

/** @typedef {import("../lib/dom.js").Content} Content */
/** @typedef {{code: string, message: string}} Refusal */
/**
 * @template Value
 * @typedef {{placement: string, value?: Value, error?: Refusal}} Answer
 */

/** A browser opens six connections to a host, and the page's other calls need some. */
const PARALLEL_CALLS = 4;
const REFUSED = ["permissionDenied", "sovereigntyViolation"];

/** @param {Refusal} error */
function absence({ code, message }) {
  const isRefused = REFUSED.includes(code);
  const title = code === "permissionDenied" ? "No policy allows this to you" : "Not allowed in this jurisdiction";
  return [mark(isRefused ? "lock" : "unknown", isRefused ? title : "Not known"), h("small", {}, withCommands(message))];
}

/**
 * Asks the placements, and shows each row as its answer arrives.
 * @template Value
 * @param {import("../lib/router.js").Page} page
 * @param {"backups" | "turnover"} view
 * @param {string} label
 * @param {{title: string, kind?: "nowrap", cell: (value: Value, placement: string) => Content}[]} columns
 * @param {(placement: string) => Content} [otherwise] what else is known of a placement that does not answer
 */
export async function eachPlacement({ signal }, view, label, columns, otherwise = () => "") {
  /** @type {import("../lib/forms.js").Placement[]} */
  const placements = await call("placements", {}, signal);
  const names = placements.map(({ name }) => name);
  if (names.length === 0) return card({}, emptyState("The federation has no placements yet"));
  const element = table(
    label,
    [
      {
        title: "Placement",
        kind: "nowrap",
        cell: (name) => h("a", { href: url("health", { view, placement: name }) }, name),
      },
      ...columns.map(({ title }) => ({ title, cell: () => "" })),
    ],
    names,
  );
  const rows = [...element.querySelectorAll("tbody tr")];
  /**
   * @param {string} name
   * @param {Content} cells
   */
  const show = (name, cells) => {
    const row = rows[names.indexOf(name)];
    row.setAttribute("data-placement", name);
    while (row.children.length > 1) row.lastElementChild?.remove();
    const rest = h("tr");
    fill(rest, cells);
    row.append(...rest.children);
  };
  /** @param {Content} content */
  const across = (content) => h("td", { colspan: columns.length }, content);
  /** @param {Answer<Value>} answer */
  const showAnswer = ({ placement, value, error }) => {
    if (value)
      return show(
        placement,
        columns.map(({ cell, kind }) => h("td", { class: kind }, cell(value, placement))),
      );
    const isRefused = REFUSED.includes(error?.code ?? "");
    show(placement, across([error && absence(error), !isRefused && otherwise(placement)]));
  };
  for (const name of names) show(name, across(h("span", { class: "muted" }, "Asking its holders…")));
  for (let start = 0; start < Math.min(PARALLEL_CALLS, names.length); start++) {
    const part = names.filter((_, place) => place % PARALLEL_CALLS === start);
    /** @type {Promise<Answer<Value>[]>} */
    const answers = call(`health/${view}`, { placements: part }, signal);
    void answers
      .catch((error) => part.map((placement) => ({ placement, error })))
      .then((all) => all.forEach(showAnswer));
  }
  return card({}, element);
}

/**
 * Asks one placement, and throws its refusal.
 * @template Value
 * @param {"backups" | "turnover"} view
 * @param {string} placement
 * @param {AbortSignal} signal
 * @returns {Promise<Value>}
 */
export async function onePlacement(view, placement, signal) {
  /** @type {Answer<Value>[]} */
  const [{ value, error }] = await call(`health/${view}`, { placements: [placement] }, signal);
  if (value) return value;
  const { code, message } = error ?? { code: "failed", message: "the console gave no answer" };
  throw new CallError(code, message);
}
