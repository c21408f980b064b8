#include "config/path.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/strbuf.h"

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static const char *home_of(const struct passwd *user)
{
    return user != NULL && user->pw_dir != NULL && user->pw_dir[0] == '/' ? user->pw_dir : NULL;
}

/* The home folder for the first `n` bytes of `path`, ~ or ~user; NULL: none. */
static const char *home_folder(const char *path, size_t n)
{
    char name[64];
    if (n == 1) {
        const char *home = getenv("HOME");
        return home != NULL && home[0] == '/' ? home : home_of(getpwuid(geteuid()));
    }
    return str_copy_n(name, sizeof(name), path + 1, n - 1) ? home_of(getpwnam(name)) : NULL;
}

/* Replaces a leading ~. False: too long. */
static bool expand(const char *path, char out[CONFIG_PATH_MAX])
{
    size_t n = path[0] == '~' ? strcspn(path, "/") : 0;
    const char *home = n > 0 ? home_folder(path, n) : NULL;
    path += home != NULL ? n : 0;
    return str_format(out, CONFIG_PATH_MAX, "%s%s", home != NULL ? home : "", path);
}

bool config_path_beside(const char *config_file, const char *path, char *ret_path, size_t size)
{
    const char *slash = strrchr(config_file, '/');
    int folder = slash != NULL ? (int)(slash - config_file) + 1 : 0;
    return str_format(ret_path, size, "%.*s%s", folder, config_file, path);
}

int config_path_choose(const char *config_file, const char *literal, const char *plain,
                       char ret_path[CONFIG_PATH_MAX], const char **ret_why, struct error *err)
{
    char path[CONFIG_PATH_MAX], other[CONFIG_PATH_MAX];
    *ret_why = NULL;
    if (!expand(plain, path)) {
        return error_set(err, WEIR_ECONFIG, "it has more than %d characters", CONFIG_PATH_MAX - 1);
    }
    if (strcmp(path, literal) != 0 && literal[0] != '\0' && strlen(literal) < CONFIG_PATH_MAX &&
        exists(literal)) {
        *ret_why = "is taken as written, with quotes and ~, because that path exists; move it, "
                   "and write the path in full";
        (void)snprintf(path, sizeof(path), "%s", literal);
    } else if (path[0] != '/' && path[0] != '\0' && !exists(path)) {
        *ret_why = "is relative to the folder that weir is started in; write the path in full";
        if (config_path_beside(config_file, path, other, sizeof(other)) && exists(other)) {
            *ret_why = "was found beside the configuration, not in the folder that weir is started "
                       "in; write the path in full";
            memcpy(path, other, sizeof(path));
        }
    }
    memcpy(ret_path, path, sizeof(path));
    return 0;
}
