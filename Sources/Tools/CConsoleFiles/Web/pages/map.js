import { call } from "../lib/api.js";
import { fill, h, refill } from "../lib/dom.js";
import { age, messageOf } from "../lib/format.js";
import { badge, button, card, emptyState, loadingState, mark, notice, pageHeader, withCommands } from "../lib/ui.js";
import { askForDrill, DrillPanel } from "../map/drill.js";
import { Grid, legend } from "../map/grid.js";
import { Timeline } from "../map/timeline.js";
import { lossOfRegion, outdated, summary } from "../map/words.js";

/** @import { Picture, Update } from "../map/types.js" */

/** Without an update for so many milliseconds, nothing on the map counts as current. */
const PATIENCE = 3000;

class MapView {
  #liveness = h("span", { class: "liveness" });
  #summary = h("div", { class: "summary stack", role: "status" }, loadingState());
  #effect = h("p", { class: "effect", "aria-live": "polite" });
  #drillButton = button("Choose a region to drill", () => this.#askForDrill());
  #grid = new Grid({ point: (region) => this.#point(region), pin: (region) => this.#pin(region) });
  #mapCard = card({}, h("header", {}, this.#effect, this.#drillButton), this.#grid.element, legend());
  #timeline = new Timeline();
  #drill = new DrillPanel();
  #body = h("div", { class: "stack" });
  /** @type {Update | undefined} */
  #update;
  #received = 0;
  /** @type {string | undefined} why the last request failed */
  #failure;
  /** @type {string | undefined} the region under the pointer or with the focus */
  #pointed;
  /** @type {string | undefined} the region that was clicked */
  #pinned;
  /** @type {string | undefined} the last region that was pointed at; it stays on the way to the button */
  #latest;

  /** @param {HTMLElement} root */
  constructor(root) {
    const lead = "Where each placement may be, where it is, and which losses it survives now.";
    fill(root, pageHeader("Map", lead, this.#liveness), this.#summary, this.#body);
  }

  /** @param {Update} update */
  accept(update) {
    this.#update = update;
    this.#received = Date.now();
    this.#failure = undefined;
    this.draw();
  }

  /** @param {unknown} error */
  fail(error) {
    this.#failure = messageOf(error);
    this.draw();
  }

  get isOutdated() {
    return this.#failure !== undefined || Date.now() - this.#received > PATIENCE;
  }

  draw() {
    const silence = Date.now() - this.#received;
    const isOutdated = this.isOutdated;
    if (!this.#update) {
      if (this.#failure) this.#showSummary([{ tone: "bad", text: "There is no map", details: [this.#failure] }]);
      return;
    }
    const { map, events, eventsSince, drill } = this.#update;
    const picture = isOutdated ? outdated(map, silence) : map;
    const liveness = isOutdated ? `Last update ${age(silence)}` : "Live, twice a second";
    refill(this.#liveness, liveness, () => badge(isOutdated ? "unknown" : "plain", liveness));
    const cause = this.#failure ?? "The console has sent no update.";
    this.#showSummary(
      isOutdated ? [{ tone: "unknown", text: "This map is out of date", details: [cause] }] : summary(picture),
    );
    const hasMap = picture.regions.length > 0;
    refill(this.#body, [hasMap, picture.isLimited], () =>
      hasMap
        ? [this.#mapCard, this.#drill.element, !picture.isLimited && this.#timeline.element]
        : card({}, emptyState("No regions are known yet", "The map appears when a node describes the federation.")),
    );
    this.#grid.update(picture, this.#pointed ?? this.#pinned, this.#pinned);
    this.#timeline.update(events, eventsSince ?? map.time, map.time);
    this.#drill.update(drill, map.time);
    this.#showEffect(picture, isOutdated || drill?.phase === "running" || drill?.phase === "stopping");
  }

  /** @param {import("../map/words.js").Verdict[]} verdicts */
  #showSummary(verdicts) {
    refill(this.#summary, verdicts, () =>
      verdicts.map(({ tone, text, details = [] }) => notice(tone, `${text}. `, ...details.map(withCommands))),
    );
  }

  get #chosen() {
    return this.#pointed ?? this.#pinned ?? this.#latest;
  }

  /**
   * @param {Picture} picture
   * @param {boolean} forbidsDrill
   */
  #showEffect(picture, forbidsDrill) {
    const column = picture.regions.findIndex(({ name }) => name === this.#chosen);
    const effect = column < 0 ? undefined : lossOfRegion(picture, column);
    const hint = "Point at a region to see what its loss would do. Click it to keep it chosen.";
    const label = effect ? `Drill ${this.#chosen}…` : "Choose a region to drill";
    refill(this.#effect, effect ?? hint, () => (effect ? mark(effect.tone, effect.text) : hint));
    refill(this.#drillButton, label, () => label);
    this.#drillButton.disabled = !effect || forbidsDrill || picture.isLimited;
  }

  /** @param {string | undefined} region */
  #point(region) {
    this.#pointed = region;
    this.#latest = region ?? this.#latest;
    this.draw();
  }

  /** @param {string} region */
  #pin(region) {
    this.#pinned = this.#pinned === region ? undefined : region;
    this.draw();
  }

  #askForDrill() {
    if (this.#chosen) void askForDrill(this.#chosen, this.#effect.textContent ?? "");
  }
}

/** @param {import("../lib/router.js").Page} page */
export async function render({ root, signal }) {
  const view = new MapView(root);
  const timer = setInterval(() => view.isOutdated && view.draw(), 500);
  signal.addEventListener("abort", () => clearInterval(timer));
  /** @type {number | undefined} */
  let after;
  while (!signal.aborted) {
    /** @type {Update} */
    let update;
    try {
      // The console answers when it has a newer picture.
      update = await call("map", { after }, signal);
    } catch (error) {
      if (signal.aborted) return;
      view.fail(error);
      await new Promise((resolve) => setTimeout(resolve, 2000));
      continue;
    }
    after = update.revision;
    view.accept(update);
  }
}
