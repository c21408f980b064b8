/* The protocols are those of sd_notify(3), sd-daemon(3) and systemd.exec(5). */
#include "base/system/systemd.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text/strbuf.h"

#define STATUS_BYTES 512

static bool has_journal;

static void notify(const char *message)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (path == NULL || !str_copy(to.sun_path, sizeof(to.sun_path), path)) {
        return;
    }
    if (path[0] == '@') { /* an abstract address */
        to.sun_path[0] = '\0';
    }
    socklen_t len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(path));
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        (void)sendto(fd, message, strlen(message), MSG_NOSIGNAL, (struct sockaddr *)&to, len);
        (void)close(fd);
    }
}

void systemd_notify_ready(void)
{
    notify("READY=1");
}

void systemd_notify_status(const char *text)
{
    char message[STATUS_BYTES];
    /* A line break would begin another assignment. */
    (void)str_shorten(message, sizeof(message), "STATUS=%.*s", (int)strcspn(text, "\n"), text);
    notify(message);
}

/* A process can inherit the variable without the stream. */
void systemd_detect_journal(void)
{
    const char *journal = getenv("JOURNAL_STREAM");
    struct stat stream;
    char own[48];
    has_journal = journal != NULL && fstat(STDERR_FILENO, &stream) == 0 &&
                  str_format(own, sizeof(own), "%ju:%ju", (uintmax_t)stream.st_dev,
                             (uintmax_t)stream.st_ino) &&
                  strcmp(own, journal) == 0;
}

const char *systemd_priority(enum log_level level)
{
    static const char *const prefixes[] = {
        [LOG_ERROR] = "<3>", [LOG_WARN] = "<4>", [LOG_INFO] = "<6>", [LOG_DEBUG] = "<7>"};
    return has_journal ? prefixes[level] : "";
}
