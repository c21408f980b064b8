#include "nodes/site/channel_settings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "config/ladder.h"
#include "config/languages.h"
#include "media/rtmp/flv.h"
#include "net/json/grow.h"
#include "nodes/site/alerts/style.h"
#include "nodes/site/audience/embedding.h"
#include "nodes/site/audience/paywall.h"

#include "nodes/site/channel_look.h"
#include "nodes/site/policy/policy.h"
#include "proto/messages.h"
#include "views/accounts/private_complete.h"
#include "views/text.h"

#define BLANKS " \t\r\n"

static int normalise_ladder(const struct node *node, struct setting_value *value, struct error *err)
{
    char names[CONFIG_LADDER_MAX], cluster[CONFIG_LADDER_MAX];
    if (strcasecmp(value->text, "default") == 0) {
        value->text[0] = '\0';
    }
    if (config_ladder_parse(value->text, names, err) < 0) {
        return WEIR_EINVAL;
    }
    config_cluster_ladder(node->config, cluster);
    if (!value->by_operator && !config_ladder_limit(names, cluster)) {
        return error_set(err, WEIR_EAUTH,
                         "this cluster offers %s; only an operator can set other qualities",
                         cluster);
    }
    memcpy(value->text, names, sizeof(names));
    return 0;
}

static int normalise_encode(const struct node *node, struct setting_value *value, struct error *err)
{
    enum config_encode encode = CONFIG_ENCODE_ALWAYS;
    if (value->text[0] == '\0' || strcasecmp(value->text, "default") == 0) {
        value->text[0] = '\0';
        return 0;
    }
    if (!config_encode_parse(value->text, &encode)) {
        return error_set(err, WEIR_EINVAL, "expected always, on_demand or default");
    }
    if (!config_encode_is_allowed(node->config, encode, value->by_operator)) {
        return error_set(err, WEIR_EAUTH, "on this cluster, only an operator can choose always");
    }
    (void)snprintf(value->text, sizeof(value->text), "%s", config_encode_name(encode));
    return 0;
}

static int normalise_languages(const struct node *node, struct setting_value *value,
                               struct error *err)
{
    struct config_languages languages;
    (void)node;
    if (strcasecmp(value->text, "none") == 0) {
        value->text[0] = '\0';
    }
    if (config_languages_parse(value->text, &languages, err) < 0) {
        return WEIR_EINVAL;
    }
    memcpy(value->text, languages.text, sizeof(languages.text));
    return 0;
}

/* Encoders count their tracks from 1. */
static int normalise_track(const struct node *node, struct setting_value *value, struct error *err)
{
    const char *text = value->text;
    (void)node;
    if (strcasecmp(text, "default") == 0) {
        value->text[0] = '\0';
    }
    if (text[0] != '\0' && (text[0] < '1' || text[0] > '0' + FLV_TRACKS || text[1] != '\0')) {
        return error_set(err, WEIR_EINVAL, "expected a track from 1 to %d, or default", FLV_TRACKS);
    }
    return 0;
}

static int normalise_auto_captions(const struct node *node, struct setting_value *value,
                                   struct error *err)
{
    static const char *const words[][2] = {
        {"", ""}, {"off", ""}, {"default", ""}, {"recordings", "recordings"}, {"live", "live"}};
    (void)node;
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcasecmp(value->text, words[i][0]) == 0) {
            (void)snprintf(value->text, sizeof(value->text), "%s", words[i][1]);
            return 0;
        }
    }
    return error_set(err, WEIR_EINVAL, "expected off, recordings or live");
}

/* A flag that is on stores since when, in ms. */
static int normalise_since(const struct node *node, struct setting_value *value, struct error *err)
{
    (void)err;
    if (value->text[0] != '\0') {
        (void)snprintf(value->text, sizeof(value->text), "%" PRId64, env_wall_ms(node->env));
    }
    return 0;
}

#define OF_TIER API_OWNER, .passes_gate = true, .has_own_form = true, .rules = VIEW_RULES_15

static int normalise_name(const struct node *node, struct setting_value *value, struct error *err)
{
    char name[SHOWN_NAME_BYTES_MAX + 1] = "";
    (void)node;
    int rc = shown_name_parse(value->text, name, err);
    memcpy(value->text, name, sizeof(name));
    return rc;
}

