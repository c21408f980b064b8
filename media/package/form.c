#include "media/package/form.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "media/package/path.h"

#define TICKS_MAX (UINT64_C(1) << 48)

static const char *const suffixes[EDGE_FORMS] = {
    [EDGE_FORM_STORED] = "",      [EDGE_FORM_IFRAMES] = ".iframes",
    [EDGE_FORM_TV] = ".tv",       [EDGE_FORM_TV_IFRAMES] = ".tv-iframes",
    [EDGE_FORM_VIDEO] = ".video", [EDGE_FORM_AUDIO] = ".audio",
};

const char *edge_form_suffix(enum edge_form form)
{
    return suffixes[form];
}

bool edge_form_take(char *name, enum edge_form *ret_form)
{
    char *suffix = name + strcspn(name, ".");
    for (unsigned form = 0; form < EDGE_FORMS; form++) {
        if (strcmp(suffix, suffixes[form]) == 0) {
            *suffix = '\0';
            *ret_form = (enum edge_form)form;
            return true;
        }
    }
    return false;
}

bool edge_form_is_for_tv(enum edge_form form)
{
    return form != EDGE_FORM_STORED && form != EDGE_FORM_IFRAMES;
}

enum edge_form edge_form_of_media(enum edge_form playlist)
{
    if (playlist == EDGE_FORM_TV) {
        return EDGE_FORM_STORED;
    }
    return playlist == EDGE_FORM_TV_IFRAMES ? EDGE_FORM_IFRAMES : playlist;
}

void edge_move_folder(const struct edge_move *move, char ret_folder[EDGE_MOVE_FOLDER_SIZE])
{
    ret_folder[0] = '\0';
    if (move->has_previous) {
        (void)snprintf(ret_folder, EDGE_MOVE_FOLDER_SIZE,
                       "back-%" PRIu64 "-after-%" PRIu64 "-%" PRIu64 "/", move->back_ticks,
                       move->previous_msn, move->previous_back_ticks);
    } else if (move->back_ticks != 0) {
        (void)snprintf(ret_folder, EDGE_MOVE_FOLDER_SIZE, "back-%" PRIu64 "/", move->back_ticks);
    }
}

static bool take_word(char **rest, const char *word)
{
    return *rest != NULL && strcmp(strsep(rest, "-"), word) == 0;
}

static bool take_number(char **rest, uint64_t max, uint64_t *ret_number)
{
    return *rest != NULL && edge_number_parse(strsep(rest, "-"), max, ret_number);
}

bool edge_move_parse(char *folder, struct edge_move *ret_move)
{
    struct edge_move *m = ret_move;
    char *rest = folder;
    *m = (struct edge_move){0};
    if (!take_word(&rest, "back") || !take_number(&rest, TICKS_MAX, &m->back_ticks)) {
        return false;
    }
    if (rest == NULL) {
        return m->back_ticks != 0;
    }
    m->has_previous = true;
    return take_word(&rest, "after") && take_number(&rest, EDGE_MSN_MAX, &m->previous_msn) &&
           take_number(&rest, m->back_ticks, &m->previous_back_ticks) && rest == NULL;
}
