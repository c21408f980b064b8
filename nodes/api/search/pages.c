/* The endpoints of the search and of the newest videos.
 *
 *     ask_index --> ask_rights --> take_rows --> respond
 *         ^                            |
 *         +---- rows were hidden ------+
 *
 * A page is filled with visible rows, and has a `next` only if one more follows. So neither its
 * length nor its cursor tells that a hidden row has matched. */
#include <string.h>

#include "nodes/api/search/search.h"
#include "nodes/api/search/visibility.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/audience/right.h"
#include "views/text.h"

#define LIMIT_DEFAULT 10
#define ROUNDS_MAX    256

struct page_list {
    json_t *rows;
    struct search_cursor behind; /* the last of them */
    bool has_more;
};

struct reader {
    struct related_channels related;
    struct search_refusals refusals;
    char scopes[SEARCH_SCOPES_SIZE];
};

struct page {
    struct reader *reader; /* NULL: anybody, or the staff */
    struct search_job job;
    struct search_query query;
    unsigned limit, n_rounds;
    bool is_incomplete;
    struct page_list lists[SEARCH_LISTS];
};

/* --- Responding --- */

/* JSON's null: the list has ended. NULL: out of memory. */
static json_t *next_json(const struct page *page, enum search_list list)
{
    const struct page_list *l = &page->lists[list];
    char text[SEARCH_CURSOR_SIZE];
    bool is_cut_short = page->query.at[list].stage != SEARCH_ENDED && json_array_size(l->rows) > 0;
    if (!l->has_more && !is_cut_short) {
        return json_null();
    }
    search_cursor_format(list, &l->behind, text);
    return json_string(text);
}

/* Borrowed; NULL: there is no suggestion. */
static json_t *visible_meant(struct views *views, const json_t *answer)
{
    const char *channel = json_string_value(json_object_get(answer, SEARCH_MEANT_CHANNEL));
    bool is_visible = channel != NULL && watch_site_lists_channel(views, channel);
    return is_visible ? json_object_get(answer, "meant") : NULL;
}

static json_t *found_json(struct views *views, const struct page *page)
{
    const struct page_list *lists = page->lists;
    json_t *next = json_object();
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        json_t *cursor = next_json(page, list);
        if (!json_is_null(cursor)) {
            next = json_with_field(next, search_list_names[list], cursor);
        }
    }
    if (next == NULL) {
        return NULL;
    }
    json_t *found = json_pack(
        "{s:O, s:O, s:O, s:O, s:O?, s:O*}", "channels", lists[SEARCH_CHANNELS].rows, "categories",
        lists[SEARCH_CATEGORIES].rows, "broadcasts", lists[SEARCH_BROADCASTS].rows, "clips",
        lists[SEARCH_CLIPS].rows, "meant", visible_meant(views, page->job.answer), "next",
        json_object_size(next) > 0 ? next : NULL);
    json_decref(next);
    return found;
}

static json_t *newest_json(const struct page *page)
{
    return json_pack("{s:O, s:o}", "broadcasts", page->lists[SEARCH_BROADCASTS].rows, "next",
                     next_json(page, SEARCH_BROADCASTS));
}

static void respond(struct api_request *req)
{
    const struct page *page = req->state;
    json_t *json = page->query.is_newest ? newest_json(page) : found_json(req->views, page);
    if (page->is_incomplete || req->is_incomplete) {
        json = json_with_field(json, "incomplete", json_true());
    }
    api_reply(req, 200, json);
}

/* --- Rounds --- */

static void ask_index(struct api_request *req);

static void take_list(struct api_request *req, enum search_list list, const json_t *rows)
{
    struct page *page = req->state;
    struct page_list *l = &page->lists[list];
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const struct search_note *note = &page->query.notes[list][i];
        json_t *row = json_array_get(rows, i);
        if (!search_admit_row(req, list, note, row)) {
            continue;
        }
        if (json_array_size(l->rows) == page->limit) {
            l->has_more = true;
            page->query.at[list].stage = SEARCH_ENDED;
            return;
        }
        (void)api_check(req, json_array_append(l->rows, row) == 0 ? 0 : WEIR_ENOMEM, "search");
        l->behind = note->behind;
        page->query.suggests = false;
    }
}

/* Later rounds skip the channels and the audiences that have refused the reader. */
static void narrow_scopes(const struct api_request *req, struct reader *reader)
{
    struct related_channels *related = &reader->related;
    size_t n = 0;
    for (size_t i = 0; i < related->n_tied; i++) {
        search_note_refusals(req, related->names[i], &reader->refusals);
        if (!search_refuses_channel(req, related->names[i])) {
            memmove(related->names[n++], related->names[i], sizeof(related->names[i]));
        }
    }
    related->n = related->n_tied = n;
    search_scopes_of(related, &reader->refusals, reader->scopes);
}