static int check_alert_style(const struct node *node, struct setting_value *value,
                             struct error *err)
{
    json_t *style = NULL;
    (void)node;
    int rc = alert_style_parse(value->text, &style, err);
    json_decref(style);
    return rc;
}

#define ALERT_TEXT_CHECK(kind, placeholders)                                                       \
    static int check_##kind##_text(const struct node *node, struct setting_value *value,           \
                                   struct error *err)                                              \
    {                                                                                              \
        (void)node;                                                                                \
        return alert_text_check(value->text, placeholders, err);                                   \
    }
ALERT_TEXT_CHECK(follow, "{name}")
ALERT_TEXT_CHECK(sub, "{name} {tier} {months}")
ALERT_TEXT_CHECK(gift, "{name} {tier} {count}")
ALERT_TEXT_CHECK(tip, "{name} {amount} {message}")
ALERT_TEXT_CHECK(raid, "{name} {viewers}")

#define OF_ALERT    API_EDITOR, .has_own_form = true, .rules = VIEW_RULES_16
#define ALERT_STYLE SETTING_LINE, ALERT_STYLE_MAX, OF_ALERT, .normalise = check_alert_style
#define ALERT_TEXT  SETTING_LINE, ALERT_TEXT_MAX, OF_ALERT, .passes_gate = true

const struct channel_setting channel_settings[] = {
    {"ladder", SETTING_LINE, 1000, API_OWNER, .normalise = normalise_ladder,
     .own_record = PRIVATE_BODY(LADDER)},
    {"languages", SETTING_LINE, 1000, API_OWNER, .normalise = normalise_languages,
     .own_record = PRIVATE_BODY(LANGUAGES)},
    {"placeholder", SETTING_FLAG, 1, API_OWNER, .own_record = PRIVATE_BODY(PLACEHOLDER)},
    {"encode", SETTING_LINE, 20, API_OWNER, .normalise = normalise_encode, .has_own_form = true,
     .rules = VIEW_RULES_10},
    {"prices", SETTING_LINE, PRICES_TEXT_MAX, API_OWNER, .normalise = policy_normalise_own_prices,
     .has_own_form = true, .rules = VIEW_RULES_10},
    {CHANNEL_NAME_SETTING, SETTING_LINE, SHOWN_NAME_CHARACTERS_MAX, API_EDITOR,
     .normalise = normalise_name, .passes_gate = true, .has_own_form = true,
     .rules = VIEW_RULES_15},
    {"chat_rules", SETTING_TEXT, 1000, API_EDITOR, .is_public = true},
    {"no_recording", SETTING_FLAG, 1, API_OWNER, .normalise = normalise_since,
     .rules = VIEW_RULES_10},
    {EMBED_SITES_SETTING, SETTING_LINE, EMBED_SITES_MAX, API_OWNER,
     .normalise = embed_sites_normalise, .rules = VIEW_RULES_10},
    {PAYWALL_SETTING, SETTING_FLAG, 1, API_OWNER, .has_own_form = true, .rules = VIEW_RULES_15},
    {"alert_follow", ALERT_STYLE},
    {"alert_follow_text", ALERT_TEXT, .normalise = check_follow_text},
    {"alert_sub", ALERT_STYLE},
    {"alert_sub_text", ALERT_TEXT, .normalise = check_sub_text},
    {"alert_gift", ALERT_STYLE},
    {"alert_gift_text", ALERT_TEXT, .normalise = check_gift_text},
    {"alert_tip", ALERT_STYLE},
    {"alert_tip_text", ALERT_TEXT, .normalise = check_tip_text},
    {"alert_raid", ALERT_STYLE},
    {"alert_raid_text", ALERT_TEXT, .normalise = check_raid_text},
    {"tier1_name", SETTING_LINE, TIER_NAME_MAX, OF_TIER, .is_public = true},
    {"tier1_text", SETTING_LINE, TIER_TEXT_MAX, OF_TIER},
    {"tier2_name", SETTING_LINE, TIER_NAME_MAX, OF_TIER, .is_public = true},
    {"tier2_text", SETTING_LINE, TIER_TEXT_MAX, OF_TIER},
    {"tier3_name", SETTING_LINE, TIER_NAME_MAX, OF_TIER, .is_public = true},
    {"tier3_text", SETTING_LINE, TIER_TEXT_MAX, OF_TIER},
    {RECORDED_TRACK_SETTING, SETTING_LINE, 20, API_OWNER, .normalise = normalise_track,
     .has_own_form = true, .rules = VIEW_RULES_16},
    {RESTREAM_TRACK_SETTING, SETTING_LINE, 20, API_OWNER, .normalise = normalise_track,
     .has_own_form = true, .rules = VIEW_RULES_16},
    {"chat_off", SETTING_FLAG, 1, API_OWNER, .is_public = true, .rules = VIEW_RULES_16},
    {AUTO_CAPTIONS_SETTING, SETTING_LINE, 20, API_EDITOR, .normalise = normalise_auto_captions,
     .has_own_form = true, .rules = VIEW_RULES_16},
    {0},
};

