#include "net/ws_wakeup.h"

#include <fcntl.h>
#include <libwebsockets.h>
#include <unistd.h>
#include <uv.h>

#include "base/descriptors.h"
#include "base/env_uv.h"

/* Handles are visited in the order of their creation. */
static void note_polled(uv_handle_t *handle, void *ret_fd)
{
    if (handle->type == UV_POLL) {
        (void)uv_fileno(handle, ret_fd);
    }
}

int ws_wakeup_find(struct env *env)
{
    int fd = -1;
    if (LWS_LIBRARY_VERSION_MAJOR == 4 && LWS_LIBRARY_VERSION_MINOR < 2) {
        uv_walk(env_uv_loop(env), note_polled, &fd);
    }
    return fd;
}

void ws_wakeup_destroy(struct env *env, struct lws_context *context, int wakeup_fd)
{
    /* During the call, other threads get the reserve's lower numbers. */
    while (descriptors_lend()) {}
    lws_context_destroy(context);
    if (wakeup_fd < 0) {
        return;
    }
    int placeholder = fcntl(uv_backend_fd(env_uv_loop(env)), F_DUPFD_CLOEXEC, wakeup_fd);
    if (placeholder > wakeup_fd) {
        (void)close(placeholder);
    }
}
