/* Finds the file or folder of a path option.
 *
 * Earlier versions took every path literally, with quotes and ~, relative to the working folder. A
 * path that exists in that reading stays in use. Otherwise quotes are removed and ~ is the home
 * folder. A relative path that is missing in the working folder may be beside the configuration. */
#ifndef CONFIG_PATH_H
#define CONFIG_PATH_H

#include "config/config.h"

/* `literal`: the value as written; `plain`: without quotes. *ret_why is NULL, or a warning for the
 * operator about the choice. WEIR_ECONFIG: longer than CONFIG_PATH_MAX. */
int config_path_choose(const char *config_file, const char *literal, const char *plain,
                       char ret_path[CONFIG_PATH_MAX], const char **ret_why, struct error *err);
/* `path` in the folder of the configuration. False: too long; the result is then empty. */
bool config_path_beside(const char *config_file, const char *path, char *ret_path, size_t size);

#endif
