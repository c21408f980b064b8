/* A node's data folder belongs to one node, and to one process at a time.
 *
 *   <data>/node   text: "weir-node 1\nid N\nname NAME\n", and "shards N\n" where log.shards is more
 *                 than one; written once, and again when one byte of it is wrong, its end is
 *                 missing, or it is zeros. "needs Weir VERSION or later\n" follows after a
 *                 finalization.
 *
 *   <data>/lock   flock(2)ed by the running process, which writes its pid into it */
#ifndef NODES_PROGRAM_DATA_DIR_H
#define NODES_PROGRAM_DATA_DIR_H

#include "base/env.h"
#include "config/config.h"
#include "config/release.h"

/* Checks the folder like data_dir_take, without creating or locking anything: another node's folder
 * and an unwritable one fail. A new folder also fails with the example secret; in an old one that
 * secret is a warning in `config`. */
int data_dir_check(struct env *env, struct config *config, struct error *err);
/* Creates the folder if needed and locks it. Fails when another process has it (naming its pid),
 * when it belongs to another node, or when it can't be written. Also fails when `node` is damaged
 * beyond repair; once removed, that file is created again. Keep *ret_lock_fd open while using the
 * folder. */
int data_dir_take(struct env *env, const struct config *config, int *ret_lock_fd,
                  struct error *err);
/* Makes the releases before `release` refuse the folder. They don't check the level of stored
 * views, and would fold on with their own rules. A later release's mark stays. It blocks; any
 * thread. */
int data_dir_mark_finalized(struct env *env, const char *dir, enum release_id release,
                            struct error *err);
/* The data folder, or the nearest folder above it that exists. */
void data_dir_nearest(const struct config *config, char ret_path[CONFIG_PATH_MAX]);
/* No node has run in it, or it does not exist. */
bool data_dir_is_new(const struct config *config);

#endif
