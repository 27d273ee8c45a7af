// Loaded into a node, this kills it just before or just after it renames a file into place. The file that KILL_PLAN
// names says when, as "before /keyring". Nothing happens while that file is missing.
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void follow_plan(const char *moment, const char *path) {
    FILE *plan = fopen(getenv("KILL_PLAN"), "r");
    if (!plan) return;
    char when[16], name[64];
    const char *last = strrchr(path, '/');
    if (fscanf(plan, "%15s %63s", when, name) == 2 && last && !strcmp(when, moment) && !strcmp(name, last)) {
        raise(SIGKILL);
    }
    fclose(plan);
}

int rename(const char *from, const char *to) {
    follow_plan("before", to);
    int result = renameat(AT_FDCWD, from, AT_FDCWD, to);
    if (result == 0) follow_plan("after", to);
    return result;
}
