#include "nodes/api/accounts/language.h"

#include <string.h>

#include "nodes/runtime/json/build.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyz"

/* The code at the start of a text: "pt" of "pt-BR,en;q=0.8". */
static struct language language_parse(const char *text)
{
    struct language language = {0};
    size_t n = strspn(text, LETTERS);
    if (n >= 2 && n < sizeof(language.code)) {
        memcpy(language.code, text, n);
    }
    return language;
}

struct language language_of_user(struct views *views, const struct account_user *user)
{
    char name[ACCOUNT_PRIVATE_NAME];
    struct language language = {0};
    Weir__PrivateRecord *r = NULL;
    account_private_name(user->name, user->credential, name);
    if (private_get(views, PRIVATE_BODY(LOCALE), name, &r) == 0) {
        language = language_parse(r->locale->language);
        weir__private_record__free_unpacked(r, NULL);
    }
    return language;
}

struct language language_of_request(const struct api_request *req)
{
    const struct language stored = language_of_user(req->views, &req->user);
    const char *accepted = api_header(req, "accept-language");
    return stored.code[0] == '\0' && accepted != NULL ? language_parse(accepted) : stored;
}

static void put_language(struct api_request *req)
{
    Weir__PrivateLocale m = WEIR__PRIVATE_LOCALE__INIT;
    const char *given = api_text(req, "language");
    struct language language = language_parse(given);
    if (strcmp(language.code, given) != 0) {
        API_MALFORMED(req, "language", "2 or 3 small letters were expected, such as de");
    }
    if (req->answered || !api_find_self(req) ||
        !api_require_rules(req, VIEW_PRIVATE, req->user.name, VIEW_RULES_10)) {
        return;
    }
    m.language = language.code;
    if (api_put_personal(req, &m.base)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("language", language.code)));
    }
}

const struct endpoint api_language[] = {
    API_ROW("PUT", "/api/me/language", API_USER, AT_ANY, NO_PURGE, put_language,
            TAKES(REQUIRED("language", STRING, .max = 3, DEFERRED)), "{language}",
            "sets the language of the user's e-mails, such as `de`; \"\" forgets it", .pass = true),
    {0},
};
