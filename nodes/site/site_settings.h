/* Settings of the whole site, as rows of one table (site_settings.c). A row gets its storage, its
 * member in /api/admin/site/settings, and its field in the operator's form. Each value is a record
 * of its own in the topic `private`, which every node folds. All values are texts, and "" is the
 * default. Loop thread. */
#ifndef NODES_SITE_SITE_SETTINGS_H
#define NODES_SITE_SITE_SETTINGS_H

#include <jansson.h>

#include "nodes/runtime/role.h"

#define SITE_VALUE_BYTES_MAX 8000
#define SITE_NAME_CHARACTERS 40

enum site_setting_type {
    SITE_LINE,
    SITE_TEXT,   /* of several lines */
    SITE_NUMBER, /* a whole one, stored in decimal */
    SITE_CHOICE,
    SITE_COLOR, /* "#rrggbb" */
};

struct site_value {
    char text[SITE_VALUE_BYTES_MAX + 1];
};

struct site_setting {
    const char *name;  /* [a-z_]{1,48}; permanent */
    const char *group; /* the form that shows it */
    enum site_setting_type type;
    uint32_t max;               /* characters of a line or a text; the highest number */
    uint32_t min;               /* the lowest number */
    const char *const *choices; /* of SITE_CHOICE; they end with NULL */
    bool is_public;             /* a stored value is in `settings` of GET /api/site */
    /* Checks a value other than "", and gives it its stored form; may be NULL. WEIR_EINVAL. */
    int (*normalise)(const struct node *node, struct site_value *value, struct error *err);
    /* Writes what applies while nothing is stored, such as an option; may be NULL. */
    void (*get_default)(const struct node *node, struct site_value *ret_value);
};
/* Ends with an empty row. */
extern const struct site_setting site_settings[];

/* NULL: there is none of this name. */
const struct site_setting *site_setting_find(const char *name);
/* False until all nodes know the records of the site: none may be written, and none counts. */
bool site_settings_ready(const struct node *node);
/* The stored value of the row of this name. False, with "": none is stored or readable. */
bool site_setting_get(const struct node *node, const char *name, struct site_value *ret_value);
/* The stored number, else `otherwise`. */
uint32_t site_setting_number(const struct node *node, const char *name, uint32_t otherwise);
/* The index of the stored choice, else `otherwise`. */
uint32_t site_setting_choice(const struct node *node, const char *name, uint32_t otherwise);
/* An object of values by name: all of them, or the public ones that are stored. */
json_t *site_settings_json(const struct node *node, bool only_public);
/* Takes a text as people type it: without blanks around it, and with any line ends. WEIR_EINVAL,
 * with the reason. */
int site_setting_parse(const struct node *node, const struct site_setting *setting,
                       const char *text, struct site_value *ret_value, struct error *err);

#endif
