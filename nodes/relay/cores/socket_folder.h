/* The private folder for the Unix sockets of a parent and its serving processes.
 *
 * The parent locks it. A folder with sockets and without a lock was left by a parent that was
 * killed together with its processes. The next parent removes it. */
#ifndef NODES_RELAY_CORES_SOCKET_FOLDER_H
#define NODES_RELAY_CORES_SOCKET_FOLDER_H

#include "nodes/relay/cores/shared.h"

struct socket_folder {
    char path[SHARED_FOLDER_MAX]; /* "": not created */
    int lock_fd;
};

int socket_folder_create(struct socket_folder *ret_folder, struct error *err);
/* The folder must be empty, or not created. */
void socket_folder_remove(const struct socket_folder *folder);

#endif
