/* For tests of the lifecycle view and its users: a store in a new folder, and records fed to it in
 * the log's order. */
#ifndef TESTS_UNIT_VIEWS_LIFECYCLE_LIFECYCLE_FEED_H
#define TESTS_UNIT_VIEWS_LIFECYCLE_LIFECYCLE_FEED_H

#include "proto/lifecycle.pb-c.h"
#include "views/recording/recording.h"

#define FEED_CHANNEL   "demo"
#define FEED_BROADCAST 0xabcull
#define FEED_START_MS  1767323045678 /* 2026-01-02T03:04:05.678Z */
#define FEED_PART_US   500000

struct lifecycle_feed {
    char dir[64];
    struct views *views;
    struct view_listener listener;
    enum verdict verdict;
    struct lifecycle_outcome outcome; /* of the last accepted record; channel is not kept */
    unsigned n_events;
    int64_t next;   /* offset of the next record */
    int64_t now_ms; /* append time of the next record */
    const char *channel;
    int64_t session, worker; /* epochs of the last accepted claim and assignment */
};

/* One partition. */
void feed_open(struct lifecycle_feed *f);
void feed_close(struct lifecycle_feed *f);
void feed_reopen(struct lifecycle_feed *f);

enum verdict feed_raw(struct lifecycle_feed *f, const void *value, size_t len);
enum verdict feed_record(struct lifecycle_feed *f, const Weir__LifecycleRecord *m);
enum verdict feed_claim(struct lifecycle_feed *f, const char *node, uint64_t broadcast);
enum verdict feed_claim_behind(struct lifecycle_feed *f, const char *node, uint64_t broadcast,
                               uint64_t follows);
enum verdict feed_assign(struct lifecycle_feed *f, int64_t session, const char *node);
/* A start with valid values; change them before feeding it. */
Weir__RenditionStart feed_start_of(struct lifecycle_feed *f, uint32_t rendition, uint64_t msn);
enum verdict feed_start_record(struct lifecycle_feed *f, Weir__RenditionStart *m);
enum verdict feed_start(struct lifecycle_feed *f, uint32_t rendition, uint64_t msn, bool disc);
enum verdict feed_pause(struct lifecycle_feed *f, uint32_t rendition);
/* A part with valid values: 0.5 s on the timeline at (msn * 4 + part) * 0.5 s, bytes of the object
 * "<broadcast>/<rendition>-<msn>-<worker epoch>.m4s". */
Weir__PartCommitted feed_part_of(struct lifecycle_feed *f, uint32_t rendition, uint64_t msn,
                                 uint32_t part);
enum verdict feed_part_record(struct lifecycle_feed *f, Weir__PartCommitted *m);
enum verdict feed_part(struct lifecycle_feed *f, uint32_t rendition, uint64_t msn, uint32_t part,
                       bool last);
/* n whole segments of four parts, from msn on. */
void feed_segments(struct lifecycle_feed *f, uint32_t rendition, uint64_t msn, unsigned n);
/* idle_since_ms: 0, or the last activity that the sender saw. */
enum verdict feed_end_idle(struct lifecycle_feed *f, int64_t session, int64_t idle_since_ms);
enum verdict feed_end(struct lifecycle_feed *f, int64_t session);
/* The record that raises the level of fold rules. */
void feed_rules(struct lifecycle_feed *f, uint32_t level);
enum verdict feed_delete(struct lifecycle_feed *f, uint64_t broadcast, int64_t min_age_ms);
enum verdict feed_thumbnail(struct lifecycle_feed *f, const char *object);
enum verdict feed_cut(struct lifecycle_feed *f, int64_t from_ms, int64_t to_ms);
enum verdict feed_clip(struct lifecycle_feed *f, uint64_t id, int64_t from_ms, int64_t to_ms);
enum verdict feed_clip_delete(struct lifecycle_feed *f, uint64_t id);
enum verdict feed_task(struct lifecycle_feed *f, enum task_kind kind, enum task_step step,
                       int64_t epoch);
enum verdict feed_limits(struct lifecycle_feed *f, uint32_t retain_days);
/* Claim, assignment and start of rendition 0 at msn 0. */
void feed_live(struct lifecycle_feed *f);
void feed_hash(struct lifecycle_feed *f, uint8_t ret_hash[32]);

#define FEED_UPLOAD_KEEP_MS 60000
#define FEED_UPLOAD_ROOM    100
enum verdict feed_message(struct lifecycle_feed *f, const ProtobufCMessage *body);
enum verdict feed_upload(struct lifecycle_feed *f, uint64_t id, uint64_t length);
/* For the upload FEED_BROADCAST. The epoch of its task is f->worker. */
enum verdict feed_upload_piece(struct lifecycle_feed *f, uint64_t offset, uint32_t size);
enum verdict feed_upload_segment(struct lifecycle_feed *f, uint64_t msn);
enum verdict feed_upload_end(struct lifecycle_feed *f, uint32_t how);

#endif
