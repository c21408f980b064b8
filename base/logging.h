/* Operational log: one line an event on stderr, `2026-01-02T03:04:05.678Z level event key=value
 * ...`. `event` names what happened in snake_case (leader_elected, part_committed); keys are
 * snake_case. Each %s stays in one value, whatever it holds (text/fields.h). Log where an error is
 * handled, never also where it is returned. Any thread. */
#ifndef BASE_LOGGING_H
#define BASE_LOGGING_H

#include <stdbool.h>
#include <stdint.h>

/* For a value that always has quotes: log_warn("x", "path=" LOG_Q, path). A plain %s gets them only
 * where it needs them. */
#define LOG_Q "\"%s\""

enum log_level { LOG_ERROR, LOG_WARN, LOG_INFO, LOG_DEBUG };

void log_set_level(enum log_level level);
/* From now on, lines that the reader of standard error has no room for are dropped and counted.
 * Call it before other threads start. */
void log_never_wait(void);
void log_event(enum log_level level, const char *event, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

#define log_error(event, ...) log_event(LOG_ERROR, event, __VA_ARGS__)
#define log_warn(event, ...)  log_event(LOG_WARN, event, __VA_ARGS__)
#define log_info(event, ...)  log_event(LOG_INFO, event, __VA_ARGS__)
#define log_debug(event, ...) log_event(LOG_DEBUG, event, __VA_ARGS__)

/* Limits a repeated event to one line per interval. A zeroed one passes the next line. */
struct log_throttle {
    uint64_t next_ns;
};
/* True: log the line now. */
bool log_throttle_pass(struct log_throttle *throttle, uint64_t now_ns, uint64_t interval_ns);

#endif
