/** Asks `policy explain`, and shows which rules decide. */

import { call } from "../lib/api.js";
import { commandBlock } from "../lib/change.js";
import { h } from "../lib/dom.js";
import { listed, sentence } from "../lib/format.js";
import { field, input, searchForm, select } from "../lib/forms.js";
import { loadIfAllowed, ownDomain, principal } from "../lib/rights.js";
import { navigate, url } from "../lib/router.js";
import { session } from "../lib/session.js";
import { pagedTable, pagesOf } from "../lib/table.js";
import { badge, card, emptyState, notice } from "../lib/ui.js";
import { policiesURL } from "./policies.js";

/** @typedef {{name: string, groups: string[], isAskedOfFederation: boolean}} Action */
/** @typedef {{principal: string, action: string, target: string, context: string[], tags: string[]}} Question */
/** @typedef {{rule: string, effect: string, bearing: string}} Statement */

/** @type {Record<string, string>} */
const BUILT_IN = {
  operator: "the role operator, which has the actions of admin and read",
  certificate: "the role certificate, which has readCluster",
  approver: "the role approver, which may list and sign requests",
  custodian: "the role custodian, which has describeBackups",
  revoked: "the revocation of the principal's name",
  restore: "a restore, after which the placement has not opened",
};

/** @param {import("../lib/router.js").Page} page */
export async function why({ query, signal }) {
  /** @type {Action[]} */
  const actions = await call("access/actions", {}, signal);
  /** @param {string} name */
  const entries = (name) => (query.get(name) ?? "").split(/\r?\n/).filter(Boolean);
  const who = query.get("principal")?.trim() || session.principal;
  const question = {
    principal: who.includes("://") ? who : ownDomain() + who,
    action: query.get("action") ?? "",
    target: query.get("target") ?? "",
    context: entries("context"),
    tags: entries("tags"),
  };
  const result = question.action
    ? loadIfAllowed("You may not ask this", "An explanation requires explainPolicy for what it is about.", async () =>
        answer(question, await call("access/explain", question, signal)),
      )
    : card(
        {},
        emptyState("Ask about one call", "The answer names the rules that decide it. The call itself is not made."),
      );
  result.setAttribute("aria-live", "polite");
  return h("div", { class: "why" }, card({ title: "Question" }, form(question, actions)), result);
}

/**
 * @param {Question} question
 * @param {Action[]} actions
 */
function form(question, actions) {
  const choices = actions.map(({ name, groups }) => ({
    value: name,
    label: groups.length > 0 ? `${name} (${groups.join(", ")})` : name,
  }));
  choices.sort((one, other) => one.value.localeCompare(other.value));
  const action = select("action", choices, question.action || "decrypt");
  const target = input("target", { value: question.target, placeholder: "placement/tenant/key" });
  const adapt = () => {
    target.required = !actions.find(({ name }) => name === action.value)?.isAskedOfFederation;
  };
  action.addEventListener("change", adapt);
  adapt();
  /** @param {"context" | "tags"} name */
  const entries = (name) =>
    h("textarea", { name, rows: 2, autocomplete: "off", spellcheck: "false" }, question[name].join("\n"));
  return searchForm(
    "Explain",
    (values) => navigate(url("access", { view: "why", ...values })),
    field(
      "Principal",
      input("principal", { value: question.principal, required: true }),
      "A SPIFFE ID, or its path in your trust domain.",
    ),
    field("Action", action),
    field("On", target, "A key, secret, tenant or placement. Empty for the federation itself."),
    field("Encryption context", entries("context"), "One name=value on each line."),
    field("Tags of a new key", entries("tags"), "For createKey and importKey. One name=value on each line."),
  );
}

/**
 * @param {Question} question
 * @param {{allowed: boolean, partial: boolean, reasons: string[]}} explanation
 */
function answer(question, { allowed, partial, reasons: [verdict = "", ...lines] }) {
  const deciding = verdict
    .replace(/^\w+: (no statement applies)?/, "")
    .split(", ")
    .filter(Boolean);
  /** @type {Statement[]} */
  const statements = [];
  const notes = [];
  for (const line of lines) {
    const [, rule, effect, bearing] = /^(\S+\/\S+) \((allow|forbid)\) (.*)$/.exec(line) ?? [];
    if (rule) statements.push({ rule, effect, bearing });
    else notes.push(line);
  }
  // Some actions belong to the federation, whatever the question names.
  const isFederations = notes.includes(`${question.action} is decided for the federation as a whole`);
  const placement = isFederations ? "" : question.target.split("/")[0];
  const title = allowed ? (partial ? "Allowed in part" : "Allowed") : "Denied";
  const claim = [
    principal(question.principal),
    allowed ? " may " : " may not ",
    h("code", {}, question.action),
    " on ",
    question.target ? h("code", {}, question.target) : "the federation",
    ".",
  ];
  const cause =
    deciding.length > 0
      ? [
          allowed ? "Allowed by " : "Forbidden by ",
          deciding.map((rule, at) => [at > 0 && ", ", ruleName(rule, placement)]),
          ".",
        ]
      : verdict.startsWith("notAllowed") && "No statement, grant or role allows it.";
  return [
    notice(allowed ? (partial ? "warning" : "good") : "bad", title, claim, cause, ...notes.map(sentence)),
    card({ title: "How each statement bears on it" }, statementTable(statements, deciding, placement)),
    commandBlock(command(question)),
  ];
}

/**
 * @param {string} rule `policy/statement`, a grant or a role
 * @param {string} placement
 */
function ruleName(rule, placement) {
  const [policy, statement] = rule.split("/");
  if (statement) return h("a", { class: "name", href: policiesURL(placement, { policy, statement }) }, rule);
  return rule.startsWith("grant:") ? ["the grant ", h("code", {}, rule.slice(6))] : (BUILT_IN[rule] ?? rule);
}

/**
 * @param {Statement[]} statements
 * @param {string[]} deciding
 * @param {string} placement
 */
function statementTable(statements, deciding, placement) {
  /** @param {Statement} statement */
  const misses = ({ bearing }) => /^does not apply: (.*)/.exec(bearing)?.[1].split(", ") ?? [];
  /** @param {Statement} statement */
  const distance = (statement) => (deciding.includes(statement.rule) ? -1 : misses(statement).length);
  /** @param {Statement} statement */
  const words = (statement) => {
    const missed = misses(statement);
    if (missed.length === 0)
      return [statement.bearing, " ", deciding.includes(statement.rule) && badge("info", "decides")];
    const verb = missed.length > 1 || missed[0] === "conditions" ? "do" : "does";
    return h("span", { class: "muted" }, `the ${listed(missed)} ${verb} not match`);
  };
  return pagedTable({
    label: "Statements",
    columns: [
      { title: "Policy/statement", kind: "name", cell: ({ rule }) => ruleName(rule, placement) },
      { title: "Effect", cell: ({ effect }) => effect },
      { title: "Result", cell: words },
    ],
    empty: emptyState("No statements to show"),
    fetchPage: pagesOf(
      [...statements].sort((one, other) => distance(one) - distance(other)),
      20,
    ),
  });
}

/** @param {Question} question */
function command({ principal: who, action, target, context, tags }) {
  const options = ["--principal", who, "--action", action];
  if (!target) return ["federation", "policy", "explain", ...options];
  const entries = [...context.map((entry) => `--context=${entry}`), ...tags.map((entry) => `--tag=${entry}`)];
  return ["policy", "explain", target, ...options, ...entries];
}
