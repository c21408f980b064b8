#include "nodes/program/data_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "base/system/files.h"
#include "base/text/strbuf.h"

#define PATH_SIZE   (CONFIG_PATH_MAX + 16)
#define NODE_FORMAT "weir-node 1\nid %u\nname %s\n"
#define SHARDS_KEY  "\nshards "
#define NEEDS_KEY   "needs Weir "
#define NEEDS_SIZE  32
#define NODE_SIZE   256

static int take_lock(const char *path, const char *dir, int *ret_fd, struct error *err)
{
    char pid[32] = "";
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0) {
        return error_errno(err, "data folder: open %s", path);
    }
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        int rv = 0;
        if (errno == EWOULDBLOCK) {
            ssize_t n = pread(fd, pid, sizeof(pid) - 1, 0);
            pid[n > 0 ? n : 0] = '\0';
            pid[strcspn(pid, "\n")] = '\0';
            rv = error_set(err, WEIR_EEXISTS, "data folder %s is in use by process %s", dir,
                           pid[0] != '\0' ? pid : "(unknown)");
        } else {
            rv = error_errno(err, "data folder: lock %s", path);
        }
        (void)close(fd);
        return rv;
    }
    size_t n = str_print(pid, sizeof(pid), "%ld\n", (long)getpid());
    /* The number is only for the message above, so a full disk is no error. */
    if ((ftruncate(fd, 0) != 0 || pwrite(fd, pid, n, 0) != (ssize_t)n) && errno != ENOSPC) {
        int rv = error_errno(err, "data folder: write %s", path);
        (void)close(fd);
        return rv;
    }
    *ret_fd = fd;
    return 0;
}

static int write_node(struct env *env, const char *dir, const char *path, const char *text,
                      struct error *err)
{
    struct env_file *file = NULL;
    int rv = env_file_open(env, path, ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, err);
    if (rv == 0) {
        rv = env_file_pwrite(file, text, strlen(text), 0, err);
    }
    if (rv == 0) {
        rv = env_file_sync(file, err);
    }
    env_file_close(file);
    return rv != 0 ? rv : env_dir_sync(env, dir, err);
}

/* The log's files depend on it: each shard has its own votes. */
static uint32_t shards_of(const struct config *config)
{
    return (config->roles & CONFIG_ROLE_LOG) != 0 && config->log_shards > 1 ? config->log_shards
                                                                            : 1;
}

/* True for this node's own file with one wrong byte or without its end. Another node's file differs
 * in id and in name; one for another number of shards differs after them. */
static bool is_own_damaged(const char *have, size_t n, const char *want, size_t own_len)
{
    size_t wrong = 0, len = strlen(want);
    if (n < len) {
        return n != own_len && memcmp(have, want, n) == 0;
    }
    for (size_t i = 0; n == len && i < own_len; i++) {
        wrong += have[i] != want[i];
    }
    return n == len && wrong == 1 && memcmp(have + own_len, want + own_len, n - own_len) == 0;
}

/* As after a lost block. Zeros name no other node. */
static bool is_blank(const char *have, size_t n)
{
    return have[0] == '\0' && memcmp(have, have + 1, n) == 0;
}

static int differs(const struct config *config, char *have, bool same_node, struct error *err)
{
    const struct config_node *self = config_self(config);
    const char *shards = strstr(have, SHARDS_KEY);
    unsigned long n = shards != NULL ? strtoul(shards + strlen(SHARDS_KEY), NULL, 10) : 1;
    const char *needs = strstr(have, NEEDS_KEY);
    if (needs != NULL && same_node) {
        return error_set(err, WEIR_ECONFIG, "data folder %s %.*s: its upgrade is finalized",
                         config->data_dir, (int)strcspn(needs, "\n"), needs);
    }
    if (n != shards_of(config) && same_node) {
        return error_set(err, WEIR_ECONFIG,
                         "log.shards: %u, but data folder %s was made with %lu, which is permanent",
                         shards_of(config), config->data_dir, n);
    }
    for (char *p = have; *p != '\0'; p++) {
        *p = *p == '\n' ? ' ' : *p;
    }
    return error_set(err, WEIR_ECONFIG,
                     "data folder %s belongs to another node: its file node says '%.80s', "
                     "this node is id %u name %s (if the folder is this node's and that file is "
                     "damaged, remove the file)",
                     config->data_dir, have, self->id, self->name);
}

