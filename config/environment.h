/* Options from environment variables. The option `a.b_c` is the variable WEIR_A_B_C, and
 * WEIR_A_B_C_FILE names a file that holds its value. For a path option both mean the path.
 *
 * A variable replaces all lines of its option in the file. An empty variable is not set. The
 * entries of a repeated option are separated by line ends or semicolons. Each value becomes a line
 * of a configuration file, so both follow the same rules, and a backup can store them as one text.
 *
 * Any thread, while no thread changes the environment. */
#ifndef CONFIG_ENVIRONMENT_H
#define CONFIG_ENVIRONMENT_H

#include "config/config.h"

/* A variable sets this option. */
bool config_environment_has(const char *option);
/* A variable sets any option. */
bool config_environment_is_used(void);

/* `line` is "name=value", shorter than CONFIG_LINE_MAX. The callback may change it. */
typedef int (*config_line_cb)(void *data, const char *variable, char *line, struct error *err);
/* Calls `cb` for each value, until it fails. Errors name the variable, and never its value. */
int config_environment_each(config_line_cb cb, void *data, struct error *err);

/* Warns of variables that look like misspelt options, and of paths that are given as secrets. */
void config_environment_warn(struct config *config);

/* The text of a file that means the same as `text` together with the environment. It contains the
 * secrets. The caller frees it. */
int config_environment_merge(const char *text, char **ret_text, struct error *err);

/* The text of a configuration file. CONFIG_PATH_DEFAULT may be missing if a variable sets an
 * option; the text is empty then. The caller frees it. */
int config_read_file(const char *path, char **ret_text, struct error *err);
/* config_read_file, then config_environment_merge. */
int config_read_merged(const char *path, char **ret_text, struct error *err);

#endif