static void take_rows(struct api_request *req)
{
    struct page *page = req->state;
    bool had_rows = false, has_open_list = false, lacks_cursor = false;
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        json_t *rows = json_object_get(page->job.answer, search_list_names[list]);
        take_list(req, list, rows);
        bool is_open = page->query.at[list].stage != SEARCH_ENDED;
        had_rows |= json_array_size(rows) > 0;
        has_open_list |= is_open;
        lacks_cursor |=
            is_open && json_array_size(page->lists[list].rows) == 0 && json_array_size(rows) > 0;
        (void)json_array_clear(rows);
    }
    page->is_incomplete |= json_is_true(json_object_get(page->job.answer, "incomplete")) ||
                           ++page->n_rounds == ROUNDS_MAX;
    /* Only a round without rows makes a suggestion, and hidden rows must not prevent that. */
    bool goes_on = has_open_list || (page->query.suggests && had_rows);
    if (page->is_incomplete) { /* a last round gets the public rows behind the hidden ones */
        goes_on = lacks_cursor && page->query.scopes != NULL;
        page->query.scopes = NULL;
    }
    if (!goes_on || !api_is_awaited(req)) {
        respond(req);
        return;
    }
    if (page->reader != NULL) {
        narrow_scopes(req, page->reader);
    }
    page->query.limit = SEARCH_ROWS_MAX;
    API_STEPS(req, ask_index);
    api_sleep(req, 0);
}

static void ask_rights(struct api_request *req)
{
    const struct page *page = req->state;
    search_ask_rights(req, &page->query, page->job.answer);
}

static void ask_index(struct api_request *req)
{
    struct page *page = req->state;
    API_STEPS(req, ask_rights, take_rows);
    search_ask(req, &page->query, &page->job);
}

/* --- Requests --- */

static void keep_only(struct search_query *query, enum search_list list, struct search_cursor at)
{
    for (enum search_list other = 0; other < SEARCH_LISTS; other++) {
        query->at[other].stage = SEARCH_ENDED;
    }
    query->at[list] = at;
    query->suggests = false;
}

static void read_cursor(struct api_request *req, struct search_query *query)
{
    const char *after = api_query_text(req, "after");
    enum search_list list = SEARCH_BROADCASTS;
    struct search_cursor at = {0};
    if (after == NULL || after[0] == '\0') {
        return;
    }
    if (!search_cursor_parse(after, &list, &at) || query->at[list].stage == SEARCH_ENDED) {
        API_MALFORMED(req, "after", "use `next` of the previous page");
        return;
    }
    keep_only(query, list, at);
}

static void read_scopes(struct api_request *req, struct page *page)
{
    if (req->endpoint->right == API_ANYONE || !api_find_self(req)) {
        return;
    }
    if (req->who.role >= ACCOUNT_STAFF) {
        page->query.scopes = SEARCH_ALL_SCOPES;
        return;
    }
    page->reader = api_alloc(req, sizeof(*page->reader));
    if (page->reader == NULL) {
        return;
    }
    struct related_channels *related = &page->reader->related;
    if (!api_check(req, watch_related_channels(req->views, req->who.user, related), "search")) {
        return;
    }
    req->is_incomplete |= related->n_tied == RELATED_CHANNELS_MAX;
    search_scopes_of(related, &page->reader->refusals, page->reader->scopes);
    page->query.scopes = page->reader->scopes;
}

static void begin(struct api_request *req, struct page *page)
{
    page->limit = (unsigned)api_query_number(req, "limit", LIMIT_DEFAULT);
    read_cursor(req, &page->query);
    if (req->answered || search_hand_over(req)) {
        return;
    }
    page->query.limit = page->limit + 1;
    read_scopes(req, page);
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        page->lists[list].rows = api_own_json(req, json_array());
    }
    API_STEPS(req, ask_index);
}

static void get_search(struct api_request *req)
{
    const char *text = api_query_text(req, "q");
    struct page *page = req->answered ? NULL : api_state(req, sizeof(*page));
    if (page == NULL) {
        return;
    }
    text_copy(page->query.text, sizeof(page->query.text), text);
    page->query.suggests = true;
    begin(req, page);
}

static void get_newest(struct api_request *req)
{
    struct page *page = api_state(req, sizeof(*page));
    if (page == NULL) {
        return;
    }
    page->query.is_newest = true;
    keep_only(&page->query, SEARCH_BROADCASTS, (struct search_cursor){.stage = SEARCH_REST});
    begin(req, page);
}

#define QUERY_FIELD REQUIRED("q", STRING, .max = SEARCH_QUERY_MAX)
#define PAGE_FIELDS LIMIT_FIELD(SEARCH_RESULTS_MAX), AFTER_FIELD

const struct endpoint api_search[] = {
    API_ROW("GET", "/api/search", API_ANYONE, AT_CHOSEN, UNCACHED, get_search,
            TAKES(QUERY_FIELD, PAGE_FIELDS, SHARED_FIELD), "Found",
            "channels, categories, broadcasts and clips that match; `after` continues one list",
            .cache_by = "q limit after shared"),
    API_ROW("GET", "/api/me/search", API_USER, AT_CHOSEN, UNCACHED, get_search,
            TAKES(QUERY_FIELD, PAGE_FIELDS), "Found",
            "the search, with all that the user may watch", .ignores_private = true),
    API_ROW("GET", "/api/videos", API_ANYONE, AT_CHOSEN, UNCACHED, get_newest,
            TAKES(PAGE_FIELDS, SHARED_FIELD), "NewVideos", "the site's newest public videos",
            .cache_by = "limit after shared"),
    API_ROW("GET", "/api/me/videos", API_USER, AT_CHOSEN, UNCACHED, get_newest, TAKES(PAGE_FIELDS),
            "NewVideos", "the newest videos that the user may watch", .ignores_private = true),
    {0},
};
