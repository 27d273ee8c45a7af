/** Shows the page that the URL names. All that a page needs after a reload is in the URL's query. */

import { onNotice } from "./api.js";
import { byId, fill, h } from "./dom.js";
import { sentence } from "./format.js";
import { trustDomain } from "./session.js";
import { errorState, notice } from "./ui.js";

/**
 * @typedef {object} Page
 * @property {HTMLElement} root the page's own element
 * @property {URLSearchParams} query
 * @property {AbortSignal} signal is aborted when the page is left
 */
/** @typedef {{render: (page: Page) => void | Promise<void>}} PageModule */
/** @typedef {{name: string, title: string, load: () => Promise<PageModule>}} PageEntry */
/** @typedef {Record<string, string | number | null | undefined>} Query */

/** @type {PageEntry[]} */
let pages = [];
/** @type {AbortController | undefined} */
let current;
let shownURL = "";

/**
 * The URL of a page. Empty values are left out.
 * @param {string} name
 * @param {Query} [query]
 */
export function url(name, query = {}) {
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    if (value || value === 0) search.set(key, String(value));
  }
  return `/${name}${search.size > 0 ? `?${search}` : ""}`;
}

/** @param {string} target */
export function navigate(target) {
  history.pushState(null, "", target);
  void show(true);
}

/**
 * Changes some values of the query, and leaves the page as it is.
 * @param {Query} changes
 */
export function rememberQuery(changes) {
  const query = { ...Object.fromEntries(new URLSearchParams(location.search)), ...changes };
  shownURL = url(location.pathname.slice(1), query);
  history.replaceState(history.state, "", shownURL);
}

/** Shows the page anew, as after a change. */
export function refresh() {
  void show(false);
  // Showing the page anew has removed the element that had the focus.
  byId("page").focus({ preventScroll: true });
}

/**
 * Shows the page of the present URL. The caller supplies the pages, because they import this module.
 * @param {PageEntry[]} entries in the order of the navigation; the first is shown if the URL names none
 */
export function startRouter(entries) {
  pages = entries;
  void show(false);
}

export function stopRouter() {
  current?.abort();
  current = undefined;
  fill(byId("navigation"));
}

/** @param {boolean} movesFocus */
async function show(movesFocus) {
  current?.abort();
  current = new AbortController();
  shownURL = location.pathname + location.search;
  const { signal } = current;
  const page = pages.find(({ name }) => location.pathname === `/${name}`) ?? pages[0];
  const root = h("div", { class: `page page-${page.name}` });
  const notices = h("div", { class: "notices" });
  const given = new Set();
  onNotice((text) => {
    if (!given.has(text)) notices.append(notice("info", sentence(text)));
    given.add(text);
  });
  document.title = `${page.title} · ${trustDomain()} · Claviger`;
  fill(
    byId("navigation"),
    pages.map(({ name, title }) => h("a", { href: url(name), "aria-current": name === page.name && "page" }, title)),
  );
  fill(byId("page"), notices, root);
  if (movesFocus) {
    byId("page").focus();
    scrollTo(0, 0);
  }
  try {
    const module = await page.load();
    if (!signal.aborted) await module.render({ root, query: new URLSearchParams(location.search), signal });
  } catch (error) {
    if (!signal.aborted) root.append(errorState(error, refresh));
  }
}

addEventListener("popstate", () => {
  if (current && shownURL !== location.pathname + location.search) void show(true);
});

addEventListener("click", (event) => {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  const wantsNewTab = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
  const leadsToPage = link?.getAttribute("href")?.startsWith("/");
  if (!current || !link || !leadsToPage || wantsNewTab) return;
  event.preventDefault();
  navigate(link.pathname + link.search);
});
