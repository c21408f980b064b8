/* How the site presents itself: its name, its logo, and its pages in Markdown. Loop thread. */
#ifndef NODES_SITE_BRANDING_H
#define NODES_SITE_BRANDING_H

#include "nodes/site/site_settings.h"
#include "views/accounts/private.h"

#define SITE_DEFAULT_NAME   "Weir"
#define SITE_NAME_SIZE      (4 * SITE_NAME_CHARACTERS + 1)
#define SITE_LOGO_RECORD    "site"
#define SITE_LOGO_PATH_SIZE 40
#define SITE_PAGES          4
#define SITE_PAGE_BYTES_MAX 48000

/* False: the operator has set none, and it is SITE_DEFAULT_NAME. */
bool site_name(const struct node *node, char ret_name[SITE_NAME_SIZE]);
/* The path changes with the picture. False: there is none. */
bool site_logo_path(const struct node *node, char ret_path[SITE_LOGO_PATH_SIZE]);

/* The name of a page's record. False: no page can have this name. */
bool site_page_record(const char *page, char ret_name[PRIVATE_NAME_MAX + 1]);
/* The names of the pages that exist, in the order of their links. Returns their count. */
size_t site_pages_present(const struct node *node, const char *ret_names[SITE_PAGES]);
/* Its text, for free(). WEIR_ENOTFOUND: the site has no such page. */
int site_page_get(const struct node *node, const char *page, char **ret_text);

/* What anybody may know: the public settings, `logo`, `pages` and `home_channel`. Each member is
 * present only if it is set. */
json_t *site_public_json(const struct node *node);

#endif
