/* Lists who was on air, and where the recordings show them. */
#include "views/stage/appearances.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "nodes/api/list.h"
#include "nodes/api/stage/shared.h"
#include "nodes/runtime/json/build.h"
#include "views/stage/recorded.h"

#define PAGE_DEFAULT 100
#define PARTS_MAX    16

/* --- Positions --- */

struct overlaps {
    int64_t from_ms, to_ms;
    unsigned n_seen, n;
    uint64_t broadcasts[PARTS_MAX]; /* newest first */
};

static int note_overlap(void *data, const struct lifecycle_broadcast *b)
{
    struct overlaps *o = data;
    o->n_seen++;
    if (lifecycle_is_upload(b)) {
        return 0;
    }
    if (b->started_ms >= o->to_ms) {
        return 0;
    }
    if (b->ended_ms != 0 && b->ended_ms <= o->from_ms) {
        return 1;
    }
    if (!lifecycle_is_rerun(b)) {
        o->broadcasts[o->n++] = b->id;
    }
    return o->n == PARTS_MAX;
}

/* WEIR_ENOTFOUND: the broadcast has no video of that time. */
static int add_part(struct api_list *list, uint64_t broadcast, const struct overlaps *o,
                    json_t *parts)
{
    struct recording r;
    int64_t from_ms = 0;
    int64_t to_ms = 0;
    int rc = recording_open(list->views, list->req->name, broadcast, &r);
    if (rc == 0) {
        rc = appearance_positions(&r, o->from_ms, o->to_ms, &from_ms, &to_ms);
    }
    recording_close(&r);
    if (rc != 0) {
        return rc;
    }
    json_t *part = JSON_OBJECT(JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, broadcast)),
                               JSON_INT("from_ms", from_ms), JSON_INT("to_ms", to_ms));
    return json_array_insert_new(parts, 0, part) == 0 ? 0 : WEIR_ENOMEM;
}

static int add_parts(struct api_list *list, const struct appearance *a, json_t *parts)
{
    struct overlaps o = {.from_ms = a->key.start_ms,
                         .to_ms = a->end_ms != 0 ? a->end_ms : INT64_MAX};
    int rc = lifecycle_broadcasts(list->views, list->req->name, note_overlap, &o);
    (void)api_list_spend(list, o.n_seen);
    for (unsigned i = 0; (rc >= 0 || rc == WEIR_ENOTFOUND) && i < o.n; i++) {
        rc = add_part(list, o.broadcasts[i], &o, parts);
    }
    return rc > 0 || rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- The list --- */

static json_t *appearance_json(const struct appearance *a, json_t *parts)
{
    json_t *channels = json_array();
    for (unsigned i = 0; i < a->n_channels; i++) {
        channels = json_with_element(channels, json_string(a->channels[i]));
    }
    return JSON_OBJECT(JSON_INT("speaker", a->key.speaker), JSON_TEXT("name", a->name),
                       JSON_TAKE("user", stage_user_json(a->user)),
                       JSON_INT("start_ms", a->key.start_ms),
                       JSON_TAKE("end_ms", a->end_ms != 0 ? json_integer(a->end_ms) : json_null()),
                       JSON_TAKE("channels", channels), JSON_TAKE("parts", parts));
}

/* A cursor is "START_MS.SPEAKER". Any other text gives some position. */
static struct appearance_key key_of_cursor(const char *cursor)
{
    char *rest = NULL;
    if (cursor[0] == '\0') {
        return (struct appearance_key){.start_ms = INT64_MAX};
    }
    const int64_t start_ms = strtoll(cursor, &rest, 10);
    const unsigned long speaker = *rest == '.' ? strtoul(rest + 1, NULL, 10) : 0;
    return (struct appearance_key){MAX(start_ms, 0), (uint32_t)speaker};
}

static bool has_part_in(const json_t *parts, uint64_t broadcast)
{
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const json_t *id = json_object_get(json_array_get(parts, i), "broadcast");
        if (node_id_parse(json_string_value(id)) == broadcast) {
            return true;
        }
    }
    return false;
}

/* The list's state is the broadcast that it is limited to, or NULL. */
static int add_next(struct api_list *list)
{
    const uint64_t *broadcast = list->state;
    struct appearance a;
    char cursor[API_CURSOR_MAX];
    int rc = appearance_before(list->views, list->req->name, key_of_cursor(list->cursor),
                               api_now_ms(list->req), &a);
    if (rc != 0) {
        return rc;
    }
    json_t *parts = json_array();
    rc = parts != NULL ? add_parts(list, &a, parts) : WEIR_ENOMEM;
    if (rc != 0) {
        json_decref(parts);
        return rc;
    }
    (void)snprintf(cursor, sizeof(cursor), "%" PRId64 ".%" PRIu32, a.key.start_ms, a.key.speaker);
    if (broadcast != NULL && !has_part_in(parts, *broadcast)) {
        json_decref(parts);
        return api_list_skip(list, cursor);
    }
    return api_list_add(list, appearance_json(&a, parts), cursor);
}

static int appearances_step(struct api_list *list)
{
    int rc = 0;
    while (rc == 0) {
        rc = add_next(list);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static void get_appearances(struct api_request *req)
{
    const char *given = api_query_text(req, "broadcast");
    uint64_t broadcast = given != NULL ? node_id_parse(given) : 0;
    if (given != NULL && broadcast == 0) {
        API_MALFORMED(req, "broadcast", "expected its 16 hexadecimal digits");
    }
    struct api_list *list =
        stage_require(req) ? api_list_new_paged(req, "appearances", appearances_step) : NULL;
    if (list == NULL) {
        return;
    }
    if (list->limit == 0) {
        list->limit = PAGE_DEFAULT;
    }
    list->state = given != NULL ? &broadcast : NULL;
    api_list_send(list);
}

const struct endpoint api_stage_appearances[] = {
    API_ROW("GET", STAGE_PATH "/appearances", API_MODERATOR, AT_HOME, UNCACHED, get_appearances,
            TAKES(OPTIONAL("broadcast", STRING), PAGE_FIELDS), "AppearanceList",
            "who was on air, and where the recordings show them, newest first",
            .catch_up = WITH_LIFECYCLE, .scopes = "moderate videos"),
    {0},
};
