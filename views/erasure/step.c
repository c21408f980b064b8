#include <assert.h>

#include "proto/chat.pb-c.h"
#include "views/accounts/standing.h"
#include "views/chat/erasure.h"
#include "views/erasure/erasure.h"
#include "views/rules.h"
#include "views/schema/entry.h"
#include "views/schema/tables.h"
#include "views/stop/stop.h"

#define RECORD_SIZE 64

/* --- Finding work --- */

static int stop_at_first(void *data, const struct stored_key *kv)
{
    (void)data;
    (void)kv;
    return 1;
}

/* Messages come first: their erasure indexes their author's member row. */
static int find_in_partition(struct erasure_step *s)
{
    s->room[0] = '\0';
    if (s->topic == VIEW_CHAT && s->with_messages) {
        int rc = chat_room_of_writer_in(s->views, s->partition, s->name, s->room);
        if (rc != WEIR_ENOTFOUND) {
            return rc;
        }
    }
    const struct view_range owned = {.prefix = KEY(engine_erasure_index, s->kind, s->name)};
    int rc = views_scan_range(s->views, s->topic, s->partition, owned, stop_at_first, NULL);
    if (rc < 0) {
        return rc;
    }
    return rc > 0 ? 0 : WEIR_ENOTFOUND;
}

/* A stopped or loading partition must not delay the others, so its error comes last. */
static int find_work(struct erasure_step *s)
{
    int result = WEIR_ENOTFOUND;
    for (s->topic = 0; s->topic < VIEW_TOPICS; s->topic++) {
        if (!erasure_index_grows(s->topic, 0, VIEW_RULES_NEWEST)) {
            continue;
        }
        uint32_t n = views_partitions(s->views, s->topic);
        for (s->partition = 0; s->partition < n; s->partition++) {
            bool is_covered = s->covers(s->data, s->topic, s->partition);
            int rc = is_covered ? find_in_partition(s) : WEIR_ENOTFOUND;
            if (rc == 0 && views_stop_of(s->views, s->topic, s->partition) == NULL) {
                return 0;
            }
            if (rc != WEIR_ENOTFOUND) {
                result = rc < 0 ? rc : WEIR_EUNAVAILABLE;
            }
        }
    }
    return result;
}

/* --- Writing --- */

/* After VERDICT_FENCED, the next step checks the name again. */
static void on_submitted(struct view_submit *submit, int status, enum verdict verdict)
{
    const struct erasure_step *s = submit->data;
    bool is_refused = status == 0 && verdict != VERDICT_OK && verdict != VERDICT_FENCED;
    s->done(s->data, is_refused ? WEIR_EINVAL : status);
}

static int erase_messages(struct erasure_step *s)
{
    Weir__ChatEraseUser m = WEIR__CHAT_ERASE_USER__INIT;
    m.user = s->name;
    m.before = s->before;
    return views_submit_message(s->views, VIEW_CHAT, s->room, &m.base, &s->submit, on_submitted);
}

static int erase_entries(struct erasure_step *s)
{
    Weir__ViewRules record = WEIR__VIEW_RULES__INIT;
    Weir__Erasure m = WEIR__ERASURE__INIT;
    uint8_t value[RECORD_SIZE];
    m.name = s->name;
    m.of_channel = s->kind == OWNER_CHANNEL;
    m.before = s->before;
    record.level = ERASURE_RULES; /* without it, the bytes would also be a record of the topic */
    record.erasure = &m;
    assert(weir__view_rules__get_packed_size(&record) <= sizeof(value));
    size_t len = weir__view_rules__pack(&record, value);
    return views_submit_rules(s->views, s->topic, s->partition, value, len, &s->submit,
                              on_submitted);
}

static bool owner_is_gone(const struct erasure_step *s)
{
    struct account_channel channel;
    if (s->kind == OWNER_USER) {
        return accounts_user_state(s->views, s->name) == ACCOUNT_CLOSED;
    }
    return accounts_channel(s->views, s->name, &channel) == 0 && channel.closed;
}

static int write_record(struct erasure_step *s)
{
    if (!owner_is_gone(s)) {
        return WEIR_EEXISTS;
    }
    return s->room[0] != '\0' ? erase_messages(s) : erase_entries(s);
}

static void on_caught_up(struct view_catch_up *catch_up, int status)
{
    struct erasure_step *s = catch_up->data;
    int rc = status == 0 ? write_record(s) : WEIR_EUNAVAILABLE;
    if (rc != 0) {
        s->done(s->data, rc);
    }
}

int erasure_step_start(struct erasure_step *step)
{
    assert(step->kind == OWNER_USER || !step->with_messages);
    int rc = find_work(step);
    if (rc != 0) {
        return rc;
    }
    step->before = views_offset(step->views, step->topic, step->partition);
    step->catch_up.data = step->submit.data = step;
    return views_catch_up(step->views, VIEW_ACCOUNTS, step->name, &step->catch_up, on_caught_up);
}

bool erasure_is_indexed(struct views *views)
{
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        if (topic != VIEW_PRIVATE && !views_migrated(views, topic, ERASURE_RULES)) {
            return false;
        }
    }
    return true;
}
