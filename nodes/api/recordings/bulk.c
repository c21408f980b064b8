#include "nodes/api/recordings/bulk.h"

#include <inttypes.h>
#include <sys/param.h>

#include "nodes/api/limits.h"
#include "nodes/api/recordings/editing.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/video/recording_json.h"

/* Records that arrive together are folded together, while live video waits. */
#define AT_ONCE   8
#define SMALL_MAX 10 /* videos of a request without LIMIT_BULK_CHANGES */

static void add_once(struct bulk *bulk, uint64_t id)
{
    for (size_t i = 0; i < bulk->n; i++) {
        if (bulk->items[i].id == id) {
            return;
        }
    }
    bulk->items[bulk->n++] = (struct bulk_item){.id = id, .result = WEIR_EUNAVAILABLE};
}

struct bulk *bulk_read(struct api_request *req)
{
    char *ids[BULK_MAX];
    const size_t n = api_texts(req, "broadcasts", ids);
    struct bulk *bulk = api_alloc(req, sizeof(*bulk));
    if (bulk == NULL || !api_find_channel(req, NULL)) {
        return NULL;
    }
    for (size_t i = 0; i < n; i++) {
        const uint64_t id = node_id_parse(ids[i]);
        if (id == 0) {
            API_MALFORMED(req, "broadcasts", "entry %zu is no id of a video", i + 1);
            return NULL;
        }
        add_once(bulk, id);
    }
    return bulk;
}

bool bulk_find_ended(struct api_request *req, struct bulk_item *item,
                     struct lifecycle_broadcast *ret_broadcast)
{
    struct recording r;
    item->result = recording_open(req->views, req->name, item->id, &r);
    recording_close(&r);
    if (item->result == WEIR_ENOTFOUND || r.deleted ||
        lifecycle_is_unfinished_upload(&r.broadcast)) {
        item->result = VERDICT_NOT_FOUND;
    } else if (item->result == 0 && r.broadcast.ended_ms == 0) {
        item->result = VERDICT_ORDER;
    }
    *ret_broadcast = r.broadcast;
    return item->result == VERDICT_OK;
}

static bool has_error(const struct bulk_item *items, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (items[i].result < 0) {
            return true;
        }
    }
    return false;
}

void bulk_run(struct api_request *req, struct bulk *bulk, bulk_change change, const void *data)
{
    for (size_t first = 0; first < bulk->n; first += AT_ONCE) {
        struct bulk_item *items = &bulk->items[first];
        const size_t n = MIN(AT_ONCE, bulk->n - first);
        for (size_t i = 0; i < n; i++) {
            change(req, &items[i], data);
        }
        if (!api_await(req, "records")) {
            return;
        }
        if (has_error(items, n)) {
            break; /* each further record would wait for its own timeout */
        }
    }
    bulk_reply(req, bulk);
}

bool bulk_limit(struct api_request *req, const struct bulk *bulk)
{
    if (bulk->n <= SMALL_MAX) {
        return !req->answered;
    }
    return api_limit_rate(req, LIMIT_BULK_CHANGES, req->who.user, NULL);
}

struct failure {
    const char *code, *message;
};

static struct failure failure_of(int result)
{
    switch (result) {
    case VERDICT_NOT_FOUND:
        return (struct failure){"not_found", "the channel has no such video"};
    case VERDICT_ORDER:
        return (struct failure){"live", "it is still running; end it first"};
    case VERDICT_LIMIT:
        return (struct failure){"full", "the collection is full"};
    case VERDICT_FENCED:
        return (struct failure){"forbidden", "the staff has removed it, or it has left the trash"};
    case BULK_IN_TRASH:
        return (struct failure){"in_trash", IN_TRASH_MESSAGE};
    default:
        return (struct failure){"unavailable", "the change was not confirmed; try again"};
    }
}

static int64_t first_removed_offset(const struct bulk *bulk)
{
    int64_t first = INT64_MAX;
    for (size_t i = 0; i < bulk->n; i++) {
        const int64_t offset = bulk->items[i].removed_offset;
        if (offset != 0 && offset < first) {
            first = offset;
        }
    }
    return first;
}

void bulk_reply(struct api_request *req, const struct bulk *bulk)
{
    json_t *done = json_array(), *failed = json_array();
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < bulk->n; i++) {
        const int result = bulk->items[i].result;
        json_t *id = json_sprintf("%016" PRIx64, bulk->items[i].id);
        if (result == VERDICT_OK || result == VERDICT_EXISTS) {
            rc = json_array_append_new(done, id);
            continue;
        }
        const struct failure f = failure_of(result);
        rc = json_array_append_new(failed, JSON_OBJECT(JSON_TAKE("broadcast", id),
                                                       JSON_TEXT("error", f.code),
                                                       JSON_TEXT("message", f.message)));
    }
    json_t *answer = JSON_OBJECT(JSON_TAKE("done", done), JSON_TAKE("failed", failed));
    answer = recording_add_untraced(answer, req->views, req->name, first_removed_offset(bulk));
    api_reply_query(req, rc == 0 ? 0 : WEIR_ENOMEM, "result", answer);
}
