/** One request: the text that approvers sign, their votes, and the signing. */

import { CallError, call } from "../lib/api.js";
import { commandBlock, confirmChange } from "../lib/change.js";
import { h } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { listing } from "../lib/listing.js";
import { principal } from "../lib/rights.js";
import { navigate, refresh, url } from "../lib/router.js";
import { session } from "../lib/session.js";
import { table } from "../lib/table.js";
import { badge, button, card, facts, mark, notice, toast, withCommands } from "../lib/ui.js";
import { standing } from "./standing.js";

/** @typedef {import("./standing.js").Request} Request */
/** @typedef {import("./standing.js").Approver} Approver */
/** @typedef {{placement: string, row: Request, text: string, requester: string, approvers: Approver[]}} Shown */

/**
 * @param {string} placement
 * @param {string} id
 * @param {AbortSignal} signal
 */
export async function request(placement, id, signal) {
  /** @type {{request: Request, approvers: Approver[]}} */
  let found;
  try {
    found = await call("approvals/show", { placement, id }, signal);
  } catch (error) {
    if (!(error instanceof CallError) || error.code !== "keyNotFound") throw error;
    const ended = h("a", { href: url("approvals", { view: "ended", placement }) }, "See the ended requests");
    return notice("info", "No open request has this ID", "A request ends when it is used or expires.", ended);
  }
  // Only the text was checked against the ID, so nothing that it says is taken from another field.
  const text = found.request.text ?? "";
  const requester = /^requester: (.*)$/m.exec(text)?.[1] ?? "";
  const shown = { placement, row: found.request, text, requester, approvers: found.approvers };
  return h(
    "div",
    { class: "request" },
    card(
      {
        title: "The text that approvers sign",
        actions: h("a", { href: url("approvals", { placement }) }, "All requests"),
      },
      listing("The text that approvers sign", text),
      facts([
        ["ID", h("code", {}, id.toLowerCase())],
        ["Checked", mark("good", "The ID is the SHA-256 of this text, which has only printable ASCII characters.")],
      ]),
    ),
    h("div", { class: "stack" }, votes(shown), found.request.state !== "rejected" && signing(shown, id.toLowerCase())),
  );
}

/** @param {Shown} shown */
function votes({ row, requester, approvers }) {
  /** @param {Approver} approver */
  const vote = ({ principal: name }) => {
    if (row.rejectedBy.includes(name)) return mark("bad", "rejected");
    if (row.approvedBy.includes(name)) return mark("good", "approved");
    return h("span", { class: "muted" }, name === requester ? "is the requester" : "has not signed");
  };
  const missing = row.required - row.approvedBy.length;
  /** @type {Record<string, import("../lib/dom.js").Content>} */
  const next = {
    pending: `${count(missing, "more approval is", "more approvals are")} needed.`,
    approved: [principal(requester), " can now run the command again, once."],
    rejected: "The request is closed, and the change will not be made.",
  };
  return card(
    { title: `${row.approvedBy.length} of ${count(row.required, "approval")}`, actions: standing(row) },
    h("p", { class: "padded" }, next[row.state]),
    table(
      "Votes",
      [
        { title: "Approver", cell: (one) => [principal(one.principal), " ", one.isOwn && badge("plain", "your key")] },
        { title: "Vote", kind: "nowrap", cell: vote },
      ],
      approvers,
    ),
  );
}

/**
 * @param {Shown} shown
 * @param {string} id
 */
function signing(shown, id) {
  const { placement, row, requester, approvers } = shown;
  /** @param {import("../lib/dom.js").Content[]} content */
  const box = (...content) => card({ title: "Sign" }, h("div", { class: "padded stack" }, content));
  if (!session.approverKey) {
    const advice = "This console has no key, so it signs nothing. Start it as `claviger console --key FILE`, or run:";
    const words = ["approval", "approve", placement, id, "--key", "FILE"];
    return box(h("p", {}, withCommands(advice)), commandBlock(words, "To reject, write reject for approve"));
  }
  const key = h("code", {}, session.approverKey);
  const signer = approvers.find(({ isOwn }) => isOwn)?.principal;
  if (!signer) return box(h("p", {}, key, ` is not the key of an approver of ${placement}.`));
  if (row.rejectedBy.includes(signer)) return box(h("p", {}, "You have rejected this request."));
  const obstacle =
    (signer === requester && "You cannot approve your own request, but you can reject it.") ||
    (row.approvedBy.includes(signer) && "You have approved this request. You can still reject it until it is used.");
  return box(
    h("p", {}, obstacle || ["You sign as ", principal(signer), " with ", key, "."]),
    h(
      "div",
      { class: "actions" },
      !obstacle && button("Approve…", () => sign(shown, id, "approve"), "primary"),
      button("Reject…", () => sign(shown, id, "reject")),
    ),
  );
}

/**
 * @param {Shown} shown
 * @param {string} id
 * @param {"approve" | "reject"} verdict
 */
async function sign({ placement, text }, id, verdict) {
  const approves = verdict === "approve";
  const shownText = listing("The text that you sign", text);
  const effect = approves
    ? "With enough approvals, the requester can make this change once."
    : "One rejection closes a request, unless the request changes the approvers.";
  /** @type {{request?: Request} | undefined} */
  const result = await confirmChange({
    title: approves ? "Approve this request?" : "Reject this request?",
    body: [h("p", {}, effect), shownText],
    action: approves ? "Sign the approval" : "Sign the rejection",
    isDangerous: !approves,
    command: () => ["approval", verdict, placement, id, "--key", session.approverKey ?? ""],
    run: async () => call("approvals/vote", { placement, verdict, digest: await sha256(shownText.textContent ?? "") }),
  });
  if (!result) return;
  toast(approves ? "Your approval is signed." : "Your rejection is signed.");
  if (result.request) refresh();
  else navigate(url("approvals", { placement }));
}

/** @param {string} text */
async function sha256(text) {
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text));
  return [...new Uint8Array(digest)].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}
