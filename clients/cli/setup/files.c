#include "clients/cli/setup/files.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/tls_certs.h"

#define CERTIFICATE_DAYS 3650

static int set_access(const struct machine *m, const char *path, enum file_access access,
                      bool is_folder, struct error *err)
{
    mode_t mode = is_folder ? 0700 : 0600;
    if (m->is_packaged && access != FILE_PRIVATE &&
        chown(path, access == FILE_OF_NODE ? m->uid : 0, m->gid) != 0) {
        return error_errno(err, "give %s to the user " MACHINE_USER, path);
    }
    if (m->is_packaged && access == FILE_SHARED) {
        mode = is_folder ? 0750 : 0640;
    }
    return chmod(path, mode) == 0 ? 0 : error_errno(err, "set the mode of %s", path);
}

static int sync_parent(const char *path, struct error *err)
{
    struct machine_path copy;
    (void)snprintf(copy.text, sizeof(copy.text), "%s", path);
    int fd = open(dirname(copy.text), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return error_errno(err, "open the folder of %s", path);
    }
    int rc = fsync(fd) == 0 ? 0 : error_errno(err, "sync the folder of %s", path);
    (void)close(fd);
    return rc;
}

int files_make_folder(const struct machine *m, const char *path, enum file_access access,
                      struct error *err)
{
    struct machine_path above;
    for (const char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        (void)snprintf(above.text, sizeof(above.text), "%.*s", (int)(slash - path), path);
        (void)mkdir(above.text, 0755); /* a failure shows below */
    }
    if (mkdir(path, 0700) != 0) {
        return errno == EEXIST ? 0 : error_errno(err, "create the folder %s", path);
    }
    int rc = set_access(m, path, access, true, err);
    return rc == 0 ? sync_parent(path, err) : rc;
}

int files_write(const struct machine *m, const char *path, const void *data, size_t len,
                enum file_access access, struct error *err)
{
    struct machine_path temporary;
    (void)snprintf(temporary.text, sizeof(temporary.text), "%.1000s.new", path);
    (void)unlink(temporary.text);
    int fd = open(temporary.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return error_errno(err, "write %s", path);
    }
    int rc = set_access(m, temporary.text, access, false, err);
    errno = ENOSPC; /* the cause of a short write */
    if (rc == 0 && (write(fd, data, len) != (ssize_t)len || fsync(fd) != 0 ||
                    rename(temporary.text, path) != 0)) {
        rc = error_errno(err, "write %s", path);
    }
    (void)close(fd);
    if (rc != 0) {
        (void)unlink(temporary.text);
        return rc;
    }
    return sync_parent(path, err);
}

int files_read(const char *path, struct bytes *out, struct error *err)
{
    char piece[4096];
    ssize_t n = 0;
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
    const struct machine_path path = machine_path(dir, file);
    int rc = set_access(m, path.text, FILE_SHARED, false, err);
    return rc == 0 ? sync_parent(path.text, err) : rc;
}

int files_make_certificate(const struct machine *m, const struct config_node *node,
                           struct error *err)
{
    const struct machine_path dir = machine_path(m->folder, FILES_TLS);
    const struct tls_cert_node subject = {
        .name = node->name, .hosts = {node->peer.host}, .n_hosts = 1};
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
