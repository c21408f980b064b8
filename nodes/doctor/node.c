/* The process and the user of the node on this machine. */
#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/system/owner.h"
#include "config/text.h"
#include "nodes/doctor/doctor.h"

const char *doctor_read(const char *path)
{
    char *text = NULL;
    return config_text_read(path, &text, NULL) == 0 ? text : "";
}

/* `line` is like "1: FLOCK  ADVISORY  WRITE 6726 fe:00:5383042 0 EOF". btrfs and overlayfs show
 * another device there than to stat, and a node in a container knows itself by another pid. So one
 * of the two is enough. Returns the holder; 0: the line is about another file. */
static long holder_of(const char *line, const struct stat *lock, long written_pid)
{
    const char *mode = strstr(line, " WRITE ");
    char *rest = NULL;
    if (mode == NULL || strstr(line, "FLOCK") == NULL) {
        return 0;
    }
    long pid = strtol(mode + strlen(" WRITE "), &rest, 10);
    struct doctor_text device =
        doctor_text(" %02x:%02x:", major(lock->st_dev), minor(lock->st_dev));
    if (strstr(rest, doctor_text(":%ju ", (uintmax_t)lock->st_ino).text) == NULL) {
        return 0;
    }
    return pid == written_pid || strstr(rest, device.text) == rest ? pid : 0;
}

/* Trying the lock would make a node fail that starts at this moment. */
struct doctor_node doctor_find_node(const struct config *config)
{
    struct doctor_text path = doctor_text("%s/lock", config->data_dir);
    struct doctor_node node = {.state = DOCTOR_NODE_STOPPED};
    struct stat lock;
    char line[256];
    if (stat(path.text, &lock) != 0) {
        node.state = errno == ENOENT ? DOCTOR_NODE_STOPPED : DOCTOR_NODE_UNKNOWN;
        return node;
    }
    FILE *locks = fopen("/proc/locks", "re");
    if (locks == NULL) {
        node.state = DOCTOR_NODE_UNKNOWN;
        return node;
    }
    long written_pid = strtol(doctor_read(path.text), NULL, 10);
    while (node.pid == 0 && fgets(line, sizeof(line), locks) != NULL) {
        node.pid = (pid_t)holder_of(line, &lock, written_pid);
    }
    (void)fclose(locks);
    if (node.pid != 0) {
        node.state = DOCTOR_NODE_RUNNING;
    }
    return node;
}

void doctor_become_user(const struct doctor *d)
{
    struct error err = {0};
    const struct passwd *user = d->user != NULL ? getpwnam(d->user) : NULL;
    int rc = user != NULL ? owner_become_user(user->pw_uid, user->pw_gid, &err)
                          : owner_become(d->config->data_dir, &err);
    if (rc != 0) {
        doctor_report(d, FINDING_UNKNOWN, "Run `weir doctor` as the node's user.", "%s", err.text);
        _exit(CLI_OK);
    }
}

struct doctor_text doctor_user_name(void)
{
    const struct passwd *user = getpwuid(geteuid());
    return user != NULL ? doctor_text("%s", user->pw_name) : doctor_text("%u", geteuid());
}

unsigned doctor_count_nodes(const struct config *config)
{
    return config->n_nodes;
}