/* Reads the file `node`. *ret_len 0: it is absent, or empty because the process was killed before
 * writing it. */
static int read_node(struct env *env, const char *path, char have[NODE_SIZE], size_t *ret_len,
                     struct error *err)
{
    *ret_len = 0;
    int rv = file_read_start(env, path, have, NODE_SIZE - 1, ret_len, err);
    have[*ret_len] = '\0';
    return rv == WEIR_ENOTFOUND ? 0 : rv;
}

static size_t print_needs_line(enum release_id release, char ret_line[NEEDS_SIZE])
{
    return str_print(ret_line, NEEDS_SIZE, NEEDS_KEY "%s or later\n", releases[release].version);
}

/* Removes the mark of this or an earlier release from the end, or the part of it that a crash has
 * left. Returns the length. */
static size_t remove_needs_line(char *have, size_t n)
{
    char line[NEEDS_SIZE];
    for (enum release_id release = RELEASE_THIS; release > RELEASE_OLDEST; release--) {
        size_t line_len = print_needs_line(release, line);
        for (size_t len = MIN(n, line_len); len > 0; len--) {
            if (memcmp(have + n - len, line, len) == 0) {
                have[n - len] = '\0';
                return n - len;
            }
        }
    }
    return n;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* One wrong byte in the line of a known release. Another digit may name a later release. */
static bool has_damaged_mark(const char *have, size_t n, const char *want)
{
    char line[NEEDS_SIZE];
    const size_t at = strlen(want);
    for (enum release_id release = RELEASE_THIS; release > RELEASE_OLDEST; release--) {
        const size_t line_len = print_needs_line(release, line);
        if (n != at + line_len || memcmp(have, want, at) != 0) {
            continue;
        }
        unsigned n_wrong = 0;
        bool is_other_version = false;
        for (size_t i = 0; i < line_len; i++) {
            const char c = have[at + i];
            n_wrong += c != line[i];
            is_other_version |= c != line[i] && is_digit(c) && is_digit(line[i]);
        }
        if (n_wrong == 1 && !is_other_version) {
            return true;
        }
    }
    return false;
}

enum node_file { NODE_FILE_GOOD, NODE_FILE_ABSENT, NODE_FILE_DAMAGED, NODE_FILE_UNREADABLE };

/* Whether the file must be written, with `want`: a node_file, or a negative code. */
static int check_node(struct env *env, const struct config *config, const char *path,
                      char want[NODE_SIZE], struct error *err)
{
    const struct config_node *self = config_self(config);
    char have[NODE_SIZE];
    size_t n = 0;
    size_t own_len = str_print(want, NODE_SIZE, NODE_FORMAT, self->id, self->name);
    if (shards_of(config) > 1) {
        (void)snprintf(want + own_len - 1, NODE_SIZE - own_len, SHARDS_KEY "%u\n",
                       shards_of(config));
    }
    int rv = read_node(env, path, have, &n, err);
    if (rv == WEIR_EIO) {
        return NODE_FILE_UNREADABLE;
    }
    if (rv != 0 || n == 0) {
        return rv != 0 ? rv : NODE_FILE_ABSENT;
    }
    if (is_blank(have, n) || has_damaged_mark(have, n, want)) {
        return NODE_FILE_UNREADABLE;
    }
    n = remove_needs_line(have, n);
    if (is_own_damaged(have, n, want, own_len)) {
        return NODE_FILE_DAMAGED;
    }
    if (strcmp(have, want) == 0) {
        return NODE_FILE_GOOD;
    }
    return differs(config, have, strncmp(have, want, own_len) == 0, err);
}

static int check_secret(struct config *config, bool is_new, struct error *err)
{
    if (strstr(config->secret, CONFIG_SECRET_EXAMPLE) == NULL) {
        return 0;
    }
    if (is_new) {
        return error_set(err, WEIR_ECONFIG,
                         "cluster.secret is the published example; write another "
                         "one, the same on all nodes: openssl rand -hex 24");
    }
    config_warn(config, "cluster.secret is the published example; change it on all "
                        "nodes, with cluster.other_secret");
    return 0;
}

/* The nearest folder above `path` that exists. */
static void find_parent(const char *path, char parent[CONFIG_PATH_MAX])
{
    (void)snprintf(parent, CONFIG_PATH_MAX, "%s", path);
    for (size_t n = strlen(parent); n > 1 && parent[n - 1] == '/'; n--) {
        parent[n - 1] = '\0';
    }
    do {
        char *slash = strrchr(parent, '/');
        if (slash == NULL) {
            (void)snprintf(parent, CONFIG_PATH_MAX, ".");
            return;
        }
        slash[slash == parent] = '\0';
    } while (strcmp(parent, "/") != 0 && access(parent, F_OK) != 0);
}

void data_dir_nearest(const struct config *config, char ret_path[CONFIG_PATH_MAX])
{
    if (access(config->data_dir, F_OK) != 0 && errno == ENOENT) {
        find_parent(config->data_dir, ret_path);
    } else {
        memcpy(ret_path, config->data_dir, CONFIG_PATH_MAX);
    }
}

static bool is_there(const struct config *config, const char *name)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/%s", config->data_dir, name);
    return access(path, F_OK) == 0;
}

