#include "nodes/relay/cores/shared.h"

#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/table.h"

#define MEMORY_SIZE (sizeof(struct shared) + sizeof(struct config))

int shared_create(struct env *env, struct shared **ret_shared, int *ret_fd, struct error *err)
{
    struct shared *shared = MAP_FAILED;
    int fd = memfd_create("weir", MFD_CLOEXEC);
    if (fd >= 0 && ftruncate(fd, MEMORY_SIZE) == 0) {
        shared = mmap(NULL, MEMORY_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    }
    if (shared == MAP_FAILED) {
        int rc = error_errno(err, "relay.processes: shared memory");
        (void)close(fd);
        return rc;
    }
    shared->version = SHARED_VERSION;
    shared->parent_pid = getpid();
    env_random(env, shared->secret, sizeof(shared->secret));
    for (unsigned i = 0; i < CONFIG_PROCESSES_MAX; i++) {
        shared->slots[i].row = SHARED_NO_ROW;
    }
    *ret_shared = shared;
    *ret_fd = fd;
    return 0;
}

void shared_destroy(struct shared *shared)
{
    if (shared != NULL) {
        (void)munmap(shared, MEMORY_SIZE);
    }
}

int shared_map(struct shared **ret_shared, struct error *err)
{
    struct stat file;
    struct shared *shared = MAP_FAILED;
    if (fstat(SHARED_MEMORY_FD, &file) == 0) {
        shared = mmap(NULL, (size_t)file.st_size, PROT_READ | PROT_WRITE, MAP_SHARED,
                      SHARED_MEMORY_FD, 0);
    }
    if (shared == MAP_FAILED) {
        return error_errno(err, "--" SHARED_OPTION " is for the relay's own use");
    }
    (void)close(SHARED_MEMORY_FD);
    if (shared->version != SHARED_VERSION) {
        return error_set(err, WEIR_EVERSION,
                         "this version can't replace the running processes; restart the relay");
    }
    *ret_shared = shared;
    return 0;
}

struct config *shared_config(struct shared *shared)
{
    return (struct config *)(void *)(shared + 1);
}

struct config_address shared_socket(const struct shared *shared, uint32_t serial)
{
    struct config_address address = {0};
    (void)snprintf(address.host, sizeof(address.host), "%s/%u", shared->folder, serial);
    return address;
}

const char *shared_port_option(unsigned port)
{
    static const char *const options[SHARED_PORTS_MAX] = {"listen.http", "listen.https",
                                                          "listen.irc", "listen.ircs"};
    return options[port];
}

struct config_address *shared_address(struct config *config, unsigned port)
{
    return (void *)((char *)config + option_find(shared_port_option(port))->at);
}
