#include "nodes/transcode/hardware.h"

#include <stdio.h>
#include <string.h>

static int has_prefix(void *data, const char *name)
{
    const char *const *prefix = data;
    return strncmp(name, *prefix, strlen(*prefix)) == 0;
}

static bool has_device(struct env *env, const char *dev, const char *folder, const char *prefix)
{
    char path[256];
    (void)snprintf(path, sizeof(path), "%s/%s", dev, folder);
    return env_dir_list(env, path, has_prefix, &prefix, NULL) == 1;
}

void hardware_init(struct hardware *h, struct env *env, const char *option, const char *dev)
{
    *h = (struct hardware){0};
    if (strcmp(option, "auto") != 0) {
        h->name = strcmp(option, "libx264") == 0 ? NULL : option;
    } else if (has_device(env, dev, "", "nvidiactl")) {
        h->name = "h264_nvenc";
    } else if (has_device(env, dev, "dri", "renderD")) {
        h->name = "h264_vaapi";
    }
}

const char *hardware_now(const struct hardware *h, uint64_t now_ns)
{
    return now_ns >= h->rests_until_ns ? h->name : NULL;
}

void hardware_failed(struct hardware *h, uint64_t now_ns)
{
    h->rests_until_ns = now_ns + HARDWARE_REST_NS;
}
