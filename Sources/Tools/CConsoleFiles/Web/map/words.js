/** What the map says about its picture. Nothing here touches the page. */

import { age, count, listed, sentence } from "../lib/format.js";

/** @import { Cell, Picture, Region, Row } from "./types.js" */
/** @typedef {{tone: import("../lib/ui.js").Tone, text: string, details?: string[]}} Verdict */

/** @param {Row[]} rows */
const names = (rows) => listed(rows.map((row) => (row.isDirectory ? "the directory" : row.name)));

/**
 * The picture as it must look when the console has been silent for `silence`: nothing in it is current.
 * @param {Picture} picture
 * @param {number} silence
 * @returns {Picture}
 */
export function outdated(picture, silence) {
  /** @param {number | undefined} time */
  const older = (time) => (time === undefined ? undefined : time + silence);
  /** @type {(cell: Cell) => Cell} */
  const oldCell = (cell) => ({
    ...cell,
    loss: "unknown",
    emptyAge: older(cell.emptyAge),
    replicas: cell.replicas.map(({ node, role, isCurrent, age }) => ({
      node,
      role,
      isCurrent: false,
      age: older(isCurrent ? 0 : age),
    })),
  });
  return {
    ...picture,
    regions: picture.regions.map((region) => ({
      ...region,
      nodes: region.nodes.map(({ name, age }) => ({ name, health: "unknown", age: older(age) })),
    })),
    rows: picture.rows.map((row) => ({ ...row, state: "unknown", survives: undefined, cells: row.cells.map(oldCell) })),
  };
}

/**
 * @param {Region} region
 * @returns {Verdict}
 */
export function regionState({ nodes }) {
  const troubled = nodes.filter(({ health }) => health !== "good");
  const [first] = troubled;
  if (nodes.length === 0) return { tone: "unknown", text: "no nodes" };
  if (!first) return { tone: "good", text: "in service" };
  if (troubled.length < nodes.length) {
    return { tone: "warning", text: `${nodes.length - troubled.length} of ${nodes.length} in service` };
  }
  if (first.health === "unknown") return { tone: "unknown", text: "unknown" };
  if (first.health === "unreachable") return { tone: "bad", text: "no answer" };
  if (first.health === "isolated") return { tone: "warning", text: "in a drill" };
  return { tone: first.health === "sealed" || first.health === "fenced" ? "bad" : "warning", text: first.health };
}

/**
 * @param {Row} row
 * @returns {Verdict}
 */
export function rowState({ state, working, voters, mode }) {
  const details = mode ? [mode] : [];
  if (state === "unknown") return { tone: "unknown", text: "unknown" };
  if (state === "noQuorum") return { tone: "bad", text: `no quorum, ${working} of ${voters}`, details };
  if (state === "noLeader") return { tone: "warning", text: "no leader", details };
  return { tone: state === "healthy" ? "good" : "warning", text: `${working} of ${count(voters, "voter")}`, details };
}

/**
 * Which single losses the row survives now. It is a warning if that is less than the topology asks for.
 * @param {Row} row
 * @returns {Verdict}
 */
export function survival({ survives, state, goal }) {
  if (state === "noQuorum") return { tone: "bad", text: "nothing" };
  if (!survives) return { tone: "unknown", text: "unknown" };
  const { anyNode, fatalRegions, fatalClouds } = survives;
  if (!anyNode) return { tone: "warning", text: "no further loss", details: ["needs each working voter"] };
  if (fatalRegions.length > 0) {
    const tone = goal === "node" ? "good" : "warning";
    return { tone, text: "any node", details: [`not region ${listed(fatalRegions, 3)}`] };
  }
  if (fatalClouds.length > 0) {
    const tone = goal === "cloud" ? "warning" : "good";
    return { tone, text: "any region", details: [`not cloud ${listed(fatalClouds, 3)}`] };
  }
  return { tone: "good", text: "any region or cloud" };
}

/**
 * What the loss of the cell's region would do to the row.
 * @param {Row} row
 * @param {Cell} cell
 * @returns {Verdict}
 */
export function lossInRow(row, { loss, remaining }) {
  const details = [`${remaining} of ${count(row.voters, "voter")} left`];
  if (row.state === "noQuorum") return { tone: "bad", text: "has no quorum now" };
  if (loss === "unknown") return { tone: "unknown", text: "unknown" };
  if (loss === "nothing") return { tone: "good", text: "not affected" };
  if (loss === "noQuorum") return { tone: "bad", text: "loses its quorum", details };
  if (loss === "goesAlone") return { tone: "info", text: "goes on alone in its other region", details };
  if (loss === "election") return { tone: "info", text: "elects a new leader", details };
  return { tone: "good", text: "keeps its leader", details };
}

/**
 * What the loss of a region would do to all rows.
 * @param {Picture} picture
 * @param {number} column
 * @returns {Verdict}
 */
