/** The changes that the console has seen: the last minute as bars, and all of them as a list. */

import { fill, h, refill } from "../lib/dom.js";
import { timestamp } from "../lib/format.js";
import { card, emptyState, icon, mark } from "../lib/ui.js";

/** @import { Condition, MapEvent } from "./types.js" */

/** The chart grows by steps to a minute, so that a short watch fills it too. */
const WINDOWS = [20_000, 40_000, 60_000];
const MOST_LANES = 6;
const KINDS = ["node", "placement", "directory"];
const NOUNS = { node: "Node ", placement: "Placement ", directory: "The " };

/**
 * The subjects that changed within the window or are not well, nodes first.
 * @param {MapEvent[]} events
 * @param {number} since before this time, nothing is known
 * @param {number} start
 * @param {number} now
 */
function lanes(events, since, start, now) {
  /** @type {Map<string, MapEvent[]>} */
  const bySubject = new Map();
  for (const event of events) {
    const key = `${event.kind} ${event.subject}`;
    bySubject.set(key, [...(bySubject.get(key) ?? []), event]);
  }
  return [...bySubject.values()]
    .filter((own) => own[own.length - 1].time > start || own[own.length - 1].after.tone !== "good")
    .sort(([a], [b]) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) || a.number - b.number)
    .map((own) => {
      const [{ subject, before, time }] = own;
      const spans = own.map((event, index) => ({ ...event.after, from: event.time, to: own[index + 1]?.time ?? now }));
      if (before) spans.unshift({ ...before, from: since, to: time });
      spans.unshift({ tone: "unknown", label: "not watched", text: "", from: start, to: spans[0].from });
      return { subject, spans: spans.filter(({ to }) => to > start) };
    });
}

/**
 * @param {Condition & {from: number, to: number}} span
 * @param {number} length of the window
 * @param {number} now
 */
function bar({ tone, label, from, to }, length, now) {
  const left = Math.max(0, 1 - (now - from) / length);
  const element = h("div", { class: `bar ${tone}`, title: label }, icon(tone), h("span", {}, label));
  element.style.left = `${left * 100}%`;
  element.style.right = `${((now - to) / length) * 100}%`;
  return element;
}

/** @param {MapEvent} event */
function line({ time, kind, subject, after }) {
  const clock = h("time", {}, new Date(time).toISOString().slice(11, 21));
  return h("li", {}, clock, mark(after.tone, [NOUNS[kind], h("strong", {}, subject), ` ${after.text}`]));
}

export class Timeline {
  // The list says the same in words.
  #chart = h("div", { class: "chart", "aria-hidden": "true" });
  #list = h("div", { class: "events scroll", role: "region", "aria-label": "Changes, newest first", tabindex: 0 });
  element = card(
    { title: "Time line", actions: h("small", {}, "Times in UTC, as this machine saw them") },
    h("div", { class: "timeline" }, this.#chart, this.#list),
  );

  /**
   * @param {MapEvent[]} events
   * @param {number} since
   * @param {number} now
   */
  update(events, since, now) {
    const length = WINDOWS.find((step) => now - since <= step) ?? Math.max(...WINDOWS);
    const all = lanes(events, since, now - length, now);
    const rows = all.slice(0, MOST_LANES).map(({ subject, spans }) => {
      const bars = spans.map((span) => bar(span, length, now));
      return [h("span", { class: "lane-name" }, subject), h("div", { class: "lane" }, bars)];
    });
    const more = all.length > MOST_LANES ? `+ ${all.length - MOST_LANES} more` : "";
    const ticks = [4, 3, 2, 1, 0].map((part) => h("small", {}, part ? `−${(part * length) / 4000} s` : "now"));
    fill(this.#chart, rows, rows.length > 0 && [h("small", {}, more), h("div", { class: "axis" }, ticks)]);
    refill(this.#list, [since, events.at(-1)?.number, events.at(-1)?.time], () =>
      events.length > 0
        ? h("ol", {}, events.map(line).reverse())
        : emptyState(
            `No change since ${timestamp(since)}`,
            "A lost node, an election and a new leader appear here as they happen.",
          ),
    );
  }
}
