/* weir backup keygen: writes the two halves of a key. It never replaces a key. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clients/blocking/wait.h"
#include "clients/cli/config_file.h"
#include "nodes/commands/backup/backup.h"
#include "nodes/commands/setup/files.h"

struct keygen {
    const char *private_path, *config_path, *given_public_path;
    char public_path[CONFIG_PATH_MAX];
};

#define CLI_ARGS struct keygen
static const struct cli_option options[] = {
    {"PRIVATE_KEY_FILE", NULL, "name a file, such as weir-backup.key", CLI_TEXT(private_path)},
    {"--public-key", "FILE",
     "File for the public key (default: backup.public_key, else backup.pub beside the "
     "configuration)",
     CLI_PATH(given_public_path)},
    {CLI_INCLUDE(config_path, cli_config_options)},
    {0},
};

static int write_key(const char *path, const struct backup_key *key, enum backup_key_half half,
                     struct error *err)
{
    char text[BACKUP_KEY_TEXT_MAX];
    mode_t mode = half == BACKUP_KEY_PRIVATE ? 0600 : 0644;
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0) {
        return error_errno(err, "%s", path);
    }
    (void)fchmod(fd, mode); /* whatever the umask: the user `weir` reads the public one */
    backup_key_text(key, half, text);
    errno = ENOSPC; /* the cause of a short write */
    bool written = write(fd, text, strlen(text)) == (ssize_t)strlen(text) && fsync(fd) == 0;
    int rc = written ? files_sync_parent(path, err) : error_errno(err, "%s", path);
    sodium_memzero(text, sizeof(text));
    (void)close(fd);
    if (rc != 0) {
        (void)unlink(path);
    }
    return rc;
}

static int make_pair(const struct keygen *k, struct env *env, struct backup_key *key,
                     struct error *err)
{
    struct backup_key stored;
    int rc = backup_key_load(k->private_path, BACKUP_KEY_PRIVATE, key, err);
    bool has_private = rc == 0;
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    rc = backup_key_load(k->public_path, BACKUP_KEY_PUBLIC, &stored, err);
    if (rc == 0 &&
        (!has_private || memcmp(stored.public_key, key->public_key, BACKUP_KEY_BYTES) != 0)) {
        return error_set(err, WEIR_EEXISTS,
                         "%s has another key, from an earlier run. Keep it if you have its private "
                         "key. To change keys, remove the public key, and use an empty target",
                         k->public_path);
    }
    if (rc == 0) {
        (void)fprintf(stderr, "This key pair exists already; nothing was changed.\n");
    }
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    rc = 0;
    if (!has_private) {
        backup_key_make(env, key);
        rc = write_key(k->private_path, key, BACKUP_KEY_PRIVATE, err);
    }
    return rc == 0 ? write_key(k->public_path, key, BACKUP_KEY_PUBLIC, err) : rc;
}

static int run_keygen(const struct cli_call *call)
{
    struct keygen *k = call->args;
    struct config config = {0};
    struct backup_key key;
    struct error err;
    if (k->given_public_path == NULL && cli_config_load(k->config_path, &config) != CLI_OK) {
        return CLI_USAGE;
    }
    backup_public_key_path(k->given_public_path, &config, config_path(k->config_path),
                           k->public_path);
    if (sodium_init() < 0) {
        return CLI_FAILED;
    }
    int rc = make_pair(k, blocking_env(), &key, &err);
    sodium_memzero(&key, sizeof(key));
    if (rc != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    printf("public key:  %s\nprivate key: %s\n"
           "Move the private key away from the cluster. Without it, no backup can be restored.\n",
           k->public_path, k->private_path);
    return CLI_OK;
}

const struct cli_command backup_keygen_command = {
    .name = "keygen",
    .summary = "make the key pair",
    .doc = "Generate the key pair that encrypts backups. `weir backup run` needs only the public "
           "key. If the private key exists already, its public key is written again.",
    CLI_OPTIONS(options),
    .run = run_keygen,
};
