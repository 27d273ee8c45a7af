#include "CConsoleFiles.h"

// The compiler lists each embedded file as a dependency, so a change to one rebuilds this file.
#pragma clang diagnostic ignored "-Wc23-extensions"

// In alphabetical order. A test checks that every file below Web is served.
static const console_file files[] = {
    {"access/bindings.js", (const unsigned char[]){
#embed "Web/access/bindings.js" suffix(, 0)
    }},
    {"access/credentials.js", (const unsigned char[]){
#embed "Web/access/credentials.js" suffix(, 0)
    }},
    {"access/policies.js", (const unsigned char[]){
#embed "Web/access/policies.js" suffix(, 0)
    }},
    {"access/why.js", (const unsigned char[]){
#embed "Web/access/why.js" suffix(, 0)
    }},
    {"app.js", (const unsigned char[]){
#embed "Web/app.js" suffix(, 0)
    }},
    {"approvals/ended.js", (const unsigned char[]){
#embed "Web/approvals/ended.js" suffix(, 0)
    }},
    {"approvals/request.js", (const unsigned char[]){
#embed "Web/approvals/request.js" suffix(, 0)
    }},
    {"approvals/standing.js", (const unsigned char[]){
#embed "Web/approvals/standing.js" suffix(, 0)
    }},
    {"audit/conditions.js", (const unsigned char[]){
#embed "Web/audit/conditions.js" suffix(, 0)
    }},
    {"audit/events.js", (const unsigned char[]){
#embed "Web/audit/events.js" suffix(, 0)
    }},
    {"audit/follow.js", (const unsigned char[]){
#embed "Web/audit/follow.js" suffix(, 0)
    }},
    {"audit/search.js", (const unsigned char[]){
#embed "Web/audit/search.js" suffix(, 0)
    }},
    {"audit/verify.js", (const unsigned char[]){
#embed "Web/audit/verify.js" suffix(, 0)
    }},
    {"health/backups.js", (const unsigned char[]){
#embed "Web/health/backups.js" suffix(, 0)
    }},
    {"health/doctor.js", (const unsigned char[]){
#embed "Web/health/doctor.js" suffix(, 0)
    }},
    {"health/findings.js", (const unsigned char[]){
#embed "Web/health/findings.js" suffix(, 0)
    }},
    {"health/placements.js", (const unsigned char[]){
#embed "Web/health/placements.js" suffix(, 0)
    }},
    {"health/seals.js", (const unsigned char[]){
#embed "Web/health/seals.js" suffix(, 0)
    }},
    {"health/turnover.js", (const unsigned char[]){
#embed "Web/health/turnover.js" suffix(, 0)
    }},
    {"icon.svg", (const unsigned char[]){
#embed "Web/icon.svg" suffix(, 0)
    }},
    {"index.html", (const unsigned char[]){
#embed "Web/index.html" suffix(, 0)
    }},
    {"keys/changes.js", (const unsigned char[]){
#embed "Web/keys/changes.js" suffix(, 0)
    }},
    {"keys/details.js", (const unsigned char[]){
#embed "Web/keys/details.js" suffix(, 0)
    }},
    {"keys/list.js", (const unsigned char[]){
#embed "Web/keys/list.js" suffix(, 0)
    }},
    {"keys/objects.js", (const unsigned char[]){
#embed "Web/keys/objects.js" suffix(, 0)
    }},
    {"keys/receipt.js", (const unsigned char[]){
#embed "Web/keys/receipt.js" suffix(, 0)
    }},
    {"keys/types.js", (const unsigned char[]){
#embed "Web/keys/types.js" suffix(, 0)
    }},
    {"keys/words.js", (const unsigned char[]){
#embed "Web/keys/words.js" suffix(, 0)
    }},
    {"leases/databases.js", (const unsigned char[]){
#embed "Web/leases/databases.js" suffix(, 0)
    }},
    {"leases/list.js", (const unsigned char[]){
#embed "Web/leases/list.js" suffix(, 0)
    }},
    {"lib/api.js", (const unsigned char[]){
#embed "Web/lib/api.js" suffix(, 0)
    }},
    {"lib/change.js", (const unsigned char[]){
#embed "Web/lib/change.js" suffix(, 0)
    }},
    {"lib/dom.js", (const unsigned char[]){
#embed "Web/lib/dom.js" suffix(, 0)
    }},
    {"lib/format.js", (const unsigned char[]){
#embed "Web/lib/format.js" suffix(, 0)
    }},
    {"lib/forms.js", (const unsigned char[]){
#embed "Web/lib/forms.js" suffix(, 0)
    }},
    {"lib/listing.js", (const unsigned char[]){
#embed "Web/lib/listing.js" suffix(, 0)
    }},
    {"lib/rights.js", (const unsigned char[]){
#embed "Web/lib/rights.js" suffix(, 0)
    }},
    {"lib/router.js", (const unsigned char[]){
#embed "Web/lib/router.js" suffix(, 0)
    }},
    {"lib/search.js", (const unsigned char[]){
#embed "Web/lib/search.js" suffix(, 0)
    }},
    {"lib/session.js", (const unsigned char[]){
#embed "Web/lib/session.js" suffix(, 0)
    }},
    {"lib/table.js", (const unsigned char[]){
#embed "Web/lib/table.js" suffix(, 0)
    }},
    {"lib/ui.js", (const unsigned char[]){
#embed "Web/lib/ui.js" suffix(, 0)
    }},
    {"lib/values.js", (const unsigned char[]){
#embed "Web/lib/values.js" suffix(, 0)
    }},
    {"map/drill.js", (const unsigned char[]){
#embed "Web/map/drill.js" suffix(, 0)
    }},
    {"map/grid.js", (const unsigned char[]){
#embed "Web/map/grid.js" suffix(, 0)
    }},
    {"map/timeline.js", (const unsigned char[]){
#embed "Web/map/timeline.js" suffix(, 0)
    }},
    {"map/types.js", (const unsigned char[]){
#embed "Web/map/types.js" suffix(, 0)
    }},
    {"map/words.js", (const unsigned char[]){
#embed "Web/map/words.js" suffix(, 0)
    }},
    {"navigation.js", (const unsigned char[]){
#embed "Web/navigation.js" suffix(, 0)
    }},
    {"pages/access.js", (const unsigned char[]){
#embed "Web/pages/access.js" suffix(, 0)
    }},
    {"pages/approvals.js", (const unsigned char[]){
#embed "Web/pages/approvals.js" suffix(, 0)
    }},
    {"pages/audit.js", (const unsigned char[]){
#embed "Web/pages/audit.js" suffix(, 0)
    }},
    {"pages/health.js", (const unsigned char[]){
#embed "Web/pages/health.js" suffix(, 0)
    }},
    {"pages/keys.js", (const unsigned char[]){
#embed "Web/pages/keys.js" suffix(, 0)
    }},
    {"pages/leases.js", (const unsigned char[]){
#embed "Web/pages/leases.js" suffix(, 0)
    }},
    {"pages/map.js", (const unsigned char[]){
#embed "Web/pages/map.js" suffix(, 0)
    }},
    {"pages/partners.js", (const unsigned char[]){
#embed "Web/pages/partners.js" suffix(, 0)
    }},
    {"pages/secrets.js", (const unsigned char[]){
#embed "Web/pages/secrets.js" suffix(, 0)
    }},
    {"partners/list.js", (const unsigned char[]){
#embed "Web/partners/list.js" suffix(, 0)
    }},
    {"partners/publications.js", (const unsigned char[]){
#embed "Web/partners/publications.js" suffix(, 0)
    }},
    {"partners/subscriptions.js", (const unsigned char[]){
#embed "Web/partners/subscriptions.js" suffix(, 0)
    }},
    {"secrets/details.js", (const unsigned char[]){
#embed "Web/secrets/details.js" suffix(, 0)
    }},
    {"secrets/list.js", (const unsigned char[]){
#embed "Web/secrets/list.js" suffix(, 0)
    }},
    {"secrets/trail.js", (const unsigned char[]){
#embed "Web/secrets/trail.js" suffix(, 0)
    }},
    {"styles/base.css", (const unsigned char[]){
#embed "Web/styles/base.css" suffix(, 0)
    }},
    {"styles/components.css", (const unsigned char[]){
#embed "Web/styles/components.css" suffix(, 0)
    }},
    {"styles/documents.css", (const unsigned char[]){
#embed "Web/styles/documents.css" suffix(, 0)
    }},
    {"styles/health.css", (const unsigned char[]){
#embed "Web/styles/health.css" suffix(, 0)
    }},
    {"styles/map.css", (const unsigned char[]){
#embed "Web/styles/map.css" suffix(, 0)
    }},
    {"styles/records.css", (const unsigned char[]){
#embed "Web/styles/records.css" suffix(, 0)
    }},
    {0, 0},
};

const console_file *console_files(void) { return files; }