export function lossOfRegion({ rows, regions }, column) {
  /** @param {Cell["loss"]} loss */
  const rowsWith = (loss) => rows.filter((row) => row.cells[column].loss === loss && row.state !== "noQuorum");
  const broken = rowsWith("noQuorum");
  const electing = rowsWith("election");
  const alone = rowsWith("goesAlone");
  const unknown = rowsWith("unknown");
  const down = rows.filter(({ state }) => state === "noQuorum");
  const parts = [
    broken.length > 0 && `${names(broken)} would have no quorum, and take no writes`,
    electing.length > 0 && `${names(electing)} would elect a new leader`,
    alone.length > 0 && `${names(alone)} would go on alone in one region`,
    down.length > 0 && `${names(down)} would still have no quorum`,
    unknown.length > 0 && `the effect on ${names(unknown)} is unknown`,
  ].filter(Boolean);
  const isSafe = broken.length + unknown.length + down.length === 0;
  if (isSafe) parts.push("every placement would keep its quorum");
  const tone = isSafe ? "good" : broken.length + down.length > 0 ? "bad" : "unknown";
  return { tone, text: `If ${regions[column].name} failed now, ${parts.join("; ")}.` };
}

/**
 * The most urgent things to say about the federation, each with its next step.
 * @param {Picture} picture
 * @returns {Verdict[]}
 */
export function summary({ problem, isLimited, describedBy, describedAge, regions, rows }) {
  if (problem) {
    const shown = describedAge === undefined ? "" : ` The map shows what was last heard, ${age(describedAge)}.`;
    const step = "Next step: start the nodes or repair the network, or name a running node with --endpoint.";
    const details = [sentence(problem), `${step} The console keeps trying.${shown}`];
    return [{ tone: "bad", text: "No node describes the federation", details }];
  }
  if (isLimited) {
    const details = [`It shows the holders as ${describedBy} lists them. Their state requires the action readCluster.`];
    return [{ tone: "lock", text: "The map is limited by your rights", details }];
  }
  /** @param {Row["state"]} state */
  const rowsIn = (state) => rows.filter((row) => row.state === state);
  const nodes = regions.flatMap((region) => region.nodes);
  const troubled = nodes.filter(({ health }) => health !== "good");
  const silent = troubled.filter(({ health }) => health === "unreachable").map(({ name }) => name);
  const trouble = [
    silent.length > 0 && `No answer from ${listed(silent)}.`,
    ...troubled
      .filter(({ health }) => health !== "unreachable")
      .map(({ name, health, problem }) => {
        const state = health === "isolated" ? "out of service for a drill" : health;
        return `${name} is ${state}${problem ? `: ${problem}` : ""}.`;
      }),
  ].filter((line) => line !== false);
  const causes = trouble.slice(0, 3).join(" ");
  const misplaced = rows.filter(({ cells }) => cells.some(({ violators }) => violators.length > 0));
  /** @type {Verdict[]} */
  const verdicts = [];
  if (misplaced.length > 0) {
    const details = ["Next step: run 'claviger placement verify'."];
    verdicts.push({ tone: "bad", text: `Data of ${names(misplaced)} is outside its jurisdictions`, details });
  }
  if (rowsIn("noQuorum").length > 0) {
    const steps = rowsIn("noQuorum").map(
      ({ name, advice }) => `Next step for ${name}: ${advice ?? "run 'claviger doctor'"}.`,
    );
    const more = steps.length > 3 ? ["'claviger doctor' has the steps for the others."] : [];
    const details = [`Writes fail there. ${trouble[0] ?? ""}`, ...steps.slice(0, 3), ...more];
    verdicts.push({ tone: "bad", text: `There is no quorum in ${names(rowsIn("noQuorum"))}`, details });
  } else if (rowsIn("noLeader").length > 0) {
    const details = [`${causes} Enough voters run to elect one.`];
    verdicts.push({ tone: "warning", text: `There is no leader in ${names(rowsIn("noLeader"))}`, details });
  } else if (rowsIn("unknown").length > 0) {
    const details = [`${causes} Check this machine's network.`];
    verdicts.push({ tone: "unknown", text: `The state of ${names(rowsIn("unknown"))} is unknown`, details });
  } else if (troubled.length + rowsIn("degraded").length > 0) {
    const fewer = rowsIn("degraded").length > 0 ? ` Voters are missing in ${names(rowsIn("degraded"))}.` : "";
    verdicts.push({ tone: "warning", text: "Every placement has a quorum", details: [causes + fewer] });
  }
  const details = [`${count(nodes.length, "node")} in service. None reports data outside its jurisdictions.`];
  return verdicts.length > 0 ? verdicts : [{ tone: "good", text: "Every placement has all its voters", details }];
}
