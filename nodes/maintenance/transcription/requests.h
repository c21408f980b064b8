/* Asks for the captions of new recordings, in channels with that setting. A fold can't, because it
 * knows no settings. Each home asks, and the first request counts. Loop thread. */
#ifndef NODES_MAINTENANCE_TRANSCRIPTION_REQUESTS_H
#define NODES_MAINTENANCE_TRANSCRIPTION_REQUESTS_H

#include "base/fiber/routine.h"
#include "nodes/runtime/role.h"
#include "views/views.h"

#define CAPTION_CANDIDATES_MAX 1024

struct caption_requests {
    const struct node *node;
    struct routine routine;
    struct view_listener on_lifecycle, on_accounts;
    bool needs_scan; /* events were missed */
    unsigned n_candidates;
    struct caption_candidate {
        char channel[NAME_LEN_MAX + 1];
        uint64_t broadcast;
    } candidates[CAPTION_CANDIDATES_MAX];
};

/* WEIR_ENOMEM. */
int caption_requests_init(struct caption_requests *r, const struct node *node);
/* As routine_close. */
void caption_requests_close(struct caption_requests *r, void (*cb)(void *data), void *data);

#endif
