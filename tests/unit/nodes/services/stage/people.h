/* A roster with a stage and pages, for the tests of this folder. */
#ifndef TESTS_UNIT_NODES_SERVICES_STAGE_PEOPLE_H
#define TESTS_UNIT_NODES_SERVICES_STAGE_PEOPLE_H

#include <stdio.h>
#include <string.h>

#include "nodes/services/stage/roster.h"

/* Each speaker's id is also the seat. */
enum { ADA = 1, BO, CY, WAITING, PAGES_MAX = 32 };

static struct roster roster;
static struct stage stage;
static struct roster_member members[PAGES_MAX];
static unsigned n_members;

static inline void count_up(void *data, void *ret_bytes, size_t n)
{
    static uint64_t count;
    (void)data;
    count++;
    memset(ret_bytes, 0, n);
    memcpy(ret_bytes, &count, sizeof(count));
}

static inline void set_state(uint32_t id, enum speaker_state state)
{
    struct speaker *speaker = &stage.speakers[id - 1];
    speaker->state = state;
    speaker->seat = state == SPEAKER_WAITING ? 0 : id;
    roster_set_stage(&roster, &stage);
}

/* An open stage at which all four wait, and nobody is connected. */
static inline void people_init(void)
{
    n_members = 0;
    stage = (struct stage){.channel = "mara", .is_open = true, .n_speakers = WAITING};
    for (uint32_t id = ADA; id <= WAITING; id++) {
        stage.speakers[id - 1].id = id;
        (void)snprintf(stage.speakers[id - 1].name, sizeof(stage.speakers[0].name), "p%u", id);
    }
    roster_init(&roster, count_up, NULL);
    roster_set_stage(&roster, &stage);
}

static inline struct roster_member *new_person(uint32_t id)
{
    members[n_members] = (struct roster_member){
        .role = id == STAGE_HOST ? STAGE_AS_HOST : STAGE_AS_SPEAKER, .id = id};
    return &members[n_members++];
}

static inline struct roster_member *new_source(uint32_t seat)
{
    members[n_members] = (struct roster_member){.role = STAGE_AS_SOURCE, .seat = seat};
    return &members[n_members++];
}

#endif
