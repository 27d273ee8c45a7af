/** The page of one secret. A value is in the page only between a click that asks for it and the next that hides it. */

import { call } from "../lib/api.js";
import { confirmChange } from "../lib/change.js";
import { fill, h, visible } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { refresh, url } from "../lib/router.js";
import { pagedTable, pagesOf, table } from "../lib/table.js";
import { badge, button, card, emptyState, facts, load, pageHeader, toast } from "../lib/ui.js";
import { absent, chips, copyButton, moment, unlessDenied } from "../lib/values.js";
import { folderTrail } from "./trail.js";

/** @typedef {{version: number, state: string, created: string | null, deletion: string | null, imported: boolean}} Version */
/**
 * @typedef {object} Schedule
 * @property {string} field
 * @property {{name: string, length: number, bits: number}} rule
 * @property {string} every
 * @property {number} lastVersion
 * @property {string | null} lastGenerated
 * @property {string | null} due
 * @property {boolean} overdue
 */
/**
 * @typedef {object} History
 * @property {number} currentVersion
 * @property {string | null} created
 * @property {string | null} updated
 * @property {{maxVersions: number, casRequired: boolean, deleteVersionAfter: string | null}} settings
 * @property {Record<string, string>} metadata
 * @property {Version[]} versions
 * @property {Schedule | null} schedule
 */
/** @typedef {{name: string, text: string, isString: boolean}} Field */
/** @typedef {{version: number, fields: Field[]}} Value */

/** @type {Record<string, import("../lib/ui.js").Tone>} */
const TONES = { readable: "good", deleted: "warning", destroyed: "bad" };

/**
 * @param {import("../lib/router.js").Page} page
 * @param {string} name
 */
export function showSecret({ root, signal }, name) {
  const [placement, tenant = "", ...path] = name.split("/");
  const records = url("audit", { placement, tenant, secret: path.join("/") });
  const head = [
    folderTrail(placement, tenant, path.slice(0, -1)),
    pageHeader(name, "", h("a", { href: records, class: "beside" }, "Audit records")),
  ];
  const content = load(h("div", { class: "stack" }), async () => {
    /** @type {History | undefined} */
    const history = await unlessDenied(call("secrets/history", { secret: name }, signal));
    const value = valueCard(name, signal);
    if (!history) {
      const refusal = emptyState("Not shown to you", "The history requires the action describeSecret.");
      return [value.element, card({ title: "History" }, refusal)];
    }
    return [
      value.element,
      history.schedule && scheduleCard(name, history.schedule),
      h(
        "div",
        { class: "columns" },
        card({ title: "History" }, versionTable(history, value.show)),
        card({ title: "Metadata" }, metadata(history)),
      ),
    ];
  });
  fill(root, head, content);
}

/**
 * @param {string} secret
 * @param {AbortSignal} signal
 */
function valueCard(secret, signal) {
  const content = h("div", { class: "value" });
  let isShown = false;
  const toggle = button("", () => (isShown ? hide() : show(undefined)), "primary");
  const hide = () => {
    isShown = false;
    fill(toggle, "Show the value");
    // As a load, this also discards an answer that is still on its way.
    load(content, async () =>
      emptyState("Hidden", "Showing a value reads it, and leaves a readSecret record in the audit log."),
    );
  };
  /** @param {number | undefined} version the current one if absent */
  const show = (version) => {
    isShown = true;
    fill(toggle, "Hide the value");
    toggle.focus();
    load(content, async () => {
      /** @type {Value} */
      const value = await call("secrets/read", { secret, version }, signal);
      return fieldTable(value);
    });
  };
  hide();
  // The browser may keep a page that it leaves, to show it again at Back.
  addEventListener("pagehide", hide, { signal });
  signal.addEventListener("abort", hide);
  return { element: card({ title: "Value", actions: toggle }, content), show };
}

/**
 * @param {string} secret
 * @param {Schedule} schedule
 */
