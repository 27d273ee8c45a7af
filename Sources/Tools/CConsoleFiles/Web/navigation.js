/**
 * The pages, in the order of the navigation. The page NAME has the URL /NAME and the module pages/NAME.js. The first
 * one is also at /.
 *
 * @type {import("./lib/router.js").PageEntry[]}
 */
export const pages = [
  // Each page has one line.
  { name: "map", title: "Map", load: () => import("./pages/map.js") },
  { name: "keys", title: "Keys", load: () => import("./pages/keys.js") },
  { name: "secrets", title: "Secrets", load: () => import("./pages/secrets.js") },
  { name: "leases", title: "Leases", load: () => import("./pages/leases.js") },
  { name: "access", title: "Access", load: () => import("./pages/access.js") },
  { name: "partners", title: "Partners", load: () => import("./pages/partners.js") },
  { name: "approvals", title: "Approvals", load: () => import("./pages/approvals.js") },
  { name: "audit", title: "Audit", load: () => import("./pages/audit.js") },
  { name: "health", title: "Health", load: () => import("./pages/health.js") },
];
