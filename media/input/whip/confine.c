#include "media/input/whip/confine.h"

#include <sys/param.h>
#include <sys/syscall.h>

#include "media/sandbox.h"

static bool has_listener(void)
{
    int listens = 0;
    socklen_t len = sizeof(listens);
    return getsockopt(PROCESS_LISTENER_FD, SOL_SOCKET, SO_ACCEPTCONN, &listens, &len) == 0 &&
           listens != 0;
}

int whip_confine(unsigned long memory_bytes, struct connections **ret_tcp, struct error *err)
{
    static const int allowed[] = {SYS_recvmmsg, SYS_sendmmsg,  SYS_sendmsg,
                                  SYS_accept4,  SYS_epoll_ctl, SYS_epoll_pwait};
    struct sandbox_options options = {.keep_fd = PROCESS_SOCKET_FD,
                                      .memory_bytes = memory_bytes,
                                      .allowed = allowed,
                                      .n_allowed = sizeof(allowed) / sizeof(allowed[0])};
    struct connections *tcp = NULL;
    if (has_listener()) {
        options.connections = sandbox_connections_max(CONNECTIONS_MAX);
        tcp = connections_new(PROCESS_LISTENER_FD, options.connections);
        if (tcp == NULL) {
            return error_errno(err, "watch the TCP port");
        }
        options.keep_fd = MAX(PROCESS_LISTENER_FD, connections_fd(tcp));
    }
    int rc = sandbox_enter_with(&options, err);
    if (rc < 0) {
        connections_free(tcp);
        return rc;
    }
    *ret_tcp = tcp;
    return 0;
}
