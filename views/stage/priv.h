/* Internals of the stage's part of the view.
 *
 * A fold reads the stored stage, changes a copy, and stores the difference. So a rejected record
 * writes nothing, and appearances follow from the states before and after a record. */
#ifndef VIEWS_STAGE_PRIV_H
#define VIEWS_STAGE_PRIV_H

#include "views/schema/entry.h"
#include "views/stage/links.h"

extern const struct view_table stage_states, stage_speakers, stage_link_states, stage_appearances;

/* --- stage.c --- */
int stage_read_begin(struct views *views, const char *channel, struct fold_txn **ret_txn);
/* As it is stored, with what has expired since. */
int stage_load(struct fold_txn *txn, const char *channel, struct stage *ret_stage);
/* These three change only the memory. */
void stage_expire(struct stage *stage, int64_t now_ms);
void stage_close(struct stage *stage);
void stage_drop(struct stage *stage, uint32_t id);
/* `before` is the result of stage_load. */
int stage_store(struct fold_txn *txn, const struct stage *before, const struct stage *after,
                int64_t now_ms);
/* Takes the id for a new speaker. */
int stage_next_id(struct fold_txn *txn, const char *channel, uint32_t *ret_id);

/* --- appearances.c --- */
int appearances_store(struct fold_txn *txn, const struct stage *before, const struct stage *after,
                      int64_t now_ms);

/* --- links.c --- */
/* WEIR_ENOTFOUND. It also finds one that has expired. */
int stage_link_load(struct fold_txn *txn, const char *channel, uint64_t id,
                    struct stage_link *ret_link);
int stage_link_count_join(struct fold_txn *txn, const char *channel, struct stage_link *link,
                          int64_t now_ms);

/* --- The folds: a verdict, or an error --- */
struct lifecycle_fold;
int stage_fold_link_create(struct lifecycle_fold *f, const Weir__StageLinkCreate *m);
int stage_fold_link_revoke(struct lifecycle_fold *f, const Weir__StageLinkRevoke *m);
int stage_fold_set(struct lifecycle_fold *f, const Weir__StageSet *m);
int stage_fold_close(struct lifecycle_fold *f, const Weir__StageClose *m);
int stage_fold_sources_reset(struct lifecycle_fold *f, const Weir__StageSourcesReset *m);
/* A repeated record is VERDICT_DUPLICATE, with the same detail. */
int stage_fold_join(struct lifecycle_fold *f, const Weir__StageJoin *m);
int stage_fold_speaker_set(struct lifecycle_fold *f, const Weir__SpeakerSet *m);
int stage_fold_broadcast(struct lifecycle_fold *f, const Weir__SpeakerBroadcast *m);
int stage_fold_speaker_remove(struct lifecycle_fold *f, const Weir__SpeakerRemove *m);

#endif
