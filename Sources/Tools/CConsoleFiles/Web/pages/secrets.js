import { showSecret } from "../secrets/details.js";
import { showList } from "../secrets/list.js";

/** @param {import("../lib/router.js").Page} page */
export function render(page) {
  const name = page.query.get("secret");
  return name ? showSecret(page, name) : showList(page);
}
