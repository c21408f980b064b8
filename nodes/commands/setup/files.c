#include "nodes/commands/setup/files.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/tls_certs.h"

#define CERTIFICATE_DAYS 3650

/* By descriptor: in its own folders, the node could replace a name with a link to root's files. */
static int set_access(const struct machine *m, int fd, const char *path, enum file_access access,
                      bool is_folder, struct error *err)
{
    mode_t mode = is_folder ? 0700 : 0600;
    if (m->is_packaged && access != FILE_PRIVATE &&
        fchown(fd, access == FILE_OF_NODE ? m->uid : 0, m->gid) != 0) {
        return error_errno(err, "give %s to the user " MACHINE_USER, path);
    }
    if (m->is_packaged && access == FILE_SHARED) {
        mode = is_folder ? 0750 : 0640;
    }
    return fchmod(fd, mode) == 0 ? 0 : error_errno(err, "set the mode of %s", path);
}

static int open_parent(const char *path, int flags)
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof(copy), "%s", path);
    return open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags);
}

int files_sync_parent(const char *path, struct error *err)
{
    int fd = open_parent(path, 0);
    if (fd < 0) {
        return error_errno(err, "open the folder of %s", path);
    }
    int rc = fsync(fd) == 0 ? 0 : error_errno(err, "sync the folder of %s", path);
    (void)close(fd);
    return rc;
}

static int set_access_durably(const struct machine *m, const char *path, int flags,
                              enum file_access access, struct error *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
    if (fd < 0) {
        return error_errno(err, "open %s", path);
    }
    int rc = set_access(m, fd, path, access, (flags & O_DIRECTORY) != 0, err);
    (void)close(fd);
    return rc == 0 ? files_sync_parent(path, err) : rc;
}

int files_make_folder(const struct machine *m, const char *path, enum file_access access,
                      struct error *err)
{
    struct machine_path above;
    for (const char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        (void)snprintf(above.text, sizeof(above.text), "%.*s", (int)(slash - path), path);
        (void)mkdir(above.text, 0755); /* a failure shows below */
    }
    if (mkdir(path, 0700) == 0) {
        return set_access_durably(m, path, O_DIRECTORY | O_NOFOLLOW, access, err);
    }
    if (errno != EEXIST) {
        return error_errno(err, "create the folder %s", path);
    }
    /* A disk that was mounted there belongs to root. Only root can put a link at this path. */
    if (m->is_packaged && access == FILE_OF_NODE && strcmp(path, MACHINE_DATA) == 0) {
        return set_access_durably(m, path, O_DIRECTORY, access, err);
    }
    return 0;
}

static int write_in_folder(const struct machine *m, int folder_fd, const char *path,
                           const void *data, size_t len, enum file_access access, struct error *err)
{
    const char *name = strrchr(path, '/') + 1;
    struct machine_path temporary;
    (void)snprintf(temporary.text, sizeof(temporary.text), "%.1000s.new", name);
    (void)unlinkat(folder_fd, temporary.text, 0);
    int fd = openat(folder_fd, temporary.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return error_errno(err, "write %s", path);
    }
    int rc = set_access(m, fd, path, access, false, err);
    errno = ENOSPC; /* the cause of a short write */
    if (rc == 0 &&
        (write(fd, data, len) != (ssize_t)len || fsync(fd) != 0 ||
         renameat(folder_fd, temporary.text, folder_fd, name) != 0 || fsync(folder_fd) != 0)) {
        rc = error_errno(err, "write %s", path);
    }
    (void)close(fd);
    if (rc != 0) {
        (void)unlinkat(folder_fd, temporary.text, 0);
    }
    return rc;
}

int files_write(const struct machine *m, const char *path, const void *data, size_t len,
                enum file_access access, struct error *err)
{
    int folder_fd = open_parent(path, m->is_packaged && access == FILE_OF_NODE ? O_NOFOLLOW : 0);
    if (folder_fd < 0) {
        return error_errno(err, "open the folder of %s", path);
    }
    int rc = write_in_folder(m, folder_fd, path, data, len, access, err);
    (void)close(folder_fd);
    return rc;
}

int files_read(const char *path, size_t max, struct bytes *out, struct error *err)
{
    char piece[4096];
    ssize_t n = 0;
    bytes_init(out, max);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return error_errno(err, "read %s", path);
    }
    while (bytes_error(out) == 0 && (n = read(fd, piece, sizeof(piece))) > 0) {
        bytes_put(out, piece, (size_t)n);
    }
    int rc = n < 0 ? error_errno(err, "read %s", path) : 0;
    (void)close(fd);
    bytes_put_u8(out, 0);
    if (bytes_error(out) != 0) {
        return error_set(err, bytes_error(out), "%.200s: %s", path, error_name(bytes_error(out)));
    }
    out->len--;
    return rc;
}

static int share(const struct machine *m, const char *dir, const char *name, const char *ending,
                 struct error *err)
{
    char file[CONFIG_NAME_MAX + 8];
    (void)snprintf(file, sizeof(file), "%s%s", name, ending);
    return set_access_durably(m, machine_path(dir, file).text, 0, FILE_SHARED, err);
}

int files_share_certificate(const char *dir, const char *name, bool with_key, struct error *err)
{
    const struct passwd *user = getpwnam(MACHINE_USER);
    struct stat folder;
    if (geteuid() != 0 || user == NULL || stat(dir, &folder) != 0 || folder.st_uid != 0 ||
        folder.st_gid != user->pw_gid) {
        return 0;
    }
    const struct machine m = {.is_packaged = true, .gid = user->pw_gid};
    int rc = share(&m, dir, name, ".pem", err);
    if (rc == 0 && with_key) {
        rc = share(&m, dir, name, ".key", err);
    }
    return rc == -ENOENT ? 0 : rc; /* the key of another node may have been moved there */
}

int files_make_certificate(const struct machine *m, const struct config_node *node,
                           struct error *err)
{
    const struct machine_path dir = machine_path(m->folder, FILES_TLS);
    struct tls_cert_node subject = {.name = node->name, .hosts = {node->peer.host}, .n_hosts = 1};
    if (node->kafka.port != 0 && strcmp(node->kafka.host, node->peer.host) != 0) {
        subject.hosts[subject.n_hosts++] = node->kafka.host;
    }
    bool changed = false;
    int rc = files_make_folder(m, dir.text, FILE_SHARED, err);
    rc = rc == 0 ? tls_certs_authority(dir.text, CERTIFICATE_DAYS, &changed, err) : rc;
    if (rc != 0) {
        return rc;
    }
    rc = tls_certs_node(dir.text, &subject, CERTIFICATE_DAYS, err);
    if (rc == WEIR_EEXISTS) {
        rc = tls_certs_follow_hosts(dir.text, &subject, CERTIFICATE_DAYS, &changed, err);
    }
    rc = rc == 0 ? share(m, dir.text, "ca", ".pem", err) : rc;
    rc = rc == 0 ? share(m, dir.text, node->name, ".pem", err) : rc;
    return rc == 0 ? share(m, dir.text, node->name, ".key", err) : rc;
}
