/* The stage of a channel: its links, and the people who wait or speak (proto/stage.proto). It is in
 * `lifecycle`, so only the channel's homes can read it. Loop thread.
 *
 *   link -> waiting -> backstage <-> on air
 *
 * The fold decides in log order, so its limits hold for parallel requests on all nodes. A stage, a
 * link and a wait each end at a stored time. Queries apply that time at once, and the fold applies
 * it before the stage's next record. */
#ifndef VIEWS_STAGE_STAGE_H
#define VIEWS_STAGE_STAGE_H

#include "views/views.h"

#define STAGE_RULES VIEW_RULES_16

#define STAGE_HOST         0 /* in place of a speaker's id */
#define STAGE_SEATS        3
#define STAGE_WAITING_MAX  24
#define STAGE_SPEAKERS_MAX (STAGE_SEATS + STAGE_WAITING_MAX)
#define STAGE_CHANNELS_MAX (1 + STAGE_SEATS)
#define STAGE_IDLE_MS      3600000 /* after the last StageSet, the stage closes */
#define STAGE_WAIT_MS      3600000 /* the longest wait for admission */

#define SPEAKER_NAME_CODEPOINTS_MAX 40
#define SPEAKER_NAME_MAX            (4 * SPEAKER_NAME_CODEPOINTS_MAX)

/* Both are stored. */
enum stage_layout { STAGE_GRID, STAGE_FOCUS, STAGE_LAYOUTS };
enum speaker_state { SPEAKER_WAITING, SPEAKER_BACKSTAGE, SPEAKER_ON_AIR, SPEAKER_STATES };

/* As clients see them. Both end with NULL. */
extern const char *const stage_layout_names[STAGE_LAYOUTS + 1];
extern const char *const speaker_state_names[SPEAKER_STATES + 1];

struct speaker {
    uint32_t id;    /* from 1 */
    uint64_t nonce; /* in the speaker's key; never show it */
    uint64_t link;  /* with which the speaker came */
    char name[SPEAKER_NAME_MAX + 1];
    char user[NAME_LEN_MAX + 1]; /* "": not logged in */
    enum speaker_state state;
    uint32_t seat; /* from 1 to STAGE_SEATS; 0 while waiting */
    bool is_muted;
    bool may_broadcast;
    char broadcasts_to[NAME_LEN_MAX + 1]; /* "": no channel */
    int64_t joined_ms;
    int64_t on_air_ms; /* since when; 0: not on air */
};

/* It has no pointers, and its unused bytes are zero. So memcmp tells whether it has changed. */
struct stage {
    char channel[NAME_LEN_MAX + 1];
    bool is_open;
    int64_t closes_ms; /* unless it is renewed; 0: it is closed */
    enum stage_layout layout;
    uint32_t featured;      /* an admitted speaker, or STAGE_HOST */
    uint64_t sources_nonce; /* in the keys of the sources; never show it */
    unsigned n_speakers;
    struct speaker speakers[STAGE_SPEAKERS_MAX]; /* by id; a closed stage has none */
};

/* A channel that never had a stage has a closed one. WEIR_EUNAVAILABLE: this node is no home, or
 * the view has stopped. */
int stage_read(struct views *views, const char *channel, int64_t now_ms, struct stage *ret_stage);

/* NULL: there is none. */
const struct speaker *stage_speaker(const struct stage *stage, uint32_t id);
const struct speaker *stage_speaker_in_seat(const struct stage *stage, uint32_t seat);

/* The channels that broadcast the stage, each once and its own first. Returns their number. The
 * names belong to the stage. */
unsigned stage_channels(const struct stage *stage, const char *ret_names[STAGE_CHANNELS_MAX]);

#endif