function scheduleCard(secret, { field, rule, every, lastVersion, lastGenerated, due, overdue }) {
  return card(
    { title: "Schedule", actions: button("Stop the schedule", () => stopSchedule(secret)) },
    facts([
      ["Generated field", field],
      ["Rule", `${rule.name}: ${count(rule.length)} characters, ${count(rule.bits)} bits`],
      ["Every", every],
      ["Last generated", [`Version ${lastVersion}, `, moment(lastGenerated)]],
      ["Next version", [moment(due), overdue && [" ", badge("warning", "overdue")]]],
    ]),
  );
}

/** @param {string} secret */
async function stopSchedule(secret) {
  const address = location.href;
  let wasTried = false;
  const stopped = await confirmChange({
    title: `Stop the schedule of ${secret}?`,
    body: h("p", {}, "The secret keeps its versions, and gets no new ones by itself."),
    action: "Stop",
    command: () => ["secret", "schedule", "stop", secret],
    run: () => {
      wasTried = true;
      return call("secrets/stop-schedule", { secret });
    },
  });
  if (stopped) toast(`Stopped the schedule of ${secret}.`);
  // An attempt that failed may have been made all the same.
  if (wasTried && location.href === address) refresh();
}

/**
 * What a reader cannot see in the text of a field.
 * @param {Field} field
 */
function traits({ text, isString }) {
  const found = [
    !isString && "JSON, not a string",
    text === "" && "empty",
    /^\s/.test(text) && "begins with white space",
    /\s$/.test(text) && (text.endsWith("\n") ? "ends with a line break" : "ends with white space"),
    text.includes("\r\n") && "has CRLF line ends",
    visible(text) !== text && "control characters are shown as escapes",
  ].filter(Boolean);
  const badges = found.map((trait) => badge("info", trait));
  return found.length > 0 && h("div", { class: "traits" }, badges);
}

/** @param {Value} value */
function fieldTable({ version, fields }) {
  if (fields.length === 0) return emptyState(`Version ${version} has no fields`);
  return table(
    "Fields",
    [
      { title: "Field", kind: "name", cell: ({ name }) => name },
      {
        title: `Value in version ${version}`,
        kind: "name",
        cell: (field) => [h("span", { class: "lines", translate: "no" }, field.text), traits(field)],
      },
      { title: "Clipboard", kind: "number", cell: ({ name, text }) => copyButton(text, name) },
    ],
    fields,
  );
}

/**
 * @param {History} history
 * @param {(version: number) => void} show
 */
function versionTable({ versions, currentVersion }, show) {
  /** @type {import("../lib/table.js").Column<Version>[]} */
  const columns = [
    {
      title: "Version",
      kind: "nowrap",
      cell: ({ version }) => [version, version === currentVersion && [" ", badge("plain", "current")]],
    },
    {
      title: "State",
      cell: ({ state, deletion }) => [
        badge(TONES[state], state),
        deletion &&
          state !== "destroyed" &&
          h("small", {}, state === "readable" ? "until " : "since ", moment(deletion)),
      ],
    },
    {
      title: "Created",
      kind: "nowrap",
      cell: ({ created, imported }) => [moment(created), imported && h("small", {}, "imported")],
    },
    {
      title: "Value",
      kind: "number",
      cell: ({ version, state }) =>
        state === "readable"
          ? button(["Show", h("span", { class: "unseen" }, ` version ${version}`)], () => show(version), "quiet")
          : absent(),
    },
  ];
  const empty = emptyState("No versions", "The secret has only settings so far.");
  return pagedTable({ label: "History", columns, fetchPage: pagesOf([...versions].reverse(), 10), empty });
}

/** @param {History} history */
function metadata({ created, updated, settings, metadata }) {
  const inherited = "Not set for this secret";
  return facts([
    ["Created", moment(created)],
    ["Updated", moment(updated)],
    ["Versions kept", settings.maxVersions ? count(settings.maxVersions) : inherited],
    ["Check-and-set", settings.casRequired ? "Required" : inherited],
    ["Versions deleted after", settings.deleteVersionAfter ?? inherited],
    ["Custom metadata", chips(metadata) ?? absent()],
  ]);
}
