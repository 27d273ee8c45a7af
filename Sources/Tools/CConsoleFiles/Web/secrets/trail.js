import { url } from "../lib/router.js";
import { trail } from "../lib/values.js";

/**
 * Links to a tenant and to the folders of a path in it.
 * @param {string} placement
 * @param {string} tenant
 * @param {string[]} folders
 */
export function folderTrail(placement, tenant, folders) {
  /** @param {number} depth */
  const href = (depth) => url("secrets", { placement, tenant, folder: folders.slice(0, depth).join("/") });
  return trail([
    { title: "Secrets", href: url("secrets") },
    { title: placement, href: url("secrets", { placement }) },
    ...[tenant, ...folders].map((title, depth) => ({ title, href: href(depth) })),
  ]);
}
