#include "finding.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

static FILE *history;

void finding(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)fputs("finding: ", stderr);
    (void)vfprintf(stderr, fmt, args);
    (void)fputs("\n", stderr);
    va_end(args);
    abort();
}

void history_begin(const char *folder, const char *site)
{
    char *path = NULL;
    if (history != NULL) {
        (void)fclose(history);
    }
    history = asprintf(&path, "%s/history", folder) < 0 ? NULL : fopen(path, "we");
    if (history == NULL) {
        finding("can't write to %s", folder);
    }
    (void)fprintf(stderr, "to repeat: WEIR_FUZZ_SITE=%s %s %s\n", site, program_invocation_name,
                  path);
    free(path);
}

void history_add(const uint8_t *input, size_t size)
{
    (void)fwrite(input, 1, size, history);
    (void)fputs("\n{\"hang_up\":true}\n", history);
    (void)fflush(history);
}
