/* The links to a stage (stage.h). A link's limits are its own, so one that has leaked neither fills
 * the log nor keeps the holders of other links out. Errors are as for stage_read. A non-zero result
 * of a callback ends its walk and is returned. Loop thread. */
#ifndef VIEWS_STAGE_LINKS_H
#define VIEWS_STAGE_LINKS_H

#include "proto/stage.pb-c.h"
#include "views/stage/stage.h"

#define STAGE_LINKS_MAX         20 /* valid ones of a channel */
#define STAGE_LINK_VALID_S_MAX  (30 * 86400)
#define STAGE_LINK_WAITING_MAX  8
#define STAGE_PERSONAL_PLACES   4   /* of STAGE_WAITING_MAX, only for links with a user */
#define STAGE_LINK_JOINS_MAX    500 /* in its life */
#define STAGE_LINK_PERIOD_MS    600000
#define STAGE_LINK_PERIOD_JOINS 20

struct stage_link {
    uint64_t id;
    char user[NAME_LEN_MAX + 1]; /* only this account can use it; "": anyone */
    int64_t created_ms, expires_ms;
    uint32_t joins;
    int64_t period_ms; /* when the present period of its rate began */
    uint32_t period_joins;
};

/* Those that are valid at this time, by id. */
typedef int (*stage_link_cb)(void *data, const struct stage_link *link);
int stage_links(struct views *views, const char *channel, int64_t now_ms, stage_link_cb cb,
                void *data);
/* WEIR_ENOTFOUND: it is revoked, or has expired. */
int stage_link_find(struct views *views, const char *channel, uint64_t id, int64_t now_ms,
                    struct stage_link *ret_link);

/* What the fold says to a person with a valid link:
 *
 *   VERDICT_FENCED  the link is for another account
 *   VERDICT_CLOSED  the stage is closed
 *   VERDICT_LIMIT   too many people wait, or the link is used up
 *   VERDICT_RATE    until the link's period ends
 *
 * Pure. */
enum verdict stage_judge_join(const struct stage *stage, const struct stage_link *link,
                              const char *user, int64_t now_ms);

#endif
