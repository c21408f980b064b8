#include "clients/cli/restore/setup.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "clients/cli/backup/backup.h"
#include "clients/cli/cluster/cluster.h"
#include "config/environment.h"
#include "config/table.h"
#include "config/text.h"

#define TEXT_MAX  (1U << 20)
#define PATH_SIZE (PATH_MAX + 128)

/* --- Reading --- */

static int read_own(struct setup *s, struct error *err)
{
    FILE *file = fopen(s->path, "re");
    if (file == NULL && errno != ENOENT) {
        return error_errno(err, "open %s", s->path);
    }
    char *data = calloc(1, TEXT_MAX + 2);
    size_t n = file != NULL && data != NULL ? fread(data, 1, TEXT_MAX + 1, file) : 0;
    int rc = 0;
    if (data == NULL) {
        rc = error_set(err, WEIR_ENOMEM, "%s: out of memory", s->path);
    } else if (file != NULL && ferror(file) != 0) {
        rc = error_errno(err, "read %s", s->path);
    } else if (n > TEXT_MAX) {
        rc = error_set(err, WEIR_ECONFIG, "%s: larger than %u bytes", s->path, TEXT_MAX);
    } else {
        rc = config_text_decode(s->path, data, n, &s->own, err);
    }
    s->exists = file != NULL;
    if (file != NULL) {
        (void)fclose(file);
    }
    free(data);
    return rc;
}

/* The node will start with these variables, so they count as its own lines. */
static int add_environment(struct setup *s, struct error *err)
{
    char *merged = NULL;
    int rc = config_environment_merge(s->own, &merged, err);
    if (rc == 0) {
        free(s->own);
        s->own = merged;
    }
    return rc;
}

struct visit {
    struct setup *setup;
    struct stat like; /* the owner of new files */
    struct error *err;
};

static int note_file(void *data, const struct backup_file *file)
{
    const struct visit *v = data;
    struct setup *s = v->setup;
    if (file->option[0] == '\0') {
        return config_text_decode(file->path, (const char *)file->data, file->len, &s->old, v->err);
    }
    int rc = names_put(&s->files, file->option, 0);
    return rc == 0 ? 0 : error_set(v->err, rc, "out of memory");
}

static int make_folders(const char *path, struct error *err)
{
    char part[PATH_SIZE];
    for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        (void)snprintf(part, sizeof(part), "%.*s", (int)(slash - path), path);
        if (access(part, F_OK) != 0 && mkdir(part, 0755) != 0) {
            return error_errno(err, "make the folder %s", part);
        }
    }
    return 0;
}

/* The node may be started in any folder, so it needs full paths. */
static int find_folder(struct setup *s, struct error *err)
{
    char here[PATH_MAX] = "";
    const char *slash = strrchr(s->path, '/');
    int len = slash != NULL ? (int)(slash - s->path) + 1 : 0;
    if (s->path[0] != '/' && getcwd(here, sizeof(here)) == NULL) {
        return error_errno(err, "the current folder");
    }
    if (!str_format(s->folder, CONFIG_PATH_MAX, "%s%s%.*s" MERGE_FOLDER, here,
                    here[0] != '\0' ? "/" : "", len, s->path)) {
        return error_set(err, WEIR_ETOOBIG, "%.100s: the path is too long", s->path);
    }
    return 0;
}

/* The newest files, because the newest keys open everything that is restored. */
int setup_plan(struct setup *s, struct backup *backup, const char *path, int64_t undeleted_ms,
               struct error *err)
{
    struct visit v = {.setup = s, .err = err};
    s->backup = backup;
    s->path = path;
    int rc = read_own(s, err);
    rc = rc == 0 && config_environment_is_used() ? add_environment(s, err) : rc;
    rc = rc == 0 ? find_folder(s, err) : rc;
    rc = rc == 0 ? backup_files(backup, BACKUP_NEWEST, note_file, &v, err) : rc;
    if (rc != 0) {
        return rc;
    }
    if (s->old == NULL) {
        return error_set(err, WEIR_ECORRUPT, "the backup has no configuration");
    }
    s->merge = (struct merge){.name = path,
                              .own = s->own,
                              .old = s->old,
                              .was = &s->was,
                              .files = &s->files,
                              .partitions = s->partitions,
                              .folder = s->folder};
    bytes_init(&s->merge.text, 2 * TEXT_MAX);
    bytes_init(&s->merge.left_out, TEXT_MAX);
    rc = config_parse("the backup's configuration", s->old, &s->was, err);
    if (rc == 0 && undeleted_ms != 0) {
        rc = backup_config(backup, undeleted_ms, &s->earlier, err);
        s->merge.earlier = &s->earlier;
    }
    return rc == 0 ? merge_config(&s->merge, &s->config, err) : rc;
}

/* --- Writing --- */

/* The node's user reads the configuration as its owner or by its group. Only root may give files
 * away, and others own them already. */
static void hand_over(const char *path, mode_t mode, const struct stat *like)
{
    if (chown(path, like->st_uid, like->st_gid) == 0 || chown(path, (uid_t)-1, like->st_gid) == 0) {
        (void)chmod(path, mode);
    }
}

