import { showKey } from "../keys/details.js";
import { showList } from "../keys/list.js";

/** @param {import("../lib/router.js").Page} page */
export function render(page) {
  const name = page.query.get("key");
  return name ? showKey(page, name) : showList(page);
}