const struct channel_setting *channel_setting_find(const char *name)
{
    for (const struct channel_setting *s = channel_settings; s->name != NULL; s++) {
        if (strcmp(s->name, name) == 0) {
            return s;
        }
    }
    return NULL;
}

static uint32_t level_of(const struct channel_setting *s)
{
    uint32_t of_record = s->own_record != 0 ? VIEW_RULES_5 : VIEW_RULES_8;
    return s->rules != 0 ? s->rules : of_record;
}

bool channel_setting_ready(const struct node *node, const struct channel_setting *s)
{
    return private_at_level(node->views, level_of(s));
}

/* --- Values --- */

/* Line ends become \n, and tabs blanks. False: it does not fit. */
static bool copy_trimmed(const char *text, char out[SETTING_BYTES_MAX + 1])
{
    size_t n = 0;
    const char *end = text + strlen(text);
    while (end > text && strchr(BLANKS, end[-1]) != NULL) {
        end--;
    }
    for (text += strspn(text, BLANKS); text < end; text++) {
        if (n == SETTING_BYTES_MAX) {
            return false;
        }
        if (*text == '\t') {
            out[n++] = ' ';
        } else if (*text != '\r') {
            out[n++] = *text;
        } else if (text[1] != '\n') {
            out[n++] = '\n';
        }
    }
    out[n] = '\0';
    return true;
}

static bool is_valid(const struct channel_setting *s, const char *text)
{
    size_t characters = 0;
    for (const char *line = text; *line != '\0'; line += *line == '\n') {
        size_t len = strcspn(line, "\n"), in_line = 0;
        if (!text_valid(line, len, &in_line)) {
            return false;
        }
        line += len;
        characters += in_line + (*line == '\n');
    }
    return characters <= s->characters_max;
}

static int parse_flag(const char *text, struct setting_value *value, struct error *err)
{
    bool on = false;
    if (text[0] != '\0' && !config_flag_parse(text, &on)) {
        return error_set(err, WEIR_EINVAL, "expected on or off");
    }
    (void)snprintf(value->text, sizeof(value->text), "%s", on ? "1" : "");
    return 0;
}

int channel_setting_parse(const struct node *node, const struct channel_setting *s,
                          const char *text, struct setting_value *value, struct error *err)
{
    if (s->type == SETTING_FLAG) {
        int rc = parse_flag(text, value, err);
        return rc == 0 && s->normalise != NULL ? s->normalise(node, value, err) : rc;
    }
    if (strlen(text) > 2 * SETTING_BYTES_MAX || !copy_trimmed(text, value->text) ||
        !is_valid(s, value->text)) {
        return error_set(err, WEIR_EINVAL,
                         "expected up to %u characters, without control characters",
                         s->characters_max);
    }
    if (s->type == SETTING_LINE) {
        for (char *end = value->text; (end = strchr(end, '\n')) != NULL;) {
            *end = ' ';
        }
    }
    return s->normalise != NULL ? s->normalise(node, value, err) : 0;
}

/* --- Records --- */

