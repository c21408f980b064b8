#include "nodes/relay/cores/socket_folder.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define PREFIX     "weir-sockets-"
#define TEMPLATE   "/" PREFIX "XXXXXX"
#define OPEN_FLAGS (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

/* systemd sets the first variable. A read-only container can still write to /dev/shm. */
static const char *temporary_folder(void)
{
    const char *paths[] = {getenv("RUNTIME_DIRECTORY"), getenv("TMPDIR"), "/tmp", "/dev/shm"};
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        const char *path = paths[i];
        if (path != NULL && path[0] == '/' && access(path, W_OK) == 0 &&
            strlen(path) + sizeof(TEMPLATE) <= SHARED_FOLDER_MAX) {
            return path;
        }
    }
    return "/tmp";
}

/* False: it had none. */
static bool remove_sockets(DIR *dir)
{
    bool any = false;
    for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        struct stat file;
        if (fstatat(dirfd(dir), entry->d_name, &file, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISSOCK(file.st_mode) && unlinkat(dirfd(dir), entry->d_name, 0) == 0) {
            any = true;
        }
    }
    return any;
}

/* An empty folder stays, because its parent may be about to lock it. */
static void remove_if_abandoned(int above_fd, const char *name)
{
    struct stat folder;
    int fd = openat(above_fd, name, OPEN_FLAGS);
    if (fd < 0) {
        return;
    }
    bool is_abandoned =
        fstat(fd, &folder) == 0 && folder.st_uid == geteuid() && flock(fd, LOCK_EX | LOCK_NB) == 0;
    DIR *dir = is_abandoned ? fdopendir(fd) : NULL;
    if (dir == NULL) {
        (void)close(fd);
        return;
    }
    if (remove_sockets(dir)) {
        (void)unlinkat(above_fd, name, AT_REMOVEDIR);
    }
    (void)closedir(dir);
}

static void remove_abandoned(const char *above)
{
    DIR *dir = opendir(above);
    if (dir == NULL) {
        return;
    }
    for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        if (strncmp(entry->d_name, PREFIX, strlen(PREFIX)) == 0) {
            remove_if_abandoned(dirfd(dir), entry->d_name);
        }
    }
    (void)closedir(dir);
}

int socket_folder_create(struct socket_folder *ret_folder, struct error *err)
{
    const char *above = temporary_folder();
    struct socket_folder folder = {0};
    remove_abandoned(above);
    (void)snprintf(folder.path, sizeof(folder.path), "%s" TEMPLATE, above);
    folder.lock_fd = mkdtemp(folder.path) != NULL ? open(folder.path, OPEN_FLAGS) : -1;
    if (folder.lock_fd < 0) {
        return error_errno(err, "relay.processes needs a writable folder; set TMPDIR: %s", above);
    }
    /* Where the file system has no locks, no other parent gets one either. */
    (void)flock(folder.lock_fd, LOCK_EX);
    *ret_folder = folder;
    return 0;
}

void socket_folder_remove(const struct socket_folder *folder)
{
    if (folder->path[0] != '\0') {
        (void)rmdir(folder->path);
        (void)close(folder->lock_fd);
    }
}
