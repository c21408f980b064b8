/* The options speech.*, as people type them. Pure; any thread. */
#ifndef CONFIG_SPEECH_H
#define CONFIG_SPEECH_H

#include "config/config.h"

#define SPEECH_PATH       "/v1/audio/transcriptions"
#define SPEECH_FIELDS_MAX 16

struct speech_url {
    char text[CONFIG_URL_MAX + sizeof(SPEECH_PATH)]; /* of the requests */
    char host[CONFIG_URL_MAX];                       /* without its port */
    bool is_loopback;
};
/* Takes the URL of a server, with or without /v1, or the whole URL of its route. WEIR_ECONFIG. */
int speech_url_parse(const char *given, struct speech_url *ret_url, struct error *err);

/* Borrows the text of the option. */
struct speech_fields {
    struct speech_field {
        const char *name, *value;
        int name_len, value_len;
    } at[SPEECH_FIELDS_MAX];
    unsigned n;
};
/* Takes NAME=VALUE words between blanks, commas or ampersands. WEIR_ECONFIG. */
int speech_fields_parse(const char *given, struct speech_fields *ret_fields, struct error *err);

/* speech.key without a "Bearer " that was copied with it. */
const char *config_speech_key(const struct config *config);
/* WEIR_ECONFIG: the text begins with the option's name. */
int config_speech_check(const struct config *config, struct error *err);

#endif
