#include "nodes/edge/listings/event_videos.h"

#include <inttypes.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "net/json/grow.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/listings/reader.h"
#include "nodes/runtime/conventions.h"
#include "nodes/services/video/broadcast_json.h"
#include "nodes/site/audience/paywall.h"
#include "nodes/site/schedule/event.h"
#include "views/schedule/link.h"

#define READ_MAX    500 /* then a page ends, however short it is */
#define CURSOR_SIZE 40

struct video_page {
    struct list_reader reader;
    uint32_t day; /* 0: all */
    uint64_t limit;
    struct event_place place;
    unsigned n_read;
    bool shows_locked, has_more;
    json_t *videos;
};

static int add_video(void *data, struct event_place place, uint64_t id)
{
    struct video_page *p = data;
    struct views *views = p->reader.node->views;
    struct lifecycle_broadcast b;
    char date[EVENT_DATE_SIZE];
    if (place.day < p->day) {
        return 1;
    }
    if (json_array_size(p->videos) == p->limit || p->n_read++ == READ_MAX) {
        p->has_more = true;
        return 1;
    }
    p->place = place;
    int rc = lifecycle_broadcast(views, p->reader.channel, id, &b);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc; /* in the trash */
    }
    if (b.ended_ms != 0 && !lifecycle_is_recording(&b)) {
        return 0;
    }
    const bool sees = list_reader_sees(&p->reader, id);
    const int tier =
        !sees && p->shows_locked ? watch_video_tier(views, p->reader.channel, id, true) : 0;
    if (!sees && tier <= 0) {
        return 0;
    }
    json_t *video = broadcast_json(views, p->reader.channel, &b);
    if (!sees) {
        video = paywall_lock(video, p->reader.channel, id, tier);
    }
    video = json_with_field(video, "date", json_string(event_day_format(place.day, date)));
    return json_array_append_new(p->videos, video) == 0 ? 0 : WEIR_ENOMEM;
}

/* "DAY-OFFSET" */
static bool parse_cursor(const char *text, struct event_place *ret_place)
{
    char copy[CURSOR_SIZE];
    uint64_t day = 0;
    uint64_t offset = 0;
    char *dash = str_copy(copy, sizeof(copy), text) ? strchr(copy, '-') : NULL;
    if (dash == NULL) {
        return false;
    }
    *dash = '\0';
    if (!edge_number_parse(copy, UINT32_MAX, &day) ||
        !edge_number_parse(dash + 1, INT64_MAX, &offset)) {
        return false;
    }
    *ret_place = (struct event_place){(uint32_t)day, (int64_t)offset};
    return true;
}

/* False: the request was answered. */
static bool read_query(const struct endpoint_call *call, struct video_page *p)
{
    const char *date = http_query(call->ex, "date");
    const char *after = http_query(call->ex, "after");
    if (!edge_check_query(call)) {
        return false;
    }
    if (date != NULL && !event_day_parse(date, &p->day)) {
        edge_error(call->ex, 400, "date: expected a date like 2030-03-01\n");
        return false;
    }
    p->limit = endpoint_limit(call, EDGE_LIST_MAX);
    p->place = (struct event_place){p->day != 0 ? p->day : UINT32_MAX, INT64_MAX};
    if (after != NULL && !parse_cursor(after, &p->place)) {
        edge_error(call->ex, 400, "after: `next` of the page before was expected\n");
        return false;
    }
    return true;
}

static void get_videos(const struct endpoint_call *call)
{
    struct video_page p = {0};
    if (!read_query(call, &p) || !list_reader_open(call, &p.reader)) {
        return;
    }
    p.shows_locked = list_reader_has_paywall(&p.reader);
    p.videos = json_array();
    int rc = event_broadcasts_before(p.reader.node->views, call->name, node_id_parse(call->id),
                                     p.place, add_video, &p);
    if (rc < 0) {
        json_decref(p.videos);
        edge_fail(call->ex, rc, "videos");
        return;
    }
    json_t *next = p.has_more ? json_sprintf("%" PRIu32 "-%" PRId64, p.place.day, p.place.offset)
                              : json_null();
    json_t *answer = json_pack("{s:o, s:o}", "videos", p.videos, "next", next);
    edge_answer_json(call->ex, list_reader_mark(&p.reader, answer));
}

const struct endpoint edge_event_endpoints[] = {
    PUBLIC_GET("/api/channels/NAME/schedule/ID/videos", AT_HOME, CACHED_PAGE, get_videos,
               TAKES(OPTIONAL("date", STRING), PAGE_LIMIT_FIELD, AFTER_FIELD,
                     OPTIONAL("personal", STRING)),
               "EventVideoList", "the broadcasts of an event, or of one `date`, newest first",
               .cache_by = "after date limit"),
    {0},
};
