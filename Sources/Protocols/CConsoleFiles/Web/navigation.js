/**
 * The pages, in the order of the navigation. The page NAME has the URL /NAME and the module pages/NAME.js. The first
 * one is also at /.
 *
 * @type {{name: string, title: string, load: () => Promise<import("./lib/router.js").PageModule>}[]}
 */
export const pages = [
  // Each page has one line.
  { name: "map", title: "Map", load: () => import("./pages/map.js") },
  { name: "access", title: "Access", load: () => import("./pages/access.js") },
  { name: "approvals", title: "Approvals", load: () => import("./pages/approvals.js") },
  { name: "health", title: "Health", load: () => import("./pages/health.js") },
];
