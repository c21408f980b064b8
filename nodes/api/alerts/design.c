#include "nodes/api/alerts/design.h"

#include <stdio.h>

#include "nodes/api/alerts/files.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/alerts/keys.h"
#include "nodes/site/alerts/style.h"
#include "nodes/site/channel_settings.h"

#define SETTING_NAME_SIZE 24

static void read_setting(struct api_request *req, const char *name, struct setting_value *ret_value)
{
    channel_setting_get(req->node, channel_setting_find(name), req->name, ret_value);
}

static json_t *kind_json(struct api_request *req, const char *kind)
{
    char name[SETTING_NAME_SIZE];
    struct setting_value value;
    struct error err = {0};
    json_t *design = NULL;
    (void)snprintf(name, sizeof(name), "alert_%s", kind);
    read_setting(req, name, &value);
    if (alert_style_parse(value.text, &design, &err) != 0) {
        design = json_object(); /* a later version may know more words */
    }
    (void)snprintf(name, sizeof(name), "alert_%s_text", kind);
    read_setting(req, name, &value);
    if (value.text[0] != '\0') {
        design = json_with_field(design, "text", json_string(value.text));
    }
    return alert_files_add(req, kind, design);
}

json_t *alert_design_json(struct api_request *req)
{
    json_t *kinds = json_object();
    for (size_t i = 0; i < ALERT_KINDS; i++) {
        kinds = json_with_field(kinds, alert_kinds[i], kind_json(req, alert_kinds[i]));
    }
    return kinds;
}

/* An overlay of a protected channel can't read them elsewhere. */
static json_t *tier_names_json(struct api_request *req)
{
    static const char *const settings[] = {"tier1_name", "tier2_name", "tier3_name"};
    struct setting_value value;
    json_t *names = json_array();
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        read_setting(req, settings[i], &value);
        names = json_with_element(names, json_string(value.text));
    }
    return names;
}

static void get_design(struct api_request *req)
{
    if (api_find_channel(req, NULL)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TAKE("kinds", alert_design_json(req)),
                              JSON_TAKE("tier_names", tier_names_json(req))));
    }
}

const struct endpoint api_alert_design[] = {
    API_ROW("GET", "/api/channels/NAME/alerts/design", API_ANYONE, AT_HOME, UNCACHED, get_design,
            TAKES(OVERLAY_KEY_FIELD), "AlertDesigns",
            "the text, colors, image and sound of each kind of alert"),
    {0},
};
