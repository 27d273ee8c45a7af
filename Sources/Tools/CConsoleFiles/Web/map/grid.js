/** The table of placements and regions. Its elements stay, and only those whose words have changed are filled anew. */

import { fill, h, refill } from "../lib/dom.js";
import { age, count, duration } from "../lib/format.js";
import { icon, mark } from "../lib/ui.js";
import { lossInRow, regionState, rowState, survival } from "./words.js";

/** @import { Cell, Picture, Region, Replica, Row } from "./types.js" */

/** With more columns or rows, cells show symbols instead of words. */
const ROOMY = { regions: 8, rows: 12 };

/**
 * A cell as words. `short` is for a dense map, and `full` for a screen reader and the pointer.
 * @typedef {object} Entry
 * @property {string} kind
 * @property {Parameters<typeof icon>[0]} [symbol]
 * @property {string} title
 * @property {string} detail
 * @property {string} short
 * @property {string} full
 */

/** @param {number} time */
const brief = (time) => (time < 1000 ? "<1s" : duration(time).replace(/\.\d| |(?<=m)in/g, ""));

/**
 * @param {Replica} replica
 * @param {boolean} isLimited
 * @returns {Entry}
 */
function replicaEntry({ node, role, isCurrent, age: silence, lag, freshness, problem }, isLimited) {
  if (!isCurrent) {
    const heard = silence === undefined ? "not heard from" : `heard ${age(Math.max(silence, 2000))}`;
    const detail = isLimited ? "state not shown" : silence !== undefined && silence < 2000 ? "no answer" : heard;
    const short = silence === undefined ? "" : brief(silence);
    return { kind: "unheard", symbol: "unknown", title: role, detail, short, full: `${node}: ${role}, ${detail}` };
  }
  if (problem) {
    const full = `${node}: ${role}, ${problem}`;
    return { kind: "faulty", symbol: "bad", title: role, detail: problem, short: "", full };
  }
  const confirmed = freshness === undefined ? "never confirmed" : `confirmed ${duration(freshness)} ago`;
  return {
    kind: role,
    symbol: role,
    title: role,
    detail: `lag ${count(lag ?? 0)} · ${freshness === undefined ? "unconfirmed" : duration(freshness)}`,
    short: lag ? `−${lag > 999 ? `${Math.floor(lag / 1000)}k` : lag}` : freshness === undefined ? "" : brief(freshness),
    full: `${node}: ${role}, ${count(lag ?? 0, "entry", "entries")} behind, ${confirmed}`,
  };
}

/**
 * @param {Cell} cell
 * @param {boolean} isLimited
 * @returns {Entry[]}
 */
function entries({ isAllowed, replicas, violators, emptyAge }, isLimited) {
  if (violators.length > 0) {
    const detail = violators.join(", ");
    const full = `not allowed here, but ${detail} holds data`;
    return [{ kind: "faulty", symbol: "bad", title: "holds data", detail, short: "data", full }];
  }
  if (isAllowed || replicas.length > 0) return replicas.map((replica) => replicaEntry(replica, isLimited));
  if (emptyAge === undefined) {
    const full = "not allowed here; what its nodes hold is unknown";
    return [{ kind: "absent", title: "not allowed", detail: "no report", short: "?", full }];
  }
  const isOld = emptyAge > 3000;
  return [
    {
      kind: isOld ? "absent old" : "absent",
      title: isOld ? "held nothing" : "holds nothing",
      detail: age(emptyAge),
      short: isOld ? brief(emptyAge) : "",
      full: `not allowed here; reported holding nothing ${age(emptyAge)}`,
    },
  ];
}

/**
 * @param {Entry} entry
 * @param {boolean} isDense
 */
function entryElement({ kind, symbol, title, detail, short, full }, isDense) {
  const seen = isDense
    ? [symbol && icon(symbol), short && h("small", {}, short)]
    : [h("span", {}, symbol && icon(symbol), title), h("small", {}, detail)];
  return [h("div", { class: `entry ${kind}`, "aria-hidden": "true" }, seen), h("span", { class: "unseen" }, full)];
}

/** @param {import("./words.js").Verdict} verdict */
function verdictElements({ tone, text, details }) {
  return [mark(tone, text), details && h("small", {}, details.join(" "))];
}

/**
 * The regions of the same jurisdictions, which stand next to each other.
 * @param {Region[]} regions
 */
function jurisdictionGroups(regions) {
  /** @type {{name: string, first: number, size: number}[]} */
  const groups = [];
  for (const [index, region] of regions.entries()) {
    const name = region.jurisdictions.join(" + ");
    const last = groups.at(-1);
    if (last?.name === name) last.size += 1;
    else groups.push({ name, first: index, size: 1 });
  }
  return groups;
}

export class Grid {
  element = h("div", { class: "scroll map-scroll", role: "region", "aria-label": "Placements by region" });
  #shape = "";
  #isDense = false;
  #verdictTitle = h("th", { scope: "col", rowspan: 2, class: "verdict" });
  /** @type {{button: HTMLElement, state: HTMLElement}[]} */
  #heads = [];
  /** @type {{state: HTMLElement, cells: HTMLElement[], verdict: HTMLElement}[]} */
  #rows = [];
  #listener;

  /** @param {{point: (region: string | undefined) => void, pin: (region: string) => void}} listener */
  constructor(listener) {
    this.#listener = listener;
  }

