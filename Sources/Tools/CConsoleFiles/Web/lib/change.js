/** Asks before a change, and shows the command that does the same. */

import { fill, h } from "./dom.js";
import { commandLine } from "./format.js";
import { session } from "./session.js";
import { button, errorState } from "./ui.js";

/** @typedef {import("./dom.js").Content} Content */

/**
 * @param {string[]} words what follows `claviger`, unquoted
 * @param {string} [label]
 */
export function commandBlock(words, label = "The same on the command line") {
  const line = commandLine(words, session.connectionArguments);
  const copy = button(
    "Copy",
    () =>
      navigator.clipboard.writeText(line).then(
        () => fill(copy, "Copied"),
        () => fill(copy, "Select the text to copy it"),
      ),
    "quiet",
  );
  return h("div", { class: "command" }, h("div", {}, h("span", {}, label), copy), h("pre", { class: "code" }, line));
}

/**
 * Resolves to the result of `run`, or to undefined if the user cancels. An error stays in the dialog.
 * @template Result
 * @param {object} change
 * @param {string} change.title
 * @param {Content} change.body what will happen, and any fields
 * @param {() => string[]} change.command is asked again whenever a field changes
 * @param {string} change.action the label of the button that makes the change
 * @param {boolean} [change.isDangerous]
 * @param {() => Promise<Result>} change.run
 * @returns {Promise<Result | undefined>}
 */
export function confirmChange({ title, body, command, action, isDangerous = false, run }) {
  const shown = h("div", {}, commandBlock(command()));
  const failure = h("div");
  const cancel = button("Cancel", () => dialog.close());
  const submit = h("button", { type: "submit", class: isDangerous ? "danger" : "primary" }, action);
  const fields = h("fieldset", {}, body);
  const form = h("form", {}, h("h2", { id: "dialog-title" }, title), fields, shown, failure);
  const dialog = h("dialog", { "aria-labelledby": "dialog-title" }, form);
  form.append(h("footer", {}, cancel, submit));
  form.addEventListener("input", () => fill(shown, commandBlock(command())));
  /** @param {boolean} isBusy */
  const setBusy = (isBusy) => {
    for (const control of [fields, cancel, submit]) control.disabled = isBusy;
    form.ariaBusy = String(isBusy);
  };
  // A change that is under way cannot be taken back, so its outcome must be seen.
  dialog.addEventListener("cancel", (event) => submit.disabled && event.preventDefault());
  const left = new AbortController();
  addEventListener("popstate", () => submit.disabled || dialog.close(), { signal: left.signal });
  // A link, such as that to a request for approval, leads away from the change.
  failure.addEventListener("click", ({ target }) => target instanceof HTMLAnchorElement && dialog.close());
  document.body.append(dialog);
  dialog.showModal();
  (fields.querySelector("input") ?? cancel).focus();

  return new Promise((resolve) => {
    dialog.addEventListener("close", () => {
      // A browser closes a dialog at the second Escape, whatever the page says.
      if (submit.disabled) return dialog.showModal();
      left.abort();
      dialog.remove();
      resolve(undefined);
    });
    form.addEventListener("submit", async (event) => {
      event.preventDefault();
      fill(failure);
      setBusy(true);
      try {
        const result = await run();
        setBusy(false);
        dialog.close();
        resolve(result);
      } catch (error) {
        setBusy(false);
        fill(failure, errorState(error));
        cancel.focus();
      }
    });
  });
}
