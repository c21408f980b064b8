/* The site's pages for rules, terms, privacy and contact. Nodes store their Markdown, and the
 * browser renders it. */
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/request.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/branding.h"
#include "views/text.h"

static void get_page(struct api_request *req)
{
    char *text = NULL;
    if (api_check(req, site_page_get(req->node, req->id, &text), "page")) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("page", req->id), JSON_TEXT("text", text)));
    }
    free(text);
}

/* Line ends and tabs are the only control characters. */
static bool is_text(const char *text, size_t len)
{
    size_t start = 0;
    for (size_t i = 0; i <= len; i++) {
        if (i < len && text[i] != '\n' && text[i] != '\r' && text[i] != '\t') {
            continue;
        }
        if (!text_valid(text + start, i - start, NULL)) {
            return false;
        }
        start = i + 1;
    }
    return true;
}

/* The body; "" if it is blank. It belongs to the request. NULL: that was answered. */
static char *read_text(struct api_request *req)
{
    size_t len = 0;
    const char *body = req->ex != NULL ? (const char *)http_request_body(req->ex, &len) : NULL;
    if (len > SITE_PAGE_BYTES_MAX || (len > 0 && !is_text(body, len))) {
        API_MALFORMED(req, "page", "up to %d bytes of text in UTF-8 were expected",
                      SITE_PAGE_BYTES_MAX);
        return NULL;
    }
    char *text = api_alloc(req, len + 1);
    if (text != NULL && len > 0) {
        memcpy(text, body, len);
        if (strspn(text, " \t\r\n") == len) {
            text[0] = '\0';
        }
    }
    return text;
}

static void put_page(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateSiteSetting m = WEIR__PRIVATE_SITE_SETTING__INIT;
    if (!site_page_record(req->id, name)) {
        api_error(req, 404, "not_found", "the pages are rules, terms, privacy and contact");
        return;
    }
    m.value = read_text(req);
    if (m.value == NULL || !api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_10)) {
        return;
    }
    log_info("site_setting", "name=%s by=%s", name, api_author(req));
    if (api_submit(req, "page", VIEW_PRIVATE, name, &m.base, 0)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("page", req->id), JSON_TEXT("text", m.value)));
    }
}

const struct endpoint api_site_pages[] = {
    API_ROW("GET", "/api/site/pages/ID", API_ANYONE, AT_ANY, UNCACHED, get_page, NULL, "SitePage",
            "the Markdown of `rules`, `terms`, `privacy` or `contact`", .guard = GUARD_NONE),
    API_ROW("PUT", "/api/admin/site/pages/ID", API_OPERATOR, AT_ANY, NO_PURGE, put_page,
            TAKES(SMALL_FILE("markdown", "text/markdown")), "SitePage",
            "sets a page's Markdown, up to 48,000 bytes; an empty body removes the page"),
    {0},
};
