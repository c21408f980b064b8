#include "nodes/commands/https/authority.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/affix.h"
#include "base/text/strbuf.h"
#include "nodes/commands/setup/files.h"

#define PROFILE_DEFAULT "default"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define AROUND_KEY      " \t\r\n\"'"
#define KEY_FILE_MAX    4096
#define LENGTH_OF(m)    (sizeof(((struct https_plan *)0)->m) - 1)

static void take_word(struct cli_parser *p, char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (!isascii(*at) || !isgraph((unsigned char)*at)) {
            cli_refuse(p, "%s: expected ASCII characters without spaces", p->row->name);
        }
    }
}

static void take_key_file(struct cli_parser *p, char *path)
{
    struct authority_choice *choice = p->args;
    struct error err = {0};
    struct bytes file;
    if (files_read(path, KEY_FILE_MAX, &file, &err) != 0) {
        bytes_close(&file);
        cli_refuse(p, "--eab-key-file: %s", err.text);
    }
    const char *key = (const char *)file.data;
    key += str_starts_with(key, BYTE_ORDER_MARK) ? strlen(BYTE_ORDER_MARK) : 0;
    key += strspn(key, AROUND_KEY);
    size_t n = strcspn(key, AROUND_KEY);
    bool is_key = key[n + strspn(key + n, AROUND_KEY)] == '\0' &&
                  str_copy_n(choice->eab_key, sizeof(choice->eab_key), key, n) &&
                  acme_is_hmac_key(choice->eab_key);
    bytes_close(&file);
    if (!is_key) {
        cli_refuse(p, "--eab-key-file: %s must contain only the HMAC key, in base64url", path);
    }
}

static void check_binding(struct cli_parser *p)
{
    const struct authority_choice *choice = p->args;
    if ((choice->eab_kid != NULL) != (choice->eab_key[0] != '\0')) {
        cli_refuse(p, "--eab-kid and --eab-key-file: expected both or neither");
    }
}

#define CLI_ARGS struct authority_choice
const struct cli_option authority_options[] = {
    {"--acme", "URL",
     "ACME directory of the certificate authority (default: the site's last one, else Let's "
     "Encrypt)",
     CLI_TEXT(url), .min = 1, .max = LENGTH_OF(authority), .take = take_word},
    {"--profile", "NAME", "The authority's certificate profile, such as shortlived; or default",
     CLI_TEXT(profile), .min = 1, .max = LENGTH_OF(profile), .take = take_word},
    {"--email", "ADDRESS", "Contact address for a new account at the authority", CLI_TEXT(email),
     .max = LENGTH_OF(email), .take = take_word},
    {"--eab-kid", "ID", "Key ID for external account binding", CLI_TEXT(eab_kid), .min = 1,
     .max = LENGTH_OF(eab_kid), .take = take_word},
    {"--eab-key-file", "FILE", "Holds the HMAC key for external account binding",
     .take = take_key_file},
    {.check = check_binding},
    {0},
};

bool authority_is_chosen(const struct authority_choice *choice)
{
    return choice->url != NULL || choice->profile != NULL || choice->email != NULL ||
           choice->eab_kid != NULL;
}

static void set_url(struct https_plan *plan, const char *url)
{
    if (plan->authority[0] != '\0' && strcmp(plan->authority, url) != 0) {
        plan->profile[0] = plan->eab_kid[0] = plan->eab_key[0] = '\0';
    }
    (void)str_print(plan->authority, sizeof(plan->authority), "%s", url);
}

/* An account keeps its first binding, so another binding needs another account. */
static void set_binding(struct https_plan *plan, const struct authority_choice *choice)
{
    bool is_other = plan->eab_kid[0] != '\0' && strcmp(plan->eab_kid, choice->eab_kid) != 0;
    char *key = is_other ? acme_key_new() : NULL;
    if (key != NULL) {
        (void)str_print(plan->account_key, sizeof(plan->account_key), "%s", key);
    }
    free(key);
    (void)str_print(plan->eab_kid, sizeof(plan->eab_kid), "%s", choice->eab_kid);
    memcpy(plan->eab_key, choice->eab_key, sizeof(plan->eab_key));
}

void authority_apply(const struct authority_choice *choice, struct https_plan *plan)
{
    if (choice->url != NULL) {
        set_url(plan, choice->url);
    }
    if (choice->profile != NULL) {
        const char *profile =
            strcasecmp(choice->profile, PROFILE_DEFAULT) == 0 ? "" : choice->profile;
        (void)str_print(plan->profile, sizeof(plan->profile), "%s", profile);
    }
    if (choice->email != NULL) {
        (void)str_print(plan->email, sizeof(plan->email), "%s", choice->email);
    }
    if (choice->eab_kid != NULL) {
        set_binding(plan, choice);
    }
}

void authority_settle(const struct authority_choice *choice, const struct issued *latest,
                      struct https_plan *plan)
{
    if (plan->authority[0] == '\0') { /* no node that has the plan is up */
        memcpy(plan->profile, latest->profile, sizeof(plan->profile));
    }
    /* An older version has ordered it, and knows no plan. */
    bool is_unplanned = latest->ordered_s > plan->ordered_s && latest->ordered_s > plan->changed_s;
    if (latest->authority[0] != '\0' && (plan->authority[0] == '\0' || is_unplanned)) {
        set_url(plan, latest->authority);
    }
    /* A trial with a staging service must not last. */
    bool is_trial =
        latest->certificate.is_staging && strcmp(latest->authority, plan->authority) == 0;
    if (choice->url == NULL && (plan->authority[0] == '\0' || is_trial)) {
        set_url(plan, AUTHORITY_DEFAULT);
    }
    authority_apply(choice, plan);
}
