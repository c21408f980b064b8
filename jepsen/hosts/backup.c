#include "jepsen/hosts/backup.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define INTERVAL_MS 1000

/* It has a configuration of its own, because an older program would not know the option. */
int hosts_backup_start(const struct hosts *h, struct hosts_backup *backup, const char *program,
                       bool media, struct error *err)
{
    char line[2048];
    (void)snprintf(line, sizeof(line),
                   "w='%s'; { cat \"$w/client.conf\"; echo 'backup.interval_ms = %d'; } "
                   ">\"$w/backup.conf\" && '%s' backup keygen \"$w/backup.key\" --config "
                   "\"$w/backup.conf\"",
                   h->work, INTERVAL_MS, program);
    if (hosts_run(h, (const char *const[]){"sh", "-c", line, NULL}) != 0) {
        return error_set(err, WEIR_EIO, "no key for the backup (see commands)");
    }
    (void)snprintf(line, sizeof(line),
                   "w='%s'; exec '%s' backup run \"$w/backup\" %s --config \"$w/backup.conf\" "
                   ">\"$w/backup.output\" 2>&1 </dev/null",
                   h->work, program, media ? "--media" : "");
    pid_t pid = fork();
    if (pid == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* hosts_sweep would not find it */
        (void)execl("/bin/sh", "sh", "-c", line, (char *)NULL);
        _exit(127);
    }
    if (pid < 0) {
        return error_set(err, WEIR_EIO, "the backup can't start: %s", strerror(errno));
    }
    backup->process.pid = pid;
    return 0;
}

bool hosts_backup_kill(struct hosts_backup *backup)
{
    (void)host_runs(&backup->process);
    host_signal(&backup->process, SIGKILL);
    return backup->process.crashes == 0;
}
