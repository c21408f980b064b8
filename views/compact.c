/* RocksDB keeps overwritten and deleted values in its files until it compacts them. So the views
 * with personal data are compacted at intervals. The time of the last compaction is stored, so that
 * restarts neither repeat nor delay it:
 *
 *   0xff "compacted" topic u8   le64 wall clock, ms */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "views/chat/erasure.h"
#include "views/priv.h"
#include "views/store/folder.h"
#include "views/store/space.h"

#define DAY_MS          86400000ll
#define INTERVAL_MS_MIN 1000
#define START_TICKS     120 /* a node that has just started has other work */
#define KEY_SIZE        11

/* Three days with the default retention of seven. */
int64_t views_erasure_interval_ms(const struct views *views, enum view_topic topic)
{
    int64_t ms = views->compaction.retain_ms > 0 ? views->compaction.retain_ms * 3 / 7 : 3 * DAY_MS;
    return MAX(topic == VIEW_PRIVATE ? MIN(ms, DAY_MS) : ms, INTERVAL_MS_MIN);
}

static void time_key(uint8_t key[KEY_SIZE], enum view_topic topic)
{
    static const uint8_t name[] = {VIEW_STORE_META, 'c', 'o', 'm', 'p', 'a', 'c', 't', 'e', 'd'};
    memcpy(key, name, sizeof(name));
    key[sizeof(name)] = (uint8_t)topic;
}

static bool is_due(struct views *views, enum view_topic topic)
{
    uint8_t key[KEY_SIZE];
    struct bytes value;
    struct error err;
    int64_t every_ms = views_erasure_interval_ms(views, topic);
    if (views->ticks < MIN(START_TICKS, every_ms * 1000 / VIEW_TICK_US)) {
        return false;
    }
    time_key(key, topic);
    bytes_init(&value, 8);
    int rc = view_store_get(views->store, key, sizeof(key), &value, &err);
    int64_t last_ms = rc == 0 && value.len == 8 ? (int64_t)load_le64(value.data) : 0;
    bytes_close(&value);
    return llabs(env_wall_ms(views->env) - last_ms) >= every_ms; /* the clock may have gone back */
}

static void note_end(struct views *views)
{
    uint8_t key[KEY_SIZE], value[8];
    struct error err;
    time_key(key, views->compaction.topic);
    store_le64(value, (uint64_t)env_wall_ms(views->env));
    view_store_put(views->store, key, sizeof(key), value, sizeof(value));
    if (view_store_write(views->store, &err) != 0) {
        views->damaged = true;
    }
    views->dirty = true;
}

void compact_tick(struct views *views)
{
    if (views->store == NULL || views->damaged) {
        return;
    }
    enum view_erasure state = view_store_erasure(views->store);
    if (state == VIEW_ERASURE_DONE) {
        note_end(views);
    }
    if (state == VIEW_ERASURE_RUNNING || views->damaged) {
        return;
    }
    enum view_topic topic = views->compaction.topic == VIEW_CHAT ? VIEW_PRIVATE : VIEW_CHAT;
    views->compaction.topic = topic;
    if (is_due(views, topic) && view_store_can_flush(views->store, views->dir)) {
        view_store_erase(views->store, &(uint8_t){(uint8_t)topic}, 1);
    }
}

void views_set_retention(struct views *views, int64_t retain_ms)
{
    views->compaction.retain_ms = retain_ms;
}
