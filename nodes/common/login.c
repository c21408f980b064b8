/* Log-ins of browsers: the cookie, and whether a page of this site sent a request. */
#include <string.h>
#include <strings.h>

#include "nodes/common/role.h"

bool node_cookie(const char *cookies, const char *name, char *ret_value, size_t size)
{
    const size_t n_name = strlen(name) + 1;
    while (cookies != NULL && *cookies != '\0') {
        cookies += strspn(cookies, "; ");
        size_t n = strcspn(cookies, ";");
        if (n > n_name && n - n_name < size && cookies[n_name - 1] == '=' &&
            strncmp(cookies, name, n_name - 1) == 0) {
            memcpy(ret_value, cookies + n_name, n - n_name);
            ret_value[n - n_name] = '\0';
            return true;
        }
        cookies += n;
    }
    return false;
}

bool node_same_origin(const char *origin, const char *host)
{
    const char *at = origin != NULL ? strstr(origin, "://") : NULL;
    return at != NULL && host != NULL && strcasecmp(at + 3, host) == 0;
}
