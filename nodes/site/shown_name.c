#include "nodes/site/shown_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#include "net/json/grow.h"
#include "nodes/site/gate/text.h"
#include "nodes/site/gate/words.h"
#include "views/accounts/private.h"

#define ZERO_WIDTH_NON_JOINER 0x200c
#define ZERO_WIDTH_JOINER     0x200d

/* --- Checking --- */

/* Joiners belong to the spelling of Persian, of Indic scripts and of emoji. Variation selectors are
 * marks, so they pass. */
static bool is_allowed(utf8proc_int32_t c)
{
    switch (utf8proc_category(c)) {
    case UTF8PROC_CATEGORY_CC:
    case UTF8PROC_CATEGORY_CO:
    case UTF8PROC_CATEGORY_ZL:
    case UTF8PROC_CATEGORY_ZP:
        return false;
    case UTF8PROC_CATEGORY_CF:
        return c == ZERO_WIDTH_NON_JOINER || c == ZERO_WIDTH_JOINER;
    default:
        return !words_is_filler(c);
    }
}

static int copy_with_single_blanks(const char *text, char out[SHOWN_NAME_BYTES_MAX + 1],
                                   struct error *err)
{
    size_t len = 0;
    unsigned characters = 0;
    bool follows_blank = false;
    for (const uint8_t *at = (const uint8_t *)text; *at != '\0';) {
        utf8proc_int32_t c = 0;
        utf8proc_ssize_t n = utf8proc_iterate(at, -1, &c);
        if (n <= 0 || !is_allowed(c)) {
            return error_set(err, WEIR_EINVAL,
                             "control, direction and invisible characters are not allowed");
        }
        at += n;
        if (utf8proc_category(c) == UTF8PROC_CATEGORY_ZS) {
            follows_blank = len > 0;
            continue;
        }
        characters += follows_blank ? 2 : 1;
        if (characters > SHOWN_NAME_CHARACTERS_MAX) {
            return error_set(err, WEIR_EINVAL, "at most %d characters", SHOWN_NAME_CHARACTERS_MAX);
        }
        if (follows_blank) {
            out[len++] = ' ';
        }
        len += (size_t)utf8proc_encode_char(c, (uint8_t *)out + len);
        follows_blank = false;
    }
    out[len] = '\0';
    return 0;
}

/* "@" marks the account's name beside it. */
static int check_content(const char *text, struct error *err)
{
    const char *fault = text_fault(text);
    if (fault != NULL) {
        return error_set(err, WEIR_EINVAL, "%s", fault);
    }
    char *normal = words_normal(text);
    if (normal == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    bool misleads = strchr(normal, '@') != NULL || words_have_link(text, normal);
    free(normal);
    return misleads ? error_set(err, WEIR_EINVAL, "links and @ are not allowed") : 0;
}

int shown_name_parse(const char *given, char ret_text[SHOWN_NAME_BYTES_MAX + 1], struct error *err)
{
    char text[SHOWN_NAME_BYTES_MAX + 1] = "";
    char *composed = words_composed(given, true);
    if (composed == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    int rc = copy_with_single_blanks(composed, text, err);
    free(composed);
    if (rc == 0 && text[0] != '\0') {
        rc = check_content(text, err);
    }
    if (rc == 0) {
        memcpy(ret_text, text, sizeof(text));
    }
    return rc;
}

void shown_name_label(const char *shown, const char *account, char ret_label[SHOWN_NAME_LABEL_SIZE])
{
    if (shown[0] == '\0') {
        (void)snprintf(ret_label, SHOWN_NAME_LABEL_SIZE, "%s", account);
    } else {
        (void)snprintf(ret_label, SHOWN_NAME_LABEL_SIZE, "%s (@%s)", shown, account);
    }
}

/* --- Reading --- */

int shown_name_get(struct views *views, const struct account_user *user,
                   struct shown_name *ret_name)
{
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivateRecord *r = NULL;
    account_private_name(user->name, user->credential, name);
    /* Lists and chat events keep the name until a record changes it. */
    int rc = private_get_so_far(views, PRIVATE_BODY(SHOWN_NAME), name, &r);
    if (rc == 0) {
        (void)snprintf(ret_name->text, sizeof(ret_name->text), "%s", r->shown_name->text);
        ret_name->version = r->shown_name->version;
        weir__private_record__free_unpacked(r, NULL);
    }
    return rc;
}

bool shown_name_of(struct views *views, const char *user, struct shown_name *ret_name)
{
    struct account_user account;
    return accounts_user(views, user, &account) == 0 && !account.suspended &&
           shown_name_get(views, &account, ret_name) == 0;
}

void shown_name_label_of(struct views *views, const char *user,
                         char ret_label[SHOWN_NAME_LABEL_SIZE])
{
    struct shown_name name;
    shown_name_label(shown_name_of(views, user, &name) ? name.text : "", user, ret_label);
}

json_t *shown_name_add(struct views *views, const char *user, json_t *object, const char *member)
{
    struct shown_name name;
    if (shown_name_of(views, user, &name)) {
        object = json_with_field(object, member, json_string(name.text));
    }
    return object;
}

bool shown_name_changes(const struct view_event *event, char ret_user[NAME_LEN_MAX + 1])
{
    const Weir__PrivateRecord *r = event->record;
    if (event->verdict != VERDICT_OK || r == NULL || r->body_case != PRIVATE_BODY(SHOWN_NAME)) {
        return false;
    }
    (void)snprintf(ret_user, NAME_LEN_MAX + 1, "%.*s", (int)strcspn(r->name, "."), r->name);
    return true;
}
