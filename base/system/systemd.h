/* What a service exchanges with systemd. Without systemd, nothing here has an effect. */
#ifndef BASE_SYSTEM_SYSTEMD_H
#define BASE_SYSTEM_SYSTEMD_H

#include "base/logging.h"

/* Ends the start of a unit with Type=notify: `systemctl start` fails if the process exits first. */
void systemd_notify_ready(void);
/* Sets the line that `systemctl status` shows to the first line of `text`. "" removes it. */
void systemd_notify_status(const char *text);

/* True if a service manager reads these reports. */
bool systemd_is_listening(void);

/* The descriptors that systemd has passed have the numbers from SYSTEMD_FIRST_FD on. */
#define SYSTEMD_FIRST_FD 3
unsigned systemd_count_passed(void);
/* True if that one is from systemd_store, and not from a socket unit. */
bool systemd_was_stored(int fd);
/* With FileDescriptorStoreMax, systemd keeps a copy until the unit is stopped, and passes it to the
 * next process. */
void systemd_store(int fd);
void systemd_clear_store(void);

/* Finds out whether standard error leads to the journal. Call it before other threads start. */
void systemd_detect_journal(void);
/* The start of a line on standard error that gives it this priority in the journal, or "". */
const char *systemd_priority(enum log_level level);

#endif
