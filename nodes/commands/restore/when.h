/* The time of --time, as people type it. */
#ifndef NODES_COMMANDS_RESTORE_WHEN_H
#define NODES_COMMANDS_RESTORE_WHEN_H

#include <stdbool.h>
#include <stdint.h>

#define WHEN_EXAMPLES                                                                              \
    "'2026-01-31 12:00', 2026-01-31T11:00:00Z, 12:00, 'yesterday 18:30' or '2 hours ago'"

/* A date, a time of day or both, with an optional zone; else it is local. A time of day alone is
 * the last such one. Also an age such as "1h 30m ago", and seconds or milliseconds since 1970. */
bool when_parse(const char *text, int64_t now_ms, int64_t *ret_ms);

#endif
