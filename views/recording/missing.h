/* The stretches of a recording that are cut or were not recorded. Loop thread of the views. */
#ifndef VIEWS_RECORDING_MISSING_H
#define VIEWS_RECORDING_MISSING_H

#include "views/recording/recording.h"

/* The first one in `*rest`, with its neighbours joined; advances `*rest`. False: none is left. */
static inline bool recording_next_missing(const struct recording *r, struct recording_span *rest,
                                          struct recording_span *ret_missing)
{
    while (rest->from.msn < rest->to.msn) {
        struct recording_span kept;
        ret_missing->from = rest->from;
        if (!recording_next_kept(r, rest, &kept)) {
            kept.from = rest->from = rest->to;
        }
        ret_missing->to = kept.from;
        if (ret_missing->from.msn < ret_missing->to.msn) {
            return true;
        }
    }
    return false;
}

#endif
