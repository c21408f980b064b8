#include "nodes/site/branding.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/json/grow.h"
#include "nodes/site/audience/right.h"
#include "views/accounts/accounts.h"
#include "views/accounts/standing.h"

#define VERSION_BYTES 8

/* In the order of their links. */
static const char *const pages[SITE_PAGES + 1] = {"rules", "terms", "privacy", "contact", NULL};

bool site_name(const struct node *node, char ret_name[SITE_NAME_SIZE])
{
    struct site_value value;
    bool is_set = site_setting_get(node, "name", &value);
    (void)snprintf(ret_name, SITE_NAME_SIZE, "%.*s", SITE_NAME_SIZE - 1,
                   is_set ? value.text : SITE_DEFAULT_NAME);
    return is_set;
}

const struct site_image_row site_images[SITE_IMAGES] = {
    [SITE_LOGO] = {"site", "logo", "/api/site/logo"},
    [SITE_WIDE_LOGO] = {"site_wide", "wide_logo", "/api/site/logo/wide"},
    [SITE_COVER] = {"site_cover", "cover", "/api/site/cover"},
};

bool site_image_path(const struct node *node, enum site_image image,
                     char ret_path[SITE_IMAGE_PATH_SIZE])
{
    Weir__PrivateRecord *r = NULL;
    uint8_t hash[crypto_generichash_BYTES_MIN];
    char version[2 * VERSION_BYTES + 1];
    if (!site_settings_ready(node) ||
        private_get(node->views, PRIVATE_BODY(SITE_LOGO), site_images[image].record, &r) != 0) {
        return false;
    }
    const ProtobufCBinaryData *webp = &r->site_logo->webp;
    (void)crypto_generichash(hash, sizeof(hash), webp->data, webp->len, NULL, 0);
    weir__private_record__free_unpacked(r, NULL);
    sodium_bin2hex(version, sizeof(version), hash, VERSION_BYTES);
    (void)snprintf(ret_path, SITE_IMAGE_PATH_SIZE, "%s?v=%s", site_images[image].route, version);
    return true;
}

/* --- Pages --- */

bool site_page_record(const char *page, char ret_name[PRIVATE_NAME_MAX + 1])
{
    for (size_t i = 0; pages[i] != NULL; i++) {
        if (strcmp(pages[i], page) == 0) {
            (void)snprintf(ret_name, PRIVATE_NAME_MAX + 1, "page.%s", pages[i]);
            return true;
        }
    }
    return false;
}

int site_page_get(const struct node *node, const char *page, char **ret_text)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateRecord *r = NULL;
    if (!site_settings_ready(node) || !site_page_record(page, name)) {
        return WEIR_ENOTFOUND;
    }
    int rc = private_get(node->views, PRIVATE_BODY(SITE_SETTING), name, &r);
    if (rc != 0) {
        return rc;
    }
    char *text = strdup(r->site_setting->value);
    weir__private_record__free_unpacked(r, NULL);
    if (text == NULL) {
        return WEIR_ENOMEM;
    }
    *ret_text = text;
    return 0;
}

size_t site_pages_present(const struct node *node, const char *ret_names[SITE_PAGES])
{
    size_t n = 0;
    for (size_t i = 0; i < SITE_PAGES; i++) {
        char *text = NULL;
        if (site_page_get(node, pages[i], &text) == 0) {
            ret_names[n++] = pages[i];
        }
        free(text);
    }
    return n;
}

/* --- For the page --- */

static json_t *add_pages(const struct node *node, json_t *site)
{
    json_t *names = json_array();
    const char *present[SITE_PAGES];
    size_t n = site_pages_present(node, present);
    for (size_t i = 0; i < n; i++) {
        names = json_with_element(names, json_string(present[i]));
    }
    if (n > 0) {
        site = json_with_field(site, "pages", json_incref(names));
    }
    json_decref(names);
    return site;
}

/* While that channel is closed, suspended or not listed, the home page lists the live channels. */
static json_t *add_home_channel(const struct node *node, json_t *site)
{
    struct site_value name;
    struct account_channel channel;
    if (site_setting_get(node, "home_channel", &name) &&
        accounts_channel(node->views, name.text, &channel) == 0 &&
        watch_site_lists_channel(node->views, name.text)) {
        site = json_with_field(site, "home_channel", json_string(name.text));
    }
    return site;
}

json_t *site_public_json(const struct node *node)
{
    json_t *site = site_settings_json(node, true);
    for (enum site_image image = SITE_LOGO; image < SITE_IMAGES; image++) {
        char path[SITE_IMAGE_PATH_SIZE];
        if (site_image_path(node, image, path)) {
            site = json_with_field(site, site_images[image].field, json_string(path));
        }
    }
    site = add_pages(node, site);
    site = add_home_channel(node, site);
    return site;
}
