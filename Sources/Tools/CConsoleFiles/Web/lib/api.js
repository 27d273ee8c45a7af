/** Calls the console's routes. The token lives in sessionStorage, which no other port or tab can read. */

const TOKEN = "token";

/** @typedef {{placement: string, request: string}} AwaitedApproval */
/** @typedef {{code: string, message: string, approval?: AwaitedApproval}} Refusal */

/** `code` is one of the federation's error codes, or `failed`, `loggedOut` or `consoleAway`. */
export class CallError extends Error {
  /**
   * @param {string} code
   * @param {string} message
   * @param {AwaitedApproval} [approval] the request that has to be approved first
   */
  constructor(code, message, approval) {
    super(message);
    this.code = code;
    this.approval = approval;
  }
}

let reportLogout = () => {};
/** @type {(text: string) => void} */
let reportNotice = () => {};

/** @param {() => void} listener */
export function onLogout(listener) {
  reportLogout = listener;
}

/** @param {(text: string) => void} listener */
export function onNotice(listener) {
  reportNotice = listener;
}

export function hasToken() {
  return sessionStorage.getItem(TOKEN) !== null;
}

export function forgetToken() {
  sessionStorage.removeItem(TOKEN);
}

/** @param {string} code */
export async function logIn(code) {
  /** @type {{token: string}} */
  const { token } = await call("login", { code });
  sessionStorage.setItem(TOKEN, token);
}

/**
 * Returns the route's result, or throws a CallError. Declare the result's type where you assign it.
 * @template Result
 * @param {string} route
 * @param {Record<string, unknown>} [fields]
 * @param {AbortSignal} [signal] ends the call when the page is left
 * @returns {Promise<Result>}
 */
export async function call(route, fields = {}, signal = undefined) {
  const token = sessionStorage.getItem(TOKEN);
  let response;
  let text;
  try {
    response = await fetch(`/api/${route}`, {
      method: "POST",
      headers: { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) },
      body: JSON.stringify(fields),
      cache: "no-store",
      credentials: "omit",
      signal,
    });
    text = await response.text();
  } catch {
    throw new CallError("consoleAway", "the console does not answer; check that `claviger console` still runs");
  }
  if (response.status === 401) {
    forgetToken();
    reportLogout();
    throw new CallError("loggedOut", "this tab's login has ended");
  }
  if (!response.ok) throw new CallError("failed", text.trim());
  /** @type {{result: Result, error?: Refusal, notices: string[]}} */
  const answer = JSON.parse(text);
  for (const notice of answer.notices) reportNotice(notice);
  if (answer.error) throw new CallError(answer.error.code, answer.error.message, answer.error.approval);
  return answer.result;
}
