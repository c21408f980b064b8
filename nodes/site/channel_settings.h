/* Settings of a channel, as rows of one table (channel_settings.c). A row gets its storage, its
 * members in the API, its field on the page, its command, and its place in the export and the
 * deletion of an account. Each value is a record of its own in the topic `private`, so changes on
 * different nodes don't overwrite each other. Loop thread. */
#ifndef NODES_SITE_CHANNEL_SETTINGS_H
#define NODES_SITE_CHANNEL_SETTINGS_H

#include <jansson.h>

#include "nodes/runtime/endpoint.h"
#include "views/accounts/private.h"
#include "views/record.h"

#define SETTING_BYTES_MAX      8000
#define AUTO_CAPTIONS_SETTING  "auto_captions"
#define RECORDED_TRACK_SETTING "recorded_track"
#define RESTREAM_TRACK_SETTING "restream_track"

enum setting_type {
    SETTING_FLAG,
    SETTING_LINE,
    SETTING_TEXT, /* of several lines */
};

struct setting_value {
    char text[SETTING_BYTES_MAX + 1]; /* "": the default; a flag is on with any other text */
    bool by_operator;
};

struct channel_setting {
    const char *name; /* [a-z0-9_]{1,22}; permanent */
    enum setting_type type;
    uint32_t characters_max;
    enum api_right right; /* to change it */
    bool is_public;
    bool passes_gate;  /* as a title does */
    bool has_own_form; /* the generic form leaves it out */
    uint32_t rules;    /* the level of the first version that obeys it; 0: that of its record */
    /* Checks the value and gives it its stored form; may be NULL. WEIR_EINVAL, WEIR_EAUTH. */
    int (*normalise)(const struct node *node, struct setting_value *value, struct error *err);
    /* A record type of its own, from data format 2; such a setting also has a form of its own. Else
     * 0. */
    Weir__PrivateRecord__BodyCase own_record;
};
/* Ends with an empty row. */
extern const struct channel_setting channel_settings[];

/* NULL: there is none of this name. */
const struct channel_setting *channel_setting_find(const char *name);
/* False until all nodes know it: none may be written, and none counts. */
bool channel_setting_ready(const struct node *node, const struct channel_setting *setting);
/* The value, or its absence, is not older than this node's start. */
bool channel_setting_is_caught_up(const struct node *node, const struct channel_setting *setting,
                                  const char *channel);
/* The default where nothing is stored or readable. */
void channel_setting_get(const struct node *node, const struct channel_setting *setting,
                         const char *channel, struct setting_value *ret_value);
/* A boolean or a string. */
json_t *channel_setting_json(const struct channel_setting *setting,
                             const struct setting_value *value);
/* An object with the channel's values by name. */
json_t *channel_settings_json(const struct node *node, const char *channel, bool only_public);
/* Takes a text as people type it: without blanks around it, and with any line ends. WEIR_EINVAL or
 * WEIR_EAUTH, with the reason. */
int channel_setting_parse(const struct node *node, const struct channel_setting *setting,
                          const char *text, struct setting_value *value, struct error *err);

struct setting_record {
    char name[PRIVATE_NAME_MAX + 1];
    union record_body body; /* borrows the value */
};
void channel_setting_record(const struct channel_setting *setting, const char *channel,
                            const struct setting_value *value, struct setting_record *ret_record);
/* For values that a node writes by itself. It does not wait, and reports no failure. */
void channel_setting_store(const struct node *node, const struct channel_setting *setting,
                           const char *channel, const struct setting_value *value);

#endif
