/** The dialogs that create and change a key. */

import { CallError, call } from "../lib/api.js";
import { confirmChange } from "../lib/change.js";
import { fill, h } from "../lib/dom.js";
import { listed, sentence } from "../lib/format.js";
import { choice, field, input, select } from "../lib/forms.js";
import { navigate, refresh } from "../lib/router.js";
import { load, notice, toast, withCommands } from "../lib/ui.js";
import { keyURL, neededVersions, withoutPlacement } from "./words.js";

/** @typedef {import("./types.js").Key} Key */
/** @typedef {import("../lib/dom.js").Content} Content */

/**
 * @param {string} placement
 * @param {string} start how the name begins
 * @param {{algorithm: string, purposes: string[], isRaw: boolean}[]} kinds
 */
export async function create(placement, start, kinds) {
  const name = input("name", { value: start, required: true, placeholder: "tenant/key" });
  const algorithm = select(
    "algorithm",
    kinds.map((kind) => kind.algorithm),
  );
  const purpose = select("purpose", []);
  const exportable = input("exportable", { type: "checkbox" });
  const releasable = input("releasable", { type: "checkbox" });
  const tagLines = h("textarea", { name: "tags", rows: 2, spellcheck: "false", placeholder: "team=shop" });
  const offerChoices = () => {
    const { purposes, isRaw } = kinds[algorithm.selectedIndex];
    fill(purpose, [...select("", purposes).options]);
    exportable.disabled = isRaw;
    releasable.disabled = !isRaw;
    (isRaw ? exportable : releasable).checked = false;
  };
  offerChoices();
  algorithm.addEventListener("input", offerChoices);
  const wanted = () => ({
    key: `${placement}/${withoutPlacement(name.value.trim(), placement)}`,
    algorithm: algorithm.value,
    purpose: purpose.value,
    exportable: exportable.checked,
    releasable: releasable.checked,
    tags: tagLines.value
      .split("\n")
      .map((line) => line.trim())
      .filter(Boolean),
  });
  const body = h(
    "div",
    { class: "stack" },
    field("Name", name, `The key will exist only in placement ${placement}.`),
    h("div", { class: "pair" }, field("Algorithm", algorithm), field("Purpose", purpose)),
    field("Tags", tagLines, "One name=value on each line."),
    choice("Exportable", exportable, "Allows an export with approval. This cannot be changed later."),
    choice("Releasable", releasable, "Allows KMIP clients to fetch a raw-aes key in the clear, for its whole life."),
  );
  // A retry of the same request gets the first one's answer.
  let idempotencyKey = crypto.randomUUID();
  body.addEventListener("input", () => {
    idempotencyKey = crypto.randomUUID();
  });
  /** @type {Key | undefined} */
  const created = await confirmChange({
    title: "Create a key",
    body,
    action: "Create",
    command: () => [
      ...["key", "create", wanted().key, "--algorithm", algorithm.value],
      ...(purpose.length > 1 ? ["--purpose", purpose.value] : []),
      ...(exportable.checked ? ["--exportable"] : []),
      ...(releasable.checked ? ["--releasable"] : []),
      ...wanted().tags.map((tag) => `--tag=${tag}`),
    ],
    run: () => call("keys/create", { ...wanted(), idempotencyKey }),
  });
  if (!created) return;
  toast(`Created ${created.name}.`);
  navigate(keyURL(created.name));
}

/** @param {Key} key */
export async function rotate(key) {
  const body = h(
    "p",
    {},
    `This adds version ${key.versions.length + 1}, which is used for new data once every holder has it. `,
    ["agree", "encapsulate"].includes(key.purpose)
      ? "Callers must then name the version of each secret. The AWS KMS API cannot, and refuses to use this key."
      : "Data that older versions protect stays readable.",
  );
  const rotated = await change(key, "Rotate", body, { algorithm: key.algorithm });
  const newest = rotated?.versions.at(-1);
  if (newest) toast(`Added version ${newest.version} to ${key.name}.`);
}

/**
 * @param {Key} key
 * @param {boolean} knowsClusters whether the user may see the records of clusters
 */
export async function disable(key, knowsClusters) {
  const clusters = key.clusters ?? [];
  const names = listed(clusters.map(({ cluster }) => cluster));
  const body = [
    h("p", {}, "This stops all use of the key, in every version, until it is enabled again. Nothing is destroyed."),
    // Disabling can be urgent, so the dialog does not wait for this.
    load(h("div"), async () =>
      remainderNotice("These may go on serving afterwards", await call("keys/reach", { key: key.name })),
    ),
    clusters.length > 0 &&
      notice(
        "warning",
        `Kubernetes needs this key: ${names}`,
        ...clusters.map((record) => `${record.cluster} needs these versions: ${neededVersions(record)}.`),
        "An API server that starts cannot read the objects under these versions.",
      ),
    clusters.length === 0 &&
      !knowsClusters &&
      notice("unknown", "It is not known whether a Kubernetes cluster needs this key", "That requires getKeyUsage."),
  ];
  if (await change(key, "Disable", body)) toast(`Disabled ${key.name}.`);
}

/**
 * What a key's state does not stop at once.
 * @param {string} title
 * @param {import("./types.js").Remainder[]} rows
 */
export function remainderNotice(title, rows) {
  const tone = rows.some(({ kind }) => kind === "unknown") ? "unknown" : "warning";
  return rows.length > 0 && notice(tone, title, ...rows.map(({ text }) => withCommands(sentence(text))));
}

/** @param {Key} key */
export async function enable(key) {
  const body = h("p", {}, "Whoever has the right can use the key again.");
  if (await change(key, "Enable", body)) toast(`Enabled ${key.name}.`);
}

/**
 * The change names the generation that the page shows, so it takes effect at most once, however often it is sent.
 * @param {Key} key
 * @param {"Rotate" | "Disable" | "Enable"} action
 * @param {Content} body
 * @param {Record<string, string>} [fields]
 * @returns {Promise<Key | undefined>}
 */
async function change({ name, generation }, action, body, fields = {}) {
  const verb = action.toLowerCase();
  const address = location.href;
  let attempts = 0;
  const changed = await confirmChange({
    title: `${action} ${name}?`,
    body,
    action,
    isDangerous: action === "Disable",
    command: () => ["key", verb, name, "--generation", String(generation)],
    run: async () => {
      attempts += 1;
      try {
        return /** @type {Key} */ (await call(`keys/${verb}`, { key: name, generation, ...fields }));
      } catch (error) {
        if (!(error instanceof CallError) || error.code !== "generationConflict") throw error;
        const cause = attempts > 1 ? ", perhaps by your earlier attempt" : "";
        const advice = "Cancel to see the key as it is now";
        throw new CallError(error.code, `the key has changed since this page was loaded${cause}. ${advice}`);
      }
    },
  });
  // An attempt that failed may have been made all the same.
  if (attempts > 0 && location.href === address) refresh();
  return changed;
}
