#include "jepsen/control/result.h"

#include <stdio.h>
#include <string.h>

static void append_once(char *list, size_t size, const char *separator, const char *item)
{
    size_t n = strlen(list);
    if (strstr(list, item) == NULL) {
        (void)snprintf(list + n, size - n, "%s%s", n > 0 ? separator : "", item);
    }
}

void result_conclude(struct run_result *r, enum run_outcome outcome, const char *reason)
{
    char plain[sizeof(r->reason)];
    if (outcome != RUN_INVALID && r->outcome != RUN_VALID) {
        return;
    }
    (void)snprintf(plain, sizeof(plain), "%s", reason);
    for (char *c = plain; (c = strpbrk(c, "\"\\\n")) != NULL;) {
        *c = ' '; /* the reason is a string in run.edn */
    }
    r->outcome = outcome;
    append_once(r->reason, sizeof(r->reason), "; ", plain);
}

void result_find(struct run_result *r, const char *finding, const char *reason)
{
    append_once(r->findings, sizeof(r->findings), " ", finding);
    result_conclude(r, RUN_INVALID, reason);
}
