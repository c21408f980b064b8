#include "base/system/own_address.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/uv/resolver.h"

bool own_address_is_name(const char *host)
{
    struct sockaddr_in address;
    return host[0] != '\0' && strchr(host, ':') == NULL && uv_ip4_addr(host, 0, &address) != 0;
}

/* Other errors are left to the listener, which reports them with its port. */
static bool is_foreign(const struct sockaddr_storage *address)
{
    int fd = socket(address->ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    bool foreign =
        bind(fd, (const struct sockaddr *)address, sizeof(*address)) != 0 && errno == EADDRNOTAVAIL;
    (void)close(fd);
    return foreign;
}

int own_address_resolve(char *host, size_t size, struct error *err)
{
    struct sockaddr_storage address;
    char numeric[NI_MAXHOST];
    int rc = resolver_look_up(host, &address);
    if (rc == 0) {
        rc = getnameinfo((const struct sockaddr *)&address, sizeof(address), numeric,
                         sizeof(numeric), NULL, 0, NI_NUMERICHOST);
    }
    if (rc != 0) {
        return error_set(err, WEIR_ENOTFOUND, "%s: %s", host, gai_strerror(rc));
    }
    if (is_foreign(&address)) {
        return error_set(err, WEIR_ENOTFOUND, "%s is %.64s, which is no address of this machine",
                         host, numeric);
    }
    (void)snprintf(host, size, "%s", numeric);
    return 0;
}
