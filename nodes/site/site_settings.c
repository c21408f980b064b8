#include "nodes/site/site_settings.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/json/grow.h"
#include "nodes/site/channel_settings.h"
#include "nodes/site/policy/policy.h"
#include "nodes/site/policy/sso.h"
#include "views/accounts/accounts.h"

#define NUMBER_DIGITS_MAX 10
#define WORD_MAX          100 /* characters of a number, a choice or a colour as it is typed */

_Static_assert(SITE_VALUE_BYTES_MAX == SETTING_BYTES_MAX, "both are read by the same code");

static void make_lower_case(char *text)
{
    for (; *text != '\0'; text++) {
        *text = (char)tolower((unsigned char)*text);
    }
}

static int normalise_channel(const struct node *node, struct site_value *value, struct error *err)
{
    struct account_channel channel;
    make_lower_case(value->text);
    if (!name_valid(value->text) || accounts_channel(node->views, value->text, &channel) != 0) {
        return error_set(err, WEIR_EINVAL, "there is no such channel");
    }
    return 0;
}

static const char *const purposes[] = {"community", "streamer", "school", NULL};

const struct site_setting site_settings[] = {
    {"name", "identity", SITE_LINE, .max = SITE_NAME_CHARACTERS, .is_public = true},
    {"color", "identity", SITE_COLOR, .is_public = true},
    {"welcome", "identity", SITE_TEXT, .max = 500, .is_public = true},
    {"home_channel", "identity", SITE_LINE, .max = NAME_LEN_MAX, .normalise = normalise_channel},
    {"signup", "people", SITE_CHOICE, .choices = policy_signup_modes,
     .normalise = policy_normalise_signup, .get_default = policy_default_signup},
    {"streamers", "people", SITE_CHOICE, .choices = policy_streamer_modes, .is_public = true,
     .get_default = policy_default_streamers},
    {"group_signup", "people", SITE_CHOICE, .choices = policy_group_signup_modes,
     .get_default = policy_default_group_signup},
    {SSO_SETTING, "sso", SITE_CHOICE, .choices = policy_sso_modes,
     .normalise = policy_normalise_sso, .get_default = policy_default_sso},
    {"channels_per_user", "quotas", SITE_NUMBER, .min = 1, .max = 100,
     .get_default = policy_default_channels},
    {"quota_mib", "quotas", SITE_NUMBER, .max = UINT32_MAX, .get_default = policy_default_quota},
    {"account_mib", "quotas", SITE_NUMBER, .max = UINT32_MAX - 1},
    {"prices", "prices", SITE_LINE, .max = PRICES_TEXT_MAX, .normalise = policy_normalise_prices,
     .get_default = policy_default_prices},
    {"share_percent", "shares", SITE_NUMBER, .max = 100, .get_default = policy_default_share},
    {"own_price_min_percent", "shares", SITE_NUMBER, .min = 1, .max = 100,
     .get_default = policy_default_price_limit},
    {"own_price_max_percent", "shares", SITE_NUMBER, .min = 100, .max = 10000,
     .get_default = policy_default_price_limit},
    {"categories", "categories", SITE_TEXT, .max = 4000, .normalise = policy_normalise_categories},
    {"category_choice", "categories", SITE_CHOICE, .choices = policy_category_modes,
     .get_default = policy_default_category_mode},
    {"purpose", "setup", SITE_CHOICE, .choices = purposes},
    {0},
};

const struct site_setting *site_setting_find(const char *name)
{
    for (const struct site_setting *s = site_settings; s->name != NULL; s++) {
        if (strcmp(s->name, name) == 0) {
            return s;
        }
    }
    return NULL;
}

bool site_settings_ready(const struct node *node)
{
    return private_at_level(node->views, VIEW_RULES_10);
}

/* --- Reading --- */

bool site_setting_get(const struct node *node, const char *name, struct site_value *ret_value)
{
    Weir__PrivateRecord *r = NULL;
    ret_value->text[0] = '\0';
    if (!site_settings_ready(node) ||
        private_get(node->views, PRIVATE_BODY(SITE_SETTING), name, &r) != 0) {
        return false;
    }
    (void)snprintf(ret_value->text, sizeof(ret_value->text), "%s", r->site_setting->value);
    weir__private_record__free_unpacked(r, NULL);
    return true;
}

