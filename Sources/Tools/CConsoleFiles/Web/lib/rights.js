/** Shows principals, and says what a user may not see. */

import { CallError } from "./api.js";
import { h } from "./dom.js";
import { messageOf } from "./format.js";
import { trustDomain } from "./session.js";
import { load, notice, withCommands } from "./ui.js";

/** @typedef {import("./dom.js").Content} Content */

/** The beginning of every SPIFFE ID of the user's trust domain. */
export function ownDomain() {
  return `spiffe://${trustDomain()}/`;
}

/**
 * A SPIFFE ID without the user's own trust domain. Any other domain stays in sight.
 * @param {string} id
 */
export function principal(id) {
  return h("span", { class: "name", title: id }, id.startsWith(ownDomain()) ? id.slice(ownDomain().length) : id);
}

/**
 * Like `load`, but a lack of rights gets words of its own.
 * @param {string} title what the user may not see
 * @param {Content} reason
 * @param {() => Promise<Content>} make
 */
export function loadIfAllowed(title, reason, make) {
  return load(h("div", { class: "stack" }), () =>
    make().catch((error) => {
      if (!(error instanceof CallError) || error.code !== "permissionDenied") throw error;
      return notice("lock", title, reason, h("span", { class: "muted" }, withCommands(messageOf(error))));
    }),
  );
}