static int sync_folder_of(const char *path, struct error *err)
{
    char copy[PATH_SIZE];
    (void)snprintf(copy, sizeof(copy), "%s", path);
    int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd >= 0 && fsync(fd) == 0 ? 0 : error_errno(err, "sync the folder of %s", path);
    if (fd >= 0) {
        (void)close(fd);
    }
    return rc;
}

/* Whole or not at all. Others can't read it. */
static int write_secret(const char *path, const void *data, size_t len, const struct visit *v)
{
    char temporary[PATH_SIZE + 8];
    (void)snprintf(temporary, sizeof(temporary), "%s.new", path);
    int rc = make_folders(path, v->err);
    if (rc != 0) {
        return rc;
    }
    (void)unlink(temporary);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return error_errno(v->err, "write %s", path);
    }
    errno = ENOSPC; /* the cause of a short write */
    if (write(fd, data, len) != (ssize_t)len || fsync(fd) != 0) {
        rc = error_errno(v->err, "write %s", path);
    }
    (void)close(fd);
    hand_over(temporary, 0640, &v->like);
    if (rc == 0 && rename(temporary, path) != 0) {
        rc = error_errno(v->err, "replace %s", path);
    }
    if (rc != 0) {
        (void)unlink(temporary);
    }
    return rc == 0 ? sync_folder_of(path, v->err) : rc;
}

/* "": the configuration names no file. */
static const char *path_of_option(const struct config *config, const char *option)
{
    for (size_t i = 0; i < option_table_len; i++) {
        if (option_table[i].type == OPTION_PATH && strcmp(option_table[i].name, option) == 0) {
            return (const char *)config + option_table[i].at;
        }
    }
    return "";
}

/* The old node's TLS files are for reference: their addresses may no longer fit. */
static int write_file(void *data, const struct backup_file *file)
{
    const struct visit *v = data;
    const struct setup *s = v->setup;
    char reference[PATH_SIZE];
    const char *path = path_of_option(&s->config, file->option);
    if (path[0] != '\0' && strncmp(file->option, "tls.", strlen("tls.")) == 0) {
        (void)snprintf(reference, sizeof(reference), "%s/%.80s", s->folder, file->option);
        path = s->merge.needs_certificates ? reference : "";
    }
    if (path[0] == '\0' || access(path, F_OK) == 0) {
        return 0;
    }
    (void)fprintf(stderr, "writing %s\n", path);
    return write_secret(path, file->data, file->len, v);
}

static int make_certificates(const struct visit *v)
{
    const struct config *c = &v->setup->config;
    const char *founder = merge_founder(c) != NULL ? merge_founder(c)->name : "";
    char dir[PATH_SIZE];
    (void)snprintf(dir, sizeof(dir), "%s/tls", v->setup->folder);
    if (strcmp(founder, c->node_name) != 0) {
        if (access(c->tls_key, F_OK) != 0) {
            (void)fprintf(stderr, "copy ca.pem, %s.pem and %s.key from node %s into %s\n",
                          c->node_name, c->node_name, founder, dir);
        }
        return 0;
    }
    int rc = make_folders(dir, v->err);
    if (rc == 0 && cluster_make_certs(dir, c, stderr) != CLI_OK) {
        return error_set(v->err, WEIR_EIO, "%.150s: the certificates are not complete", dir);
    }
    hand_over(dir, 0750, &v->like);
    hand_over(c->tls_key, 0640, &v->like);
    return rc;
}

/* The new cluster's backups use the same pair. */
static int write_public_key(const struct visit *v)
{
    const struct setup *s = v->setup;
    char path[CONFIG_PATH_MAX];
    backup_public_key_path(NULL, &s->config, s->path, path);
    if (s->merge.n_added == 0 || access(path, F_OK) == 0) {
        return 0;
    }
    return write_secret(path, s->public_key, strlen(s->public_key), v);
}

int setup_write(struct setup *s, struct error *err)
{
    const struct merge *m = &s->merge;
    struct visit v = {.setup = s, .err = err};
    char real[PATH_MAX];
    if (stat(s->path, &v.like) != 0) {
        v.like.st_uid = geteuid();
        v.like.st_gid = getegid();
    }
    int rc = backup_files(s->backup, BACKUP_NEWEST, write_file, &v, err);
    rc = rc == 0 && m->needs_certificates ? make_certificates(&v) : rc;
    rc = rc == 0 ? write_public_key(&v) : rc;
    if (rc != 0 || m->n_added == 0) {
        return rc;
    }
    const char *path = realpath(s->path, real) != NULL ? real : s->path; /* a link stays one */
    rc = write_secret(path, m->text.data, m->text.len - 1, &v);
    if (rc == 0) {
        (void)fprintf(stderr, "%s %s with %u lines from the backup\n",
                      s->exists ? "completed" : "wrote", s->path, m->n_added);
    }
    if (rc == 0 && m->left_out.data[0] != '\0') {
        (void)fprintf(stderr, "left out, because they belong to the old machines:%s\n",
                      (const char *)m->left_out.data);
    }
    return rc;
}

void setup_close(struct setup *s)
{
    free(s->own);
    free(s->old);
    names_close(&s->files);
    bytes_close(&s->merge.text);
    bytes_close(&s->merge.left_out);
}
