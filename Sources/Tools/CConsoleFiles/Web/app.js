import { call, forgetToken, hasToken, logIn, onLogout } from "./lib/api.js";
import { byId, fill, h } from "./lib/dom.js";
import { messageOf } from "./lib/format.js";
import { startRouter, stopRouter } from "./lib/router.js";
import { loadSession, trustDomain } from "./lib/session.js";
import { badge, button, icon } from "./lib/ui.js";
import { pages } from "./navigation.js";

/** @param {string} [reason] */
function showLogin(reason) {
  stopRouter();
  for (const dialog of document.querySelectorAll("dialog")) dialog.remove();
  document.title = "Log in · Claviger";
  fill(byId("domain"));
  fill(byId("account"));
  fill(
    byId("page"),
    h(
      "section",
      { class: "card login" },
      icon("lock"),
      h("h1", {}, "Log in with a link"),
      reason && h("p", { class: "reason", role: "alert" }, reason),
      h("p", {}, "Press Enter in the terminal that runs ", h("code", {}, "claviger console"), ", and open the link."),
      h("p", { class: "muted" }, "A link works once, for one minute, and logs in one tab."),
    ),
  );
}

async function logOut() {
  // Stop the page first, because the console refuses its calls after the logout.
  stopRouter();
  // The tab forgets its token even if the console has stopped.
  await call("logout").catch(() => undefined);
  forgetToken();
  showLogin("You have logged out.");
}

/** Takes the code out of the address, so that it stays neither on the screen nor in the tab's history. */
function takeCode() {
  const code = new URLSearchParams(location.hash.slice(1)).get("code");
  if (code !== null) history.replaceState(null, "", location.pathname + location.search);
  return code;
}

/** @param {string | null} code */
async function start(code) {
  try {
    if (code) await logIn(code);
    if (!hasToken()) return showLogin();
    const { principal, jurisdictions } = await loadSession();
    const nameInDomain = principal.replace(/^spiffe:\/\/[^/]*\//, "");
    fill(byId("domain"), trustDomain());
    fill(
      byId("account"),
      jurisdictions.length > 0 && badge("lock", `Under ${jurisdictions.join(" + ")}`),
      h("span", { class: "principal", title: principal }, nameInDomain),
      button("Log out", logOut, "quiet"),
    );
    startRouter(pages);
  } catch (error) {
    showLogin(messageOf(error));
  }
}

onLogout(() => showLogin("This tab's login has ended."));
// A link that is pasted into an open tab changes only the fragment, and loads nothing.
addEventListener("hashchange", () => {
  const code = takeCode();
  if (code) void start(code);
});
void start(takeCode());
