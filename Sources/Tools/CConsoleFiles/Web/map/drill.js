/** Starts the drill of a region, and shows its progress and result. */

import { call } from "../lib/api.js";
import { confirmChange } from "../lib/change.js";
import { fill, h, refill } from "../lib/dom.js";
import { count, sentence, timestamp } from "../lib/format.js";
import { choice, field, input } from "../lib/forms.js";
import { table } from "../lib/table.js";
import { badge, button, card, errorState, mark, saveFile } from "../lib/ui.js";

/** @import { Drill, Probe } from "./types.js" */

/**
 * @param {string} region
 * @param {string} effect what the region's loss would do now
 */
export function askForDrill(region, effect) {
  const soft = input("kind", { type: "radio", checked: true });
  const hard = input("kind", { type: "radio" });
  const hold = input("hold", { type: "number", value: 15, min: 1, max: 1800, required: true });
  const around = input("around", { type: "number", value: 5, min: 1, max: 600, required: true });
  return confirmChange({
    title: `Drill the loss of ${region}`,
    body: [
      h("p", {}, "The region's nodes leave service, while probes measure what callers see. ", effect),
      choice("Soft", soft, "The nodes hand their leaderships over and refuse calls, but keep replicating."),
      choice("Hard", hard, "The nodes fall silent at once, as in a real loss."),
      h("div", { class: "pair" }, field("Seconds out of service", hold), field("Seconds before and after", around)),
    ],
    command: () => [
      ...["drill", "region-loss", "--region", region, ...(hard.checked ? ["--hard"] : [])],
      ...["--hold", `${Number(hold.value)}s`, "--around", `${Number(around.value)}s`],
    ],
    action: "Start the drill",
    isDangerous: true,
    run: () =>
      call("drill/start", {
        region,
        hard: hard.checked,
        holdSeconds: Number(hold.value),
        aroundSeconds: Number(around.value),
      }),
  });
}

/** @type {import("../lib/table.js").Column<Probe>[]} */
const COLUMNS = [
  { title: "Placement", cell: ({ placement }) => placement },
  { title: "Probe", cell: ({ kind, clients }) => (clients ? `${kind} from ${clients}` : kind), kind: "nowrap" },
  { title: "Calls", cell: ({ calls }) => count(calls), kind: "number" },
  { title: "Failed", cell: ({ failed }) => count(failed), kind: "number" },
  { title: "Longest gap", cell: ({ longestGap }) => `${longestGap.toFixed(2)} s`, kind: "number" },
  { title: "Limit", cell: ({ bound }) => `${bound} s`, kind: "number" },
  { title: "Result", cell: ({ isMet }) => (isMet ? mark("good", "met") : mark("bad", "missed")) },
];

/** @type {Record<Drill["phase"], import("../lib/ui.js").Tone>} */
const TONES = { running: "info", stopping: "info", passed: "good", failed: "bad", stopped: "warning" };

export class DrillPanel {
  element = h("div", { class: "drill" });
  #progress = h("progress", { "aria-label": "Progress of the drill" });
  #step = h("p", { role: "status" });
  #failure = h("div");

  /**
   * @param {Drill | undefined} drill
   * @param {number} now
   */
  update(drill, now) {
    this.element.hidden = !drill;
    if (!drill) return;
    refill(this.element, [drill.began, drill.phase], () => this.#card(drill));
    refill(this.#step, drill.steps, () => `Step ${drill.steps.length} of 3: ${drill.steps.at(-1) ?? "preparing"}`);
    // The drill ends a little later than planned, because it reads its writes back.
    this.#progress.value = Math.min(0.97, (now - drill.began) / drill.expectedLength);
  }

  /** @param {Drill} drill */
  #card({ region, isHard, began, phase, probes, written, problems }) {
    const isRunning = phase === "running" || phase === "stopping";
    const save = async () => saveFile(`drill-${region}.html`, await call("drill/report"));
    const writes = written.map(({ placement, acknowledged, lost, isVerified }) => {
      const text = `${placement}: ${count(acknowledged, "acknowledged write")}, `;
      return isVerified ? mark(lost ? "bad" : "good", `${text}${lost} lost`) : mark("unknown", `${text}not verified`);
    });
    const findings = problems.map((problem) => mark(phase === "stopped" ? "info" : "bad", sentence(problem)));
    fill(this.#failure);
    return card(
      {
        title: [`${isHard ? "Hard" : "Soft"} drill of ${region} `, badge(TONES[phase], phase)],
        actions: [
          h("small", {}, `Began ${timestamp(began)}`),
          phase === "running" && this.#action("Stop the drill", () => call("drill/stop")),
          probes.length > 0 && this.#action("Save the signed report", save),
        ],
      },
      this.#failure,
      h("div", { class: "padded stack" }, isRunning ? [this.#step, this.#progress] : [...writes, ...findings]),
      probes.length > 0 && table("Probes of the drill", COLUMNS, probes),
    );
  }

  /**
   * @param {string} label
   * @param {() => Promise<unknown>} run
   */
  #action(label, run) {
    return button(label, () => run().catch((error) => fill(this.#failure, errorState(error))));
  }
}
