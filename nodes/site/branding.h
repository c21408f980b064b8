/* How the site presents itself: its name, its images, and its pages in Markdown. Loop thread. */
#ifndef NODES_SITE_BRANDING_H
#define NODES_SITE_BRANDING_H

#include "nodes/site/site_settings.h"
#include "views/accounts/private.h"

#define SITE_DEFAULT_NAME    "Weir"
#define SITE_NAME_SIZE       (4 * SITE_NAME_CHARACTERS + 1)
#define SITE_IMAGE_PATH_SIZE 40
#define SITE_PAGES           4
#define SITE_PAGE_BYTES_MAX  48000

enum site_image { SITE_LOGO, SITE_WIDE_LOGO, SITE_COVER, SITE_IMAGES };
extern const struct site_image_row {
    const char *record; /* the name of its PrivateSiteLogo */
    const char *field;  /* in site_public_json */
    const char *route;
} site_images[SITE_IMAGES];

/* False: the operator has set none, and it is SITE_DEFAULT_NAME. */
bool site_name(const struct node *node, char ret_name[SITE_NAME_SIZE]);
/* The path changes with the picture. False: there is none. */
bool site_image_path(const struct node *node, enum site_image image,
                     char ret_path[SITE_IMAGE_PATH_SIZE]);

/* The name of a page's record. False: no page can have this name. */
bool site_page_record(const char *page, char ret_name[PRIVATE_NAME_MAX + 1]);
/* The names of the pages that exist, in the order of their links. Returns their count. */
size_t site_pages_present(const struct node *node, const char *ret_names[SITE_PAGES]);
/* Its text, for free(). WEIR_ENOTFOUND: the site has no such page. */
int site_page_get(const struct node *node, const char *page, char **ret_text);

/* What anybody may know: the public settings, the images, `pages` and `home_channel`. Each field
 * is present only if it is set. */
json_t *site_public_json(const struct node *node);

#endif
