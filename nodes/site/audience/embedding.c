#include "nodes/site/audience/embedding.h"

#include <ctype.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"

#define SEPARATORS " ,;\n"
#define LABELS     "abcdefghijklmnopqrstuvwxyz0123456789.-"

/* The length of scheme, host and port; 0: it is no site. A path may follow. */
static size_t origin_length(const char *site)
{
    const char *host = url_after_http(site);
    size_t n = host != NULL ? (size_t)(host - site) : 0;
    if (strncmp(site + n, "*.", strlen("*.")) == 0) {
        n += strlen("*.");
    }
    if (!isalnum((unsigned char)site[n])) {
        return 0;
    }
    n += strspn(site + n, LABELS);
    if (site[n] == ':' && isdigit((unsigned char)site[n + 1])) {
        n += 1 + strspn(site + n + 1, "0123456789");
    }
    return site[n] == '\0' || site[n] == '/' ? n : 0;
}

int embed_sites_normalise(const struct node *node, struct setting_value *value, struct error *err)
{
    char sites[sizeof(value->text)] = "", *rest = NULL;
    struct strbuf b = strbuf_over(sites, sizeof(sites)); /* never longer than the input */
    (void)node;
    for (char *c = value->text; *c != '\0'; c++) {
        *c = (char)tolower((unsigned char)*c);
    }
    for (const char *site = strtok_r(value->text, SEPARATORS, &rest); site != NULL;
         site = strtok_r(NULL, SEPARATORS, &rest)) {
        size_t n = origin_length(site);
        if (n == 0) {
            return error_set(err, WEIR_EINVAL,
                             "each site must look like example.org, *.example.org or "
                             "https://example.org:8443, in ASCII");
        }
        strbuf_printf(&b, "%s%.*s", b.len > 0 ? " " : "", (int)n, site);
    }
    memcpy(value->text, sites, b.len + 1);
    return 0;
}
