/* Whole files, for the restore. Calls block. */
#ifndef NODES_COMMANDS_RESTORE_FILES_H
#define NODES_COMMANDS_RESTORE_FILES_H

#include "base/env.h"

/* Writes PATH.new, syncs it, and renames it. So after a crash the file is whole or absent. The
 * caller syncs the folder. */
int file_replace(struct env *env, const char *path, const void *data, size_t len,
                 struct error *err);

#endif
