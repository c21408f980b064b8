#include "nodes/api/accounts/setup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/logging.h"
#include "nodes/api/request.h"
#include "nodes/api/site.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/restored.h"

#define POLL_US   250000
#define LINK_SIZE (CONFIG_URL_MAX + SEAL_CODE_SIZE + 16)
#define SPACE     " \t\r\n"

/* A restore can go back to before the first operator, so each one changes the code. */
static int make_code(const struct api *api, char ret_code[SEAL_CODE_SIZE])
{
    Weir__RestoreState restore;
    char text[24] = "";
    int rc = accounts_restore_state(api->node->views, &restore);
    if (rc != 0) {
        return rc;
    }
    if (restore.stage != RESTORE_NONE) {
        (void)snprintf(text, sizeof(text), "%" PRId64, restore.restored_ms);
    }
    seal_sign(&api->seal, "setup", text, ret_code);
    return 0;
}

/* Browsers don't send a fragment, so the code is in no proxy's log. */
static void make_link(const struct api *api, const char *code, char ret_link[LINK_SIZE])
{
    char site[CONFIG_URL_MAX];
    site_url(api->node, site);
    (void)snprintf(ret_link, LINK_SIZE, "%s/-/setup#%s", site, code);
}

bool setup_code_is_right(const struct api *api, const char *given)
{
    char code[SEAL_CODE_SIZE];
    if (make_code(api, code) != 0) {
        return false;
    }
    given += strspn(given, SPACE);
    return strcspn(given, SPACE) == strlen(code) && sodium_memcmp(given, code, strlen(code)) == 0;
}

bool setup_is_used(const struct api *api)
{
    return accounts_founded(api->node->views) == 0;
}

static void get_setup(struct api_request *req)
{
    char code[SEAL_CODE_SIZE];
    char link[LINK_SIZE];
    if (!api_catch_up(req, VIEW_ACCOUNTS, account_role_key("")) ||
        !api_check(req, make_code(req->api, code), "setup code")) {
        return;
    }
    make_link(req->api, code, link);
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("setup_code", code), JSON_TEXT("link", link),
                          JSON_FLAG("used", setup_is_used(req->api))));
}

const struct endpoint api_setup[] = {
    API_ROW("GET", "/api/admin/setup", API_OPERATOR, AT_ANY, UNCACHED, get_setup, NULL,
            "{setup_code, link, used: bool}",
            "the setup code of a new cluster, its link, and whether it was used"),
    {0},
};

/* --- The link in the node's log --- */

struct setup_announcer {
    struct api *api;
    struct work work;
};

static void announce(struct work *work)
{
    const struct setup_announcer *announcer = work->data;
    struct views *views = announcer->api->node->views;
    char code[SEAL_CODE_SIZE];
    char link[LINK_SIZE];
    if (!views_current(views) || !views_support_all(views, VIEW_ACCOUNTS, VIEW_RULES_3) ||
        make_code(announcer->api, code) != 0) {
        work_start(work, POLL_US, announce);
    } else if (accounts_founded(views) == WEIR_ENOTFOUND) {
        make_link(announcer->api, code, link);
        log_info("first_operator_link", "url=%s", link);
    }
}

int setup_announcer_new(struct api *api, struct setup_announcer **ret_announcer, struct error *err)
{
    struct setup_announcer *announcer = calloc(1, sizeof(*announcer));
    if (announcer == NULL || work_init(api->node->env, &announcer->work) != 0) {
        free(announcer);
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    announcer->api = api;
    announcer->work.data = announcer;
    work_start(&announcer->work, POLL_US, announce);
    *ret_announcer = announcer;
    return 0;
}

void setup_announcer_free(struct setup_announcer *announcer)
{
    if (announcer != NULL) {
        work_close(&announcer->work);
        free(announcer);
    }
}
