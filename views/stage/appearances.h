/* Who was on air on a stage (stage.h), and when. The times are the log's, so one appearance can
 * span several broadcasts, or none. Errors are as for stage_read. Loop thread. */
#ifndef VIEWS_STAGE_APPEARANCES_H
#define VIEWS_STAGE_APPEARANCES_H

#include "views/stage/stage.h"

#define APPEARANCE_AGE_MS           (365 * 86400000LL)
#define APPEARANCE_ANONYMOUS_AGE_MS (90 * 86400000LL) /* such a speaker can't delete an account */
#define APPEARANCES_MAX             1000 /* of a channel; older ones stay only while they last */
#define APPEARANCE_CHANNELS_MAX     12

struct appearance_key {
    int64_t start_ms;
    uint32_t speaker;
};

struct appearance {
    struct appearance_key key;
    int64_t end_ms; /* 0: the speaker is still on air */
    char name[SPEAKER_NAME_MAX + 1];
    char user[NAME_LEN_MAX + 1]; /* "": not logged in */
    unsigned n_channels;         /* of the speakers who broadcast the stage meanwhile */
    char channels[APPEARANCE_CHANNELS_MAX][NAME_LEN_MAX + 1];
};

/* Those before this key, newest first. A non-zero result of cb ends the walk and is returned. */
typedef int (*appearance_cb)(void *data, const struct appearance *appearance);
int appearances_before(struct views *views, const char *channel, struct appearance_key key,
                       int64_t now_ms, appearance_cb cb, void *data);
/* The first one of such a walk. WEIR_ENOTFOUND: there is none. */
int appearance_before(struct views *views, const char *channel, struct appearance_key key,
                      int64_t now_ms, struct appearance *ret_appearance);
/* The speaker's first one, in a walk from the newest. WEIR_ENOTFOUND. */
int appearance_of_speaker(struct views *views, const char *channel, uint32_t speaker,
                          int64_t now_ms, struct appearance *ret_appearance);

#endif
