#include "nodes/api/accounts/link.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/site.h"

#define SIGNED_SIZE (NAME_LEN_MAX + 512)

static const char *signed_text(const char *name, const char *state, long long expires_s,
                               char text[SIGNED_SIZE])
{
    (void)snprintf(text, SIGNED_SIZE, "%s|%lld|%s", name, expires_s, state);
    return text;
}

void link_make_at(struct api *api, const char *folder, const char *purpose, const char *name,
                  const char *state, uint32_t minutes, char ret_url[LINK_URL_MAX])
{
    char site[CONFIG_URL_MAX], code[SEAL_CODE_SIZE], text[SIGNED_SIZE];
    long long expires_s = env_wall_ms(api->node->env) / 1000 + 60ll * minutes;
    site_url(api->node, site);
    seal_sign(&api->seal, purpose, signed_text(name, state, expires_s, text), code);
    (void)snprintf(ret_url, LINK_URL_MAX, "%s/%s/%s?code=%s.%lld.%s", site, folder, purpose, name,
                   expires_s, code);
}

void link_make(struct api *api, const char *purpose, const char *name, const char *state,
               uint32_t minutes, char ret_url[LINK_URL_MAX])
{
    link_make_at(api, "-", purpose, name, state, minutes, ret_url);
}

bool link_name(const char *code, char ret_name[NAME_LEN_MAX + 1])
{
    size_t n = strcspn(code, ".");
    if (n > NAME_LEN_MAX || code[n] != '.') {
        return false;
    }
    memcpy(ret_name, code, n);
    ret_name[n] = '\0';
    return name_valid(ret_name);
}

bool link_good(struct api *api, const char *purpose, const char *state, const char *code)
{
    char name[NAME_LEN_MAX + 1], text[SIGNED_SIZE];
    char *end = NULL;
    if (!link_name(code, name)) {
        return false;
    }
    long long expires_s = strtoll(code + strlen(name) + 1, &end, 10);
    return *end == '.' &&
           seal_is_signed(&api->seal, purpose, signed_text(name, state, expires_s, text),
                          end + 1) &&
           expires_s > env_wall_ms(api->node->env) / 1000;
}
