/* What a service reports to systemd. Without systemd, nothing here has an effect. */
#ifndef BASE_SYSTEM_SYSTEMD_H
#define BASE_SYSTEM_SYSTEMD_H

#include "base/logging.h"

/* Ends the start of a unit with Type=notify: `systemctl start` fails if the process exits first. */
void systemd_notify_ready(void);
/* Sets the line that `systemctl status` shows to the first line of `text`. "" removes it. */
void systemd_notify_status(const char *text);

/* Finds out whether standard error leads to the journal. Call it before other threads start. */
void systemd_detect_journal(void);
/* The start of a line on standard error that gives it this priority in the journal, or "". */
const char *systemd_priority(enum log_level level);

#endif
