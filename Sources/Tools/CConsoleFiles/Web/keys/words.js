import { count } from "../lib/format.js";
import { url } from "../lib/router.js";
import { badge } from "../lib/ui.js";

/** @typedef {import("./types.js").Cluster} Cluster */

/** @type {Record<string, import("../lib/ui.js").Tone>} */
const TONES = {
  active: "good",
  pending: "info",
  "pre-active": "info",
  deactivated: "info",
  disabled: "warning",
  archived: "lock",
  expired: "warning",
  "pending destruction": "warning",
  compromised: "bad",
  destroyed: "bad",
};

/** @param {string} state */
export function stateBadge(state) {
  return badge(TONES[state] ?? "unknown", state);
}

/** @param {string} name placement/tenant/key */
export function keyURL(name) {
  return url("keys", { key: name });
}

/**
 * @param {Cluster} cluster
 * @param {number} version
 */
export function needs({ foundVersions, neededFrom }, version) {
  return foundVersions.includes(version) || version >= (neededFrom ?? Infinity);
}

/**
 * As `1, 3 and later`.
 * @param {Cluster} cluster
 */
export function neededVersions({ foundVersions, neededFrom }) {
  const older = foundVersions.filter((version) => version < (neededFrom ?? Infinity));
  return [...older, ...(neededFrom === null ? [] : [`${neededFrom} and later`])].join(", ");
}

/**
 * As `1–3, 5`, or empty.
 * @param {number[]} versions in ascending order
 */
export function versionRanges(versions) {
  const firsts = versions.filter((version, index) => versions[index - 1] !== version - 1);
  const lasts = versions.filter((version, index) => versions[index + 1] !== version + 1);
  return firsts.map((first, index) => (first === lasts[index] ? `${first}` : `${first}–${lasts[index]}`)).join(", ");
}

/** @param {string} algorithm */
function isRaw(algorithm) {
  return algorithm === "secret" || algorithm.startsWith("raw-");
}

/** @param {import("./types.js").Key} key */
export function canRotate({ algorithm, imported, origin, state }) {
  return !imported && !origin && !isRaw(algorithm) && state !== "pre-active";
}

/** @param {import("./types.js").Key} key */
export function rotationRule({ rotation, inheritedRotation, algorithm, imported, origin }) {
  if (origin) return "By its owner";
  if (isRaw(algorithm)) return "Never";
  const inForce = rotation ?? inheritedRotation;
  const mayInherit = algorithm === "aes-256" && !imported;
  if (!inForce) return mayInherit ? "Only manually, unless the tenant has a default" : "Only manually";
  const { ageSeconds, uses, bytes } = inForce;
  const age = ageSeconds % 86_400 === 0 ? count(ageSeconds / 86_400, "day") : count(ageSeconds, "second");
  const limits = [ageSeconds > 0 && age, uses > 0 && count(uses, "use"), bytes > 0 && count(bytes, "byte")];
  if (!limits.some(Boolean)) return "Only manually";
  return `After ${limits.filter(Boolean).join(" or ")}${rotation ? "" : ", by the tenant's default"}`;
}

/**
 * People paste a key's whole name where `tenant/key` is asked for.
 * @param {string} name
 * @param {string} placement
 */
export function withoutPlacement(name, placement) {
  const parts = name.split("/");
  return parts.length > 2 && parts[0] === placement ? parts.slice(1).join("/") : name;
}
