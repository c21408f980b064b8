#include "media/input/pull/rtsp_urls.h"

#include <string.h>

#include "base/text/url.h"

/* The results for the base /a/b?q and the control c. */
enum join {
    JOIN_APPEND,  /* /a/b?q/c, as FFmpeg does */
    JOIN_PATH,    /* /a/b/c?q, as GStreamer does */
    JOIN_RESOLVE, /* /a/c, as in RFC 3986 */
    JOIN_NOTHING, /* /a/b?q; only for the session */
    JOINS,
};

static bool is_absolute(const char *url)
{
    return strncmp(url + strcspn(url, ":/?"), "://", 3) == 0;
}

static const char *path_of(const char *url)
{
    const char *host = is_absolute(url) ? url_after_scheme(url) : url;
    return host + strcspn(host, "/?");
}

/* How much of the base precedes a relative control. */
static size_t kept_length(const char *base, const char *control, enum join how)
{
    size_t origin = (size_t)(path_of(base) - base);
    size_t len = how == JOIN_APPEND ? strlen(base) : strcspn(base, "?");
    if (how != JOIN_RESOLVE || control[0] == '?') {
        return len;
    }
    while (len > origin && (control[0] == '/' || base[len - 1] != '/')) {
        len--;
    }
    return len;
}

static void join(const char *base, const char *control, enum join how, char *ret_url)
{
    struct strbuf url = strbuf_over(ret_url, RTSP_URL_MAX);
    if (how == JOIN_NOTHING || control[0] == '\0' || strcmp(control, "*") == 0) {
        strbuf_put(&url, base);
    } else if (!is_absolute(control)) {
        size_t len = kept_length(base, control, how);
        bool has_slash = len > 0 && base[len - 1] == '/';
        const char *separator = has_slash || control[0] == '?' ? "" : "/";
        const char *query = how == JOIN_PATH ? base + len : "";
        strbuf_printf(&url, "%.*s%s%s%s", (int)len, base, separator, control + (control[0] == '/'),
                      query);
    } else if (how == JOIN_RESOLVE) { /* the camera may name a wrong host, as behind NAT */
        strbuf_printf(&url, "%.*s%s", (int)(path_of(base) - base), base, path_of(control));
    } else {
        strbuf_put(&url, control);
    }
}

static void set_base(char *base, const char *parent, const char *reference)
{
    join(parent, reference, is_absolute(reference) ? JOIN_APPEND : JOIN_RESOLVE, base);
    if (strlen(base) >= SOURCE_URL_MAX) { /* a control would not fit behind it */
        join(parent, "", JOIN_NOTHING, base);
    }
}

void rtsp_urls_init(struct rtsp_urls *u, const char *described, const char *header,
                    const char *session_control)
{
    set_base(u->bases[2], described, "");
    set_base(u->bases[1], described, strlen(header) < SOURCE_URL_MAX ? header : "");
    set_base(u->bases[0], u->bases[1], is_absolute(session_control) ? session_control : "");
}

bool rtsp_urls_get(const struct rtsp_urls *u, const char *control, bool is_session, unsigned n,
                   char ret_url[RTSP_URL_MAX])
{
    char found[JOINS * RTSP_BASES][RTSP_URL_MAX];
    unsigned n_found = 0;
    unsigned n_joins = is_session ? JOINS : JOIN_NOTHING;
    for (unsigned i = 0; i < n_joins * RTSP_BASES; i++) {
        join(u->bases[i % RTSP_BASES], control, (enum join)(i / RTSP_BASES), found[n_found]);
        unsigned first = 0;
        while (first < n_found && strcmp(found[first], found[n_found]) != 0) {
            first++;
        }
        n_found += first == n_found;
    }
    return n < n_found && str_copy(ret_url, RTSP_URL_MAX, found[n]);
}
