/* The last command that failed, with its output. Many commands may fail without harm, so only the
 * caller knows which failure to report. Each thread has its own. */
#ifndef JEPSEN_HOSTS_FAILURE_H
#define JEPSEN_HOSTS_FAILURE_H

#define FAILURE_FILE "failed-commands"

/* The command and its output are in the file `commands`, from the byte `start` on. */
void failure_note(const char *commands, long start, int status);
void failure_forget(void);
/* Appends the failure, if there is one, to FAILURE_FILE in the run's folder. Then forgets it. */
void failure_save(const char *dir);

#endif