static bool read_number(const struct site_setting *s, const char *text, uint32_t *ret_number)
{
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > NUMBER_DIGITS_MAX || text[digits] != '\0') {
        return false;
    }
    unsigned long long number = strtoull(text, NULL, 10);
    if (number < s->min || number > s->max) {
        return false;
    }
    *ret_number = (uint32_t)number;
    return true;
}

static bool read_choice(const struct site_setting *s, const char *text, uint32_t *ret_index)
{
    for (uint32_t i = 0; s->choices != NULL && s->choices[i] != NULL; i++) {
        if (strcmp(s->choices[i], text) == 0) {
            *ret_index = i;
            return true;
        }
    }
    return false;
}

uint32_t site_setting_number(const struct node *node, const char *name, uint32_t otherwise)
{
    const struct site_setting *s = site_setting_find(name);
    struct site_value value;
    uint32_t number = otherwise;
    if (s != NULL && site_setting_get(node, name, &value)) {
        (void)read_number(s, value.text, &number);
    }
    return number;
}

uint32_t site_setting_choice(const struct node *node, const char *name, uint32_t otherwise)
{
    const struct site_setting *s = site_setting_find(name);
    struct site_value value;
    uint32_t index = otherwise;
    if (s != NULL && site_setting_get(node, name, &value)) {
        (void)read_choice(s, value.text, &index);
    }
    return index;
}

json_t *site_settings_json(const struct node *node, bool only_public)
{
    json_t *all = json_object();
    struct site_value value;
    for (const struct site_setting *s = site_settings; s->name != NULL; s++) {
        if (only_public && !s->is_public) {
            continue;
        }
        if (site_setting_get(node, s->name, &value) || !only_public) {
            all = json_with_field(all, s->name, json_string(value.text));
        }
    }
    return all;
}

/* --- Parsing --- */

/* By the rules of a channel's texts. */
static int parse_text(const struct node *node, const struct site_setting *s, const char *text,
                      struct site_value *value, struct error *err)
{
    bool is_prose = s->type == SITE_LINE || s->type == SITE_TEXT;
    const struct channel_setting like = {.type = s->type == SITE_TEXT ? SETTING_TEXT : SETTING_LINE,
                                         .characters_max = is_prose ? s->max : WORD_MAX};
    struct setting_value parsed = {0};
    int rc = channel_setting_parse(node, &like, text, &parsed, err);
    if (rc == 0) {
        memcpy(value->text, parsed.text, sizeof(value->text));
    }
    return rc;
}

static int check_number(const struct site_setting *s, struct site_value *value, struct error *err)
{
    uint32_t number = 0;
    if (!read_number(s, value->text, &number)) {
        return error_set(err, WEIR_EINVAL, "expected a whole number from %" PRIu32 " to %" PRIu32,
                         s->min, s->max);
    }
    (void)snprintf(value->text, sizeof(value->text), "%" PRIu32, number);
    return 0;
}

static int check_choice(const struct site_setting *s, const struct site_value *value,
                        struct error *err)
{
    char list[200] = "";
    uint32_t index = 0;
    if (read_choice(s, value->text, &index)) {
        return 0;
    }
    for (size_t i = 0; s->choices != NULL && s->choices[i] != NULL; i++) {
        size_t len = strlen(list);
        (void)snprintf(list + len, sizeof(list) - len, "%s%s", i > 0 ? ", " : "", s->choices[i]);
    }
    return error_set(err, WEIR_EINVAL, "expected one of: %s", list);
}

static int check_color(struct site_value *value, struct error *err)
{
    const char *text = value->text;
    make_lower_case(value->text);
    if (text[0] != '#' || strlen(text) != 7 || strspn(text + 1, "0123456789abcdef") != 6) {
        return error_set(err, WEIR_EINVAL, "expected a colour such as #1a73e8");
    }
    return 0;
}

static int check_type(const struct site_setting *s, struct site_value *value, struct error *err)
{
    switch (s->type) {
    case SITE_NUMBER:
        return check_number(s, value, err);
    case SITE_CHOICE:
        return check_choice(s, value, err);
    case SITE_COLOR:
        return check_color(value, err);
    default:
        return 0;
    }
}

int site_setting_parse(const struct node *node, const struct site_setting *s, const char *text,
                       struct site_value *ret_value, struct error *err)
{
    int rc = parse_text(node, s, text, ret_value, err);
    if (rc != 0 || ret_value->text[0] == '\0') {
        return rc;
    }
    rc = check_type(s, ret_value, err);
    return rc == 0 && s->normalise != NULL ? s->normalise(node, ret_value, err) : rc;
}