  /**
   * @param {Picture} picture
   * @param {string | undefined} pointed the region whose loss is shown
   * @param {string | undefined} pinned
   */
  update(picture, pointed, pinned) {
    const { regions, rows, isLimited } = picture;
    const shape = JSON.stringify([
      regions.map(({ name, cloud, jurisdictions }) => [name, cloud, jurisdictions]),
      rows.map(({ name, jurisdictions, isOpen }) => [name, jurisdictions, isOpen]),
    ]);
    if (shape !== this.#shape) this.#build(picture);
    this.#shape = shape;
    const column = regions.findIndex(({ name }) => name === pointed);
    refill(this.#verdictTitle, column < 0 || pointed, () => (column < 0 ? "Survives now" : `If ${pointed} fails`));
    for (const [index, region] of regions.entries()) {
      const { button, state } = this.#heads[index];
      const { tone, text } = regionState(region);
      refill(state, [tone, text], () => mark(tone, text));
      button.title = [`${region.name}: ${text}`, ...region.nodes.flatMap(({ problem }) => problem ?? [])].join("\n");
      button.ariaPressed = String(region.name === pinned);
      button.classList.toggle("pointed", index === column);
    }
    for (const [index, row] of rows.entries()) {
      const { state, cells, verdict } = this.#rows[index];
      const now = rowState(row);
      const outlook = column < 0 ? survival(row) : lossInRow(row, row.cells[column]);
      refill(state, now, () => verdictElements(now));
      refill(verdict, outlook, () => {
        // A dense map has no room for long details.
        verdict.title = [outlook.text, ...(outlook.details ?? [])].join(", ");
        return verdictElements(outlook);
      });
      for (const [place, cell] of row.cells.entries()) {
        this.#updateCell(cells[place], cell, isLimited);
        cells[place].classList.toggle("pointed", place === column);
      }
    }
  }

  /**
   * @param {HTMLElement} element
   * @param {Cell} cell
   * @param {boolean} isLimited
   */
  #updateCell(element, cell, isLimited) {
    const shown = entries(cell, isLimited);
    element.classList.toggle("forbidden", !cell.isAllowed);
    refill(element, shown, () => {
      element.title = shown.map(({ full }) => full).join("\n");
      if (shown.length === 0) return h("span", { class: "unseen" }, "allowed, no replica");
      return shown.map((entry) => entryElement(entry, this.#isDense));
    });
  }

  /** @param {Picture} picture */
  #build({ regions, rows }) {
    const groups = jurisdictionGroups(regions);
    /** @param {number} index */
    const edge = (index) => groups.some(({ first }) => first === index) && "edge";
    this.#isDense = regions.length > ROOMY.regions || rows.length > ROOMY.rows;
    this.#heads = regions.map((region) => this.#head(region));
    this.#rows = rows.map(() => ({
      state: h("div", { class: "row-state" }),
      cells: regions.map(({ name }, index) => h("td", { class: edge(index), "data-region": name })),
      verdict: h("td", { class: "verdict" }),
    }));
    const head = h(
      "thead",
      {},
      h(
        "tr",
        {},
        h("th", { scope: "col", rowspan: 2, class: "subject" }, "Placement"),
        groups.map(({ name, size }) => h("th", { scope: "colgroup", colspan: size, class: "jurisdiction edge" }, name)),
        this.#verdictTitle,
      ),
      h(
        "tr",
        {},
        this.#heads.map(({ button }, index) => h("th", { scope: "col", class: edge(index) }, button)),
      ),
    );
    const body = rows.map((row, index) => {
      const { state, cells, verdict } = this.#rows[index];
      return h("tr", { "data-row": row.name }, rowHead(row, state), cells, verdict);
    });
    const kind = `map ${this.#isDense ? "dense" : "roomy"} ${regions.length > ROOMY.regions ? "upright" : ""}`;
    fill(this.element, h("table", { class: kind }, head, h("tbody", {}, body)));
  }

  /** @param {Region} region */
  #head({ name, cloud }) {
    const state = h("span", { class: "region-state" });
    const label = h("span", { class: "region-name" }, name);
    const button = h("button", { type: "button", "data-region": name }, label, h("small", {}, cloud), state);
    for (const type of ["pointerenter", "focus"]) button.addEventListener(type, () => this.#listener.point(name));
    for (const type of ["pointerleave", "blur"]) button.addEventListener(type, () => this.#listener.point(undefined));
    button.addEventListener("click", () => this.#listener.pin(name));
    return { button, state };
  }
}

/**
 * @param {Row} row
 * @param {HTMLElement} state
 */
function rowHead({ name, isDirectory, jurisdictions, isOpen }, state) {
  const rule = isDirectory ? "no keys" : `${jurisdictions.join(", ")} only`;
  const closed = "This console's --jurisdiction keeps its names and records closed.";
  const lock = !isOpen && h("span", { class: "closed", title: closed }, mark("lock", "closed"));
  const title = h("div", { class: "row-name" }, h("strong", {}, name), h("small", {}, rule), lock);
  return h("th", { scope: "row", class: "subject" }, h("div", {}, title, state));
}

export function legend() {
  /** @type {[Parameters<typeof icon>[0], string][]} */
  const symbols = [
    ["leader", "leader"],
    ["voter", "voter"],
    ["non-voter", "non-voter"],
    ["learner", "learner"],
    ["unknown", "no current answer"],
  ];
  return h(
    "footer",
    { class: "legend" },
    symbols.map(([symbol, text]) => h("span", {}, icon(symbol), text)),
    h("span", {}, h("i", { class: "forbidden" }), "not allowed, and empty unless marked"),
    h("span", { class: "explanation" }, "Lag counts log entries. The time is since a quorum confirmed the replica."),
  );
}