static Weir__PrivateRecord__BodyCase record_name(const struct channel_setting *s,
                                                 const char *channel,
                                                 char ret_name[PRIVATE_NAME_MAX + 1])
{
    if (s->own_record != 0) {
        (void)snprintf(ret_name, PRIVATE_NAME_MAX + 1, "%s", channel);
        return s->own_record;
    }
    (void)snprintf(ret_name, PRIVATE_NAME_MAX + 1, "%s.%s", channel, s->name);
    return PRIVATE_BODY(SETTING);
}

bool channel_setting_is_caught_up(const struct node *node, const struct channel_setting *s,
                                  const char *channel)
{
    char name[PRIVATE_NAME_MAX + 1], key[PRIVATE_KEY_MAX];
    Weir__PrivateRecord__BodyCase kind = record_name(s, channel, name);
    private_key(kind, name, key);
    if (!views_caught_up(node->views, VIEW_PRIVATE, key) || !private_is_complete(node->views)) {
        return false;
    }
    /* A partition below the setting's level has no value to wait for. */
    return channel_setting_ready(node, s) ||
           !views_support(node->views, VIEW_PRIVATE, key, level_of(s));
}

/* In every record of a setting, field 1 is the value, and field 2, if there is one,
 * `by_operator`. */
static void *field_of(ProtobufCMessage *body, unsigned id)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(body->descriptor, id);
    return field != NULL ? (char *)body + field->offset : NULL;
}

static bool has_flag(const ProtobufCMessage *body)
{
    return body->descriptor->fields[0].type == PROTOBUF_C_TYPE_BOOL;
}

void channel_setting_get(const struct node *node, const struct channel_setting *s,
                         const char *channel, struct setting_value *ret_value)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateRecord__BodyCase kind = record_name(s, channel, name);
    Weir__PrivateRecord *r = NULL;
    ret_value->text[0] = '\0';
    ret_value->by_operator = false;
    if (!channel_setting_ready(node, s) || private_get(node->views, kind, name, &r) != 0) {
        return;
    }
    ProtobufCMessage *body = (void *)r->setting; /* any member of the union */
    const protobuf_c_boolean *by_operator = field_of(body, 2);
    /* A flag that is off is not stored. */
    const char *text = has_flag(body) ? "1" : *(char **)field_of(body, 1);
    (void)snprintf(ret_value->text, sizeof(ret_value->text), "%s", text);
    ret_value->by_operator = by_operator != NULL && *by_operator;
    weir__private_record__free_unpacked(r, NULL);
}

json_t *channel_setting_json(const struct channel_setting *s, const struct setting_value *value)
{
    return s->type == SETTING_FLAG ? json_boolean(value->text[0] != '\0')
                                   : json_string(value->text);
}

json_t *channel_settings_json(const struct node *node, const char *channel, bool only_public)
{
    json_t *all = json_object();
    struct setting_value value;
    for (const struct channel_setting *s = channel_settings; s->name != NULL; s++) {
        if (s->is_public || !only_public) {
            channel_setting_get(node, s, channel, &value);
            all = json_with_field(all, s->name, channel_setting_json(s, &value));
        }
    }
    return all;
}

void channel_setting_record(const struct channel_setting *s, const char *channel,
                            const struct setting_value *value, struct setting_record *ret_record)
{
    Weir__PrivateRecord__BodyCase kind = record_name(s, channel, ret_record->name);
    ProtobufCMessage *body = record_body_init(&ret_record->body, VIEW_PRIVATE, kind);
    protobuf_c_boolean *by_operator = field_of(body, 2);
    if (has_flag(body)) {
        *(protobuf_c_boolean *)field_of(body, 1) = value->text[0] != '\0';
    } else {
        *(char **)field_of(body, 1) = message_text(value->text);
    }
    if (by_operator != NULL) {
        *by_operator = value->by_operator;
    }
}

void channel_setting_store(const struct node *node, const struct channel_setting *s,
                           const char *channel, const struct setting_value *value)
{
    struct setting_record record;
    if (!channel_setting_ready(node, s)) {
        return;
    }
    channel_setting_record(s, channel, value, &record);
    node_submit_detached(node, VIEW_PRIVATE, record.name, &record.body.base);
}
