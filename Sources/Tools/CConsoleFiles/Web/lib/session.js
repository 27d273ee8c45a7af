import { call } from "./api.js";

/**
 * @typedef {object} Session
 * @property {string} principal
 * @property {string[]} jurisdictions those of --jurisdiction
 * @property {string[]} connectionArguments
 * @property {string} [approverKey] the file of --key
 */

/** @type {Session} */
export const session = { principal: "", jurisdictions: [], connectionArguments: [] };

/** It tells the consoles of two federations apart, and needs no answer of a node. */
export function trustDomain() {
  return session.principal.split("/")[2] ?? "";
}

export async function loadSession() {
  /** @type {Session} */
  const loaded = await call("session");
  return Object.assign(session, loaded);
}
