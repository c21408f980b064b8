/* The steps of a founding that move and remove files of the data folder (founding.h). Each can be
 * repeated after an interruption. Synchronous. */
#ifndef NODES_BOOTSTRAP_FOLDER_H
#define NODES_BOOTSTRAP_FOLDER_H

#include "base/env.h"
#include "config/config.h"

#define FOLDER_STAGED         "founding"
#define FOLDER_COMMITTED      "founded"
#define FOLDER_REPLACED       "replaced"
#define FOLDER_BACKUP_REPORTS "backup-reports" /* nodes/program/local_backups.h */
#define FOLDER_PATH_SIZE      (CONFIG_PATH_MAX + 320)

/* Writes DIR/NAME, and returns it. */
const char *folder_path(char path[FOLDER_PATH_SIZE], const char *dir, const char *name);
/* The same for a replica in the data folder `dir`. Number 0: of a configured topic. */
const char *folder_of_replica(char path[FOLDER_PATH_SIZE], const char *dir, const char *topic,
                              uint32_t number, uint32_t partition);
bool folder_has(const char *dir, const char *name);
/* Removes a file, or a folder with its contents. An absent one is fine. */
int folder_remove(const char *path, struct error *err);
/* WEIR_ECONFIG: `log` is a link or a mount point, so a rename can't replace it. */
int folder_check(const char *data_dir, struct error *err);
/* Commits the staged files. */
int folder_commit(struct env *env, const char *data_dir, struct error *err);
/* The same, but the staged `log` has only some replicas, and the others stay. */
int folder_commit_replicas(struct env *env, const char *data_dir, struct error *err);
/* Replaces the old files by the committed ones, if there are any. */
int folder_replace(struct env *env, const char *data_dir, struct error *err);

#endif
