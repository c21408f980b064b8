/* Feeds the records of the stage of the channel "mara". Each function returns the verdict. */
#ifndef TESTS_UNIT_VIEWS_STAGE_RECORDS_H
#define TESTS_UNIT_VIEWS_STAGE_RECORDS_H

#include "../feed.h"
#include "proto/messages.h"
#include "views/stage/links.h"

#define CHANNEL "mara"
#define DAY_MS  INT64_C(86400000)

extern struct feed feed;

/* For cmocka. The stage is then open, and has the link 1. */
int stage_set_up(void **state);
int stage_tear_down(void **state);

enum verdict put_in(enum view_topic topic, const char *name, const ProtobufCMessage *body);
enum verdict put(const ProtobufCMessage *body);
enum verdict open_stage(void);
/* It is valid for a day. */
enum verdict create_link(uint64_t link, const char *user);
enum verdict try_join(uint64_t link, const char *user);
/* It must succeed. Returns the id. */
uint32_t join(uint64_t link, const char *user);
enum verdict set_state(uint32_t id, enum speaker_state state);
enum verdict allow_broadcast(uint32_t id, bool is_allowed);
enum verdict broadcast(uint32_t id, const char *user, const char *channel);
enum verdict remove_speaker(uint32_t id);

/* The result is valid until the next call. */
const struct stage *stage_now(void);

#endif
