#include "CConsoleFiles.h"

// The compiler lists each embedded file as a dependency, so a change to one rebuilds this file.
#pragma clang diagnostic ignored "-Wc23-extensions"

// In alphabetical order. A test checks that every file below Web is served.
static const console_file files[] = {
    {"app.js", (const unsigned char[]){
#embed "Web/app.js" suffix(, 0)
    }},
    {"icon.svg", (const unsigned char[]){
#embed "Web/icon.svg" suffix(, 0)
    }},
    {"index.html", (const unsigned char[]){
#embed "Web/index.html" suffix(, 0)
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
    {"lib/router.js", (const unsigned char[]){
#embed "Web/lib/router.js" suffix(, 0)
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
    {"pages/map.js", (const unsigned char[]){
#embed "Web/pages/map.js" suffix(, 0)
    }},
    {"styles/base.css", (const unsigned char[]){
#embed "Web/styles/base.css" suffix(, 0)
    }},
    {"styles/components.css", (const unsigned char[]){
#embed "Web/styles/components.css" suffix(, 0)
    }},
    {"styles/map.css", (const unsigned char[]){
#embed "Web/styles/map.css" suffix(, 0)
    }},
    {0, 0},
};

const console_file *console_files(void) { return files; }
