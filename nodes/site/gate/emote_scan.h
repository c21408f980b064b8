/* Finds the places where a text may name an emote: ":name:", or the name as a whole word. Links
 * have none. The web app applies the same rules (clients/web/src/chat/emote_words.ts), and
 * tests/golden/chat/emote_words.txt has examples for both. Texts are valid UTF-8. Pure. */
#ifndef NODES_SITE_GATE_EMOTE_SCAN_H
#define NODES_SITE_GATE_EMOTE_SCAN_H

#include <stdbool.h>
#include <stddef.h>

struct emote_place {
    const char *start, *end; /* with the colons */
    const char *name;
    size_t name_len;
};

/* True when the place has this name, in any case. */
bool emote_place_is(const struct emote_place *place, const char *name);

/* True: it is an emote, and the scan continues after it. */
typedef bool (*emote_place_cb)(void *data, const struct emote_place *place);
/* Calls `cb` for each place, from the start. True when the text has only emotes, emoji and
 * spaces. */
bool emote_scan(const char *text, emote_place_cb cb, void *data);

#endif