bool data_dir_is_new(const struct config *config)
{
    return !is_there(config, "node") && !is_there(config, "log");
}

int data_dir_check(struct env *env, struct config *config, struct error *err)
{
    char path[PATH_SIZE], want[NODE_SIZE], parent[CONFIG_PATH_MAX];
    if (access(config->data_dir, F_OK) != 0 && errno == ENOENT) {
        find_parent(config->data_dir, parent);
        if (access(parent, W_OK | X_OK) != 0) {
            return error_errno(err, "data folder %s can't be made in %s", config->data_dir, parent);
        }
    } else if (access(config->data_dir, R_OK | W_OK | X_OK) != 0) {
        return error_errno(err, "data folder %s", config->data_dir);
    }
    (void)snprintf(path, sizeof(path), "%s/node", config->data_dir);
    int rv = check_node(env, config, path, want, err);
    return rv < 0 ? rv : check_secret(config, data_dir_is_new(config), err);
}

int data_dir_take(struct env *env, const struct config *config, int *ret_lock_fd, struct error *err)
{
    char path[PATH_SIZE], want[NODE_SIZE];
    int fd = -1;
    int rv = env_dir_make(env, config->data_dir, err);
    if (rv != 0) {
        return rv;
    }
    (void)snprintf(path, sizeof(path), "%s/lock", config->data_dir);
    rv = take_lock(path, config->data_dir, &fd, err);
    if (rv == 0) {
        (void)snprintf(path, sizeof(path), "%s/node", config->data_dir);
        rv = check_node(env, config, path, want, err);
        if (rv == NODE_FILE_DAMAGED) {
            damage_count(DAMAGED_LOG);
            log_warn("data_dir_mended", "file=%s what=\"damaged in one place: rewritten\"", path);
        }
        if (rv == NODE_FILE_UNREADABLE) {
            damage_count(DAMAGED_LOG);
            log_warn("data_dir_mended", "file=%s what=\"unreadable: replaced\"", path);
            (void)env_unlink(env, path, NULL); /* if it stays, the write reports that */
        }
        rv = rv > 0 ? write_node(env, config->data_dir, path, want, err) : rv;
    }
    if (rv != 0) {
        if (fd >= 0) {
            (void)close(fd);
        }
        return rv;
    }
    *ret_lock_fd = fd;
    return 0;
}

/* Whether the text has the mark of this release or of a later one. */
static bool has_needs_line(const char *text, enum release_id release)
{
    char line[NEEDS_SIZE];
    for (; release <= RELEASE_THIS; release++) {
        (void)print_needs_line(release, line);
        if (strstr(text, line) != NULL) {
            return true;
        }
    }
    return false;
}

int data_dir_mark_finalized(struct env *env, const char *dir, enum release_id release,
                            struct error *err)
{
    char path[PATH_SIZE], text[NODE_SIZE + NEEDS_SIZE];
    size_t n = 0;
    (void)snprintf(path, sizeof(path), "%s/node", dir);
    int rv = read_node(env, path, text, &n, err);
    if (rv != 0 || n == 0 || has_needs_line(text, release)) {
        return rv;
    }
    (void)print_needs_line(release, text + remove_needs_line(text, n));
    return write_node(env, dir, path, text, err);
}
