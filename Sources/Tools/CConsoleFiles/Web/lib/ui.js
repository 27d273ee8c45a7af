/** The parts that all pages are made of. Every tone has an icon of its own, so colour never says anything alone. */

import { CallError } from "./api.js";
import { byId, fill, h } from "./dom.js";
import { age, messageOf, timestamp } from "./format.js";

/** @typedef {import("./dom.js").Content} Content */
/** @typedef {"good" | "warning" | "bad" | "unknown" | "info" | "lock"} Tone */

const SVG = "http://www.w3.org/2000/svg";

/** @param {Tone | "leader" | "voter" | "non-voter" | "learner" | "holder"} name a symbol of index.html */
export function icon(name) {
  const picture = document.createElementNS(SVG, "svg");
  const use = document.createElementNS(SVG, "use");
  picture.setAttribute("class", "icon");
  picture.setAttribute("aria-hidden", "true");
  use.setAttribute("href", `#icon-${name}`);
  picture.append(use);
  return picture;
}

/**
 * @param {Tone | "plain"} tone
 * @param {Content} text
 */
export function badge(tone, text) {
  return h("span", { class: `badge ${tone}` }, tone !== "plain" && icon(tone), text);
}

/**
 * A badge without its box, for dense places.
 * @param {Tone} tone
 * @param {Content} text
 */
export function mark(tone, text) {
  return h("span", { class: `mark ${tone}` }, icon(tone), h("span", {}, text));
}

/**
 * @param {Tone} tone
 * @param {Content} title
 * @param {Content[]} details
 */
export function notice(tone, title, ...details) {
  const text = h("div", {}, h("strong", {}, title), ...details.map((detail) => detail && h("div", {}, detail)));
  return h("div", { class: `notice ${tone}` }, icon(tone), text);
}

/**
 * @param {Content} label
 * @param {() => unknown} onClick
 * @param {"" | "primary" | "danger" | "quiet"} [kind]
 */
export function button(label, onClick, kind = "") {
  const element = h("button", { type: "button", class: kind }, label);
  element.addEventListener("click", () => onClick());
  return element;
}

/**
 * @param {Content} title
 * @param {Content} lead one sentence that says what the page shows
 * @param {Content[]} actions
 */
export function pageHeader(title, lead, ...actions) {
  return h(
    "header",
    { class: "page-header" },
    h("div", {}, h("h1", {}, title), lead && h("p", { class: "muted" }, lead)),
    h("div", { class: "actions" }, ...actions),
  );
}

/**
 * @param {{title?: Content, actions?: Content}} head
 * @param {Content[]} content
 */
export function card({ title, actions }, ...content) {
  const header = title && h("header", {}, h("h2", {}, title), h("div", { class: "actions" }, actions));
  return h("section", { class: "card" }, header, ...content);
}

/**
 * Links to the views of one page.
 * @param {{title: string, href: string, isCurrent: boolean}[]} views
 */
export function tabs(views) {
  const links = views.map(({ title, href, isCurrent }) => h("a", { href, "aria-current": isCurrent && "page" }, title));
  return h("nav", { class: "tabs", "aria-label": "Views" }, links);
}

/**
 * Names with their values. A pair without a value is left out.
 * @param {[string, Content][]} pairs
 */
export function facts(pairs) {
  const known = pairs.filter(([, value]) => value || value === 0);
  return h(
    "dl",
    { class: "facts" },
    known.map(([name, value]) => [h("dt", {}, name), h("dd", {}, value)]),
  );
}

/**
 * A text with its line breaks, in a fixed width.
 * @param {string} text
 */
export function codeBlock(text) {
  return h("pre", { class: "code", tabindex: 0 }, text);
}

/**
 * Sets the commands that a message quotes as code.
 * @param {string} text
 */
export function withCommands(text) {
  return text.split(/['`](claviger [^'`]*)['`]/).map((part, index) => (index % 2 ? h("code", {}, part) : part));
}

/**
 * A time as its age when the page was made. Pointing at it shows the time itself.
 * @param {number | string} time milliseconds since 1970, or an RFC 3339 time
 */
export function ago(time) {
  return h("time", { title: timestamp(time) }, age(Date.now() - new Date(time).getTime()));
}

/**
 * @param {string} title
 * @param {Content} [advice]
 */
export function emptyState(title, advice) {
  return h("div", { class: "state" }, h("strong", {}, title), advice && h("p", { class: "muted" }, advice));
}

export function loadingState() {
  return h("div", { class: "state loading muted", role: "status" }, "Loading…");
}

/** @type {Record<string, [Tone, string]>} */
const REFUSALS = {
  permissionDenied: ["lock", "No policy allows this to you"],
  sovereigntyViolation: ["lock", "Not allowed in this jurisdiction"],
  approvalRequired: ["info", "This change waits for approvers"],
  outcomeUnknown: ["warning", "It is not known whether the change was made"],
  invalidRequest: ["bad", "The request is not valid"],
  keyNotFound: ["bad", "Not found"],
  noLeader: ["bad", "The placement has no leader"],
  unreachable: ["bad", "No node answers"],
  deadlineExceeded: ["bad", "No node answered in time"],
  consoleAway: ["bad", "The console does not answer"],
};

/**
 * @param {unknown} error
 * @param {() => unknown} [retry]
 */
export function errorState(error, retry) {
  // Anything else is a mistake in a page, which belongs in the browser's log.
  if (!(error instanceof CallError)) reportError(error);
  const [tone, title] = (error instanceof CallError && REFUSALS[error.code]) || ["bad", "This did not work"];
  const message = h("span", { class: "lines" }, withCommands(messageOf(error)));
  const approval = error instanceof CallError && error.approval;
  const query = approval && new URLSearchParams({ placement: approval.placement, request: approval.request });
  const link = query && h("a", { href: `/approvals?${query}` }, "Open the request");
  const isFinal = tone === "lock" || (error instanceof CallError && error.code === "invalidRequest");
  const again = retry && !isFinal && button("Try again", retry);
  return h("div", { class: "error", role: "alert" }, notice(tone, title, message, link, again));
}

/** @type {WeakMap<Element, object>} */
const latestLoads = new WeakMap();

/**
 * Shows that the element loads, and then what `make` returns, or its error. A later load of the same element wins.
 * @template {HTMLElement} Target
 * @param {Target} target
 * @param {() => Promise<Content>} make
 */
export function load(target, make) {
  const ticket = {};
  latestLoads.set(target, ticket);
  target.setAttribute("aria-busy", "true");
  fill(target, loadingState());
  /** @param {Content} content */
  const finish = (content) => {
    if (latestLoads.get(target) !== ticket) return;
    target.removeAttribute("aria-busy");
    fill(target, content);
  };
  make().then(finish, (error) => finish(errorState(error, () => load(target, make))));
  return target;
}

/**
 * Confirms for a few seconds that something was done.
 * @param {string} text
 */
export function toast(text) {
  const message = notice("good", text);
  byId("messages").append(message);
  setTimeout(() => message.remove(), 6000);
}

/**
 * Lets the user save a text as a file.
 * @param {string} name
 * @param {string} text
 */
export function saveFile(name, text) {
  const address = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
  h("a", { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000);
}
