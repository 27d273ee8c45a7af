/** Turns values into words. Nothing here touches the page. */

/**
 * A length of time in its largest unit, rounded down: `40 ms`, `1.5 s`, `3 min`, `2 d`.
 * @param {number} milliseconds
 */
export function duration(milliseconds) {
  const time = Math.max(0, Math.floor(milliseconds));
  if (time < 1000) return `${time} ms`;
  if (time < 10_000) return `${(Math.floor(time / 100) / 10).toFixed(1)} s`;
  if (time < 120_000) return `${Math.floor(time / 1000)} s`;
  if (time < 7_200_000) return `${Math.floor(time / 60_000)} min`;
  if (time < 172_800_000) return `${Math.floor(time / 3_600_000)} h`;
  return `${count(Math.floor(time / 86_400_000))} d`;
}

/**
 * `just now`, `12 s ago`, or for a negative age `in 3 d`.
 * @param {number} milliseconds
 */
export function age(milliseconds) {
  if (Math.abs(milliseconds) < 2000) return "just now";
  const length = duration(Math.floor(Math.abs(milliseconds) / 1000) * 1000).replace(".0", "");
  return milliseconds > 0 ? `${length} ago` : `in ${length}`;
}

/**
 * `2026-11-23 22:00:00 UTC`. The console shows UTC, as the command line does.
 * @param {number | string} time milliseconds since 1970, or an RFC 3339 time
 */
export function timestamp(time) {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? String(time) : date.toISOString().replace(/T(.*)\..*/, " $1 UTC");
}

/**
 * `1,200`, or with a noun `1 key` and `1,200 keys`.
 * @param {number} number
 * @param {string} [singular]
 * @param {string} [plural]
 */
export function count(number, singular = "", plural = `${singular}s`) {
  const digits = number.toLocaleString("en-US");
  return singular ? `${digits} ${number === 1 ? singular : plural}` : digits;
}

/**
 * `a, b and c`, or `a, b and 5 more`.
 * @param {string[]} names
 * @param {number} [most]
 */
export function listed(names, most = 4) {
  const shown = names.length > most ? [...names.slice(0, most - 1), `${names.length - most + 1} more`] : names;
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}

/**
 * A message of the command line as a sentence. A first word with other characters than letters keeps its case.
 * @param {string} text
 */
export function sentence(text) {
  const capital = text.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase());
  return /[.?!]$|\n/.test(capital) ? capital : `${capital}.`;
}

/** @param {unknown} error */
export function messageOf(error) {
  return sentence(error instanceof Error ? error.message : String(error));
}

/**
 * One argument as a POSIX shell reads it. Control characters are spelled out, so that a paste cannot act on them.
 * @param {string} word
 */
export function shellWord(word) {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  const controls = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
  if (!controls.test(word)) return `'${word.replaceAll("'", "'\\''")}'`;
  /** @param {string} found */
  const octal = (found) =>
    [...new TextEncoder().encode(found)].map((byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
  return `$'${word.replace(/[\\']/g, "\\$&").replace(controls, octal)}'`;
}

/**
 * @param {string[]} words what follows `claviger`
 * @param {string[]} options come last, but before a `--`
 */
export function commandLine(words, options) {
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  return ["claviger", ...words.slice(0, end), ...options, ...words.slice(end)].map(shellWord).join(" ");
}

/** The incarnation under which a node's remnants count as one disk. */
export const REMNANTS = 65534;
