/* Writes log lines to a file on a thread of its own, because a write to a frozen disk blocks.
 *
 * A caller waits for its line, so that the line survives a crash that follows it. All callers
 * together wait at most a tenth of the time, and not at all while an earlier line is overdue.
 * One file per process. Any thread. */
#ifndef BASE_SYSTEM_LOG_FILE_H
#define BASE_SYSTEM_LOG_FILE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/metrics.h"

#define LOG_FILE_QUEUE_BYTES (256U << 10U)

/* `dropped` counts the lines that the queue or the disk had no room for. False: no thread. */
bool log_file_start(int fd, struct metric *dropped);
/* The line ends with its only line break. */
void log_file_put(const char *line, size_t len);

#endif
