/* The protocols are those of sd_notify(3), sd_listen_fds(3), sd-daemon(3) and systemd.exec(5). */
#include "base/system/systemd.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text/strbuf.h"

#define STATUS_BYTES 512
#define STORED_NAME  "weir-port"
#define DECIMAL      10

static bool has_journal;

/* `passed_fd` may be -1. */
static void notify_with(const char *message, int passed_fd)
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
    struct iovec text = {.iov_base = (void *)(uintptr_t)message, .iov_len = strlen(message)};
    struct msghdr header = {.msg_name = &to, .msg_namelen = len, .msg_iov = &text, .msg_iovlen = 1};
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(passed_fd))] = {0};
    if (passed_fd >= 0) {
        header.msg_control = control;
        header.msg_controllen = sizeof(control);
        struct cmsghdr *rights = CMSG_FIRSTHDR(&header);
        rights->cmsg_level = SOL_SOCKET;
        rights->cmsg_type = SCM_RIGHTS;
        rights->cmsg_len = CMSG_LEN(sizeof(passed_fd));
        memcpy(CMSG_DATA(rights), &passed_fd, sizeof(passed_fd));
    }
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        (void)sendmsg(fd, &header, MSG_NOSIGNAL);
        (void)close(fd);
    }
}

static void notify(const char *message)
{
    notify_with(message, -1);
}

bool systemd_is_listening(void)
{
    return getenv("NOTIFY_SOCKET") != NULL;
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

static long number_in(const char *variable)
{
    const char *text = getenv(variable);
    return text != NULL ? strtol(text, NULL, DECIMAL) : 0;
}

unsigned systemd_count_passed(void)
{
    const long n = number_in("LISTEN_PID") == getpid() ? number_in("LISTEN_FDS") : 0;
    return n > 0 && n <= UINT16_MAX ? (unsigned)n : 0;
}

bool systemd_was_stored(int fd)
{
    const char *name = getenv("LISTEN_FDNAMES");
    for (int i = SYSTEMD_FIRST_FD; name != NULL && i < fd; i++) {
        name = strchr(name, ':');
        name = name != NULL ? name + 1 : NULL;
    }
    return name != NULL && strcspn(name, ":") == strlen(STORED_NAME) &&
           strncmp(name, STORED_NAME, strlen(STORED_NAME)) == 0;
}

void systemd_store(int fd)
{
    notify_with("FDSTORE=1\nFDNAME=" STORED_NAME, fd);
}

void systemd_clear_store(void)
{
    notify("FDSTOREREMOVE=1\nFDNAME=" STORED_NAME);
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
