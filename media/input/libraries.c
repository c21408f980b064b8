#include "media/input/libraries.h"

#include <dlfcn.h>

#define SRT_SUFFIX ".so." AV_STRINGIFY(SRT_VERSION_MAJOR) "." AV_STRINGIFY(SRT_VERSION_MINOR)

struct input_libraries loaded;

static void *find(void *library, const char *name, const char **ret_missing)
{
    void *function = dlsym(library, name);
    *ret_missing = function == NULL ? name : *ret_missing;
    return function;
}

int input_libraries_load(struct error *err)
{
    const char *missing = NULL;
    void *srt = dlopen("libsrt-gnutls" SRT_SUFFIX, RTLD_NOW);
    srt = srt != NULL ? srt : dlopen("libsrt" SRT_SUFFIX, RTLD_NOW);
    void *av = srt != NULL
                   ? dlopen("libavformat.so." AV_STRINGIFY(LIBAVFORMAT_VERSION_MAJOR), RTLD_NOW)
                   : NULL;
    if (av == NULL) {
        return error_set(err, WEIR_ENOTFOUND, "%s; install that library", dlerror());
    }
#define X(name) loaded.name = find(srt, #name, &missing);
    SRT_FUNCTIONS(X)
#undef X
#define X(name) loaded.name = find(av, #name, &missing);
    AV_FUNCTIONS(X)
#undef X
    return missing != NULL ? error_set(err, WEIR_ENOTFOUND, "no function %s", missing) : 0;
}
