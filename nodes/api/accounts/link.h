/* Codes of the links in mails: "name.expires.code", for a purpose and the present state of the
 * account, such as its address. */
#ifndef NODES_API_ACCOUNTS_LINK_H
#define NODES_API_ACCOUNTS_LINK_H

#include "nodes/api/api.h"

#define LINK_STATE_MAX 400
#define LINK_URL_MAX   (CONFIG_URL_MAX + 128)

/* The address of the page /-/PURPOSE with a code. */
void link_make(struct api *api, const char *purpose, const char *name, const char *state,
               uint32_t minutes, char ret_url[LINK_URL_MAX]);
/* The same for /FOLDER/PURPOSE. */
void link_make_at(struct api *api, const char *folder, const char *purpose, const char *name,
                  const char *state, uint32_t minutes, char ret_url[LINK_URL_MAX]);
/* The name in a code; false: it is malformed. */
bool link_name(const char *code, char ret_name[NAME_LEN_MAX + 1]);
/* False: expired, made for another purpose or state, or forged. */
bool link_good(struct api *api, const char *purpose, const char *state, const char *code);

#endif
