/* The endpoints of the search and of the newest videos.
 *
 *     search_ask --> search_ask_rights --> search_ask_details --> take_rows --> respond
 *         ^                                                           |
 *         +-------------------- rows were hidden ---------------------+
 *
 * A page is filled with visible rows, and has a `next` only if one more follows. So neither its
 * length nor its cursor tells that a hidden row has matched.
 *
 * With `spread`, a first page reads on to share its places between accounts. Its `next` leads to
 * the first row that it has left out, so later pages may repeat some of its rows. */
#include <string.h>
#include <sys/param.h>

#include "nodes/api/follows/follows.h"
#include "nodes/api/search/details.h"
#include "nodes/api/search/search.h"
#include "nodes/api/search/spoken.h"
#include "nodes/api/search/visibility.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/transcripts/transcripts.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/fair_list.h"
#include "views/text.h"
#include "views/ties/ties.h"

#define LIMIT_DEFAULT 10
#define ROUNDS_MAX    256

struct spread {
    struct fair_list places;
    size_t n_offered;
    /* The beginning of the list, and the places behind its first rows */
    struct search_cursor cursors[SEARCH_RESULTS_MAX + 1];
};

struct page_list {
    struct spread *spread; /* NULL: the rows are taken as they come */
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
    json_t *follows;       /* the user's channels, as keys; NULL: no tie matters */
    bool is_filled;        /* further rounds only look for other accounts */
    const json_t *details; /* what the homes have said about this round's videos; may be NULL */
    json_t *spoken;        /* the fields about captions; NULL: it has none */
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
    json_t *found =
        JSON_OBJECT(JSON_SHARE("channels", lists[SEARCH_CHANNELS].rows),
                    JSON_SHARE("categories", lists[SEARCH_CATEGORIES].rows),
                    JSON_SHARE("broadcasts", lists[SEARCH_BROADCASTS].rows),
                    JSON_SHARE("clips", lists[SEARCH_CLIPS].rows),
                    JSON_TAKE("meant", visible_meant(views, page->job.answer) != NULL
                                           ? json_incref(visible_meant(views, page->job.answer))
                                           : json_null()),
                    JSON_WHEN(json_object_size(next) > 0, JSON_SHARE("next", next)));
    json_decref(next);
    return page->spoken != NULL ? json_with_fields(found, json_incref(page->spoken)) : found;
}

static json_t *newest_json(const struct page *page)
{
    return JSON_OBJECT(JSON_SHARE("broadcasts", page->lists[SEARCH_BROADCASTS].rows),
                       JSON_TAKE("next", next_json(page, SEARCH_BROADCASTS)));
}

static void respond(struct api_request *req, const struct page *page)
{
    json_t *json = page->query.is_newest ? newest_json(page) : found_json(req->views, page);
    if ((page->is_incomplete && !page->is_filled) || req->is_incomplete) {
        json = json_with_field(json, "incomplete", json_true());
    }
    api_reply(req, 200, json);
}

/* --- Rounds --- */

static bool is_tied(const struct reader *reader, const char *channel)
{
    for (size_t i = 0; reader != NULL && i < reader->related.n_tied; i++) {
        if (strcmp(reader->related.names[i], channel) == 0) {
            return true;
        }
    }
    return false;
}

/* The user did not ask for the newest videos of a refused channel, but a search may mean it. */
static bool is_refused(const struct api_request *req, const struct page *page, const json_t *row)
{
    const char *channel = search_row_channel(SEARCH_BROADCASTS, row);
    return page->query.is_newest && page->follows != NULL &&
           json_object_get(page->follows, channel) == NULL &&
           tie_refuses_channel(req->views, req->user.name, channel);
}

/* True if only an unanswered tie brings the row to the user. */
static bool is_unasked(const struct api_request *req, const struct page *page,
                       const struct search_note *note, const char *channel)
{
    return note->is_protected && is_tied(page->reader, channel) &&
           json_object_get(page->follows, channel) == NULL &&
           tie_to_channel(req->views, req->user.name, channel) != TIE_ACCEPTED;
}

/* These two return false when the list needs no more rows. */
static bool append_row(struct api_request *req, struct page *page, enum search_list list,
                       const struct search_note *note, json_t *row)
{
    struct page_list *l = &page->lists[list];
    if (json_array_size(l->rows) == page->limit) {
        l->has_more = true;
        return false;
    }
    l->behind = note->behind;
    return api_check(req, json_array_append(l->rows, row) == 0 ? 0 : WEIR_ENOMEM, "search");
}

static bool spread_row(struct api_request *req, struct page *page, enum search_list list,
                       const struct search_note *note, json_t *row)
{
    struct page_list *l = &page->lists[list];
    struct spread *s = l->spread;
    const char *channel = search_row_channel(list, row);
    const struct channel_owner owner = channel_owner_of(req->node, channel);
    const struct fair_claim claim =
        fair_claim_of(owner.name, is_unasked(req, page, note, channel), (int64_t)s->n_offered++);
    l->has_more = s->n_offered > page->limit;
    if (!l->has_more) {
        s->cursors[s->n_offered] = note->behind;
    }
    int rc = fair_list_add_json(&s->places, &claim, l->rows, json_incref(row));
    l->behind = s->cursors[fair_list_unbroken(&s->places)];
    const struct fair_claim later = {.order = (int64_t)s->n_offered};
    return api_check(req, rc, "search") && s->n_offered < FAIR_PAGE_ROWS &&
           (!l->has_more || fair_list_has_room(&s->places, &later));
}

static void take_list(struct api_request *req, struct page *page,
                      const struct search_rights *rights, enum search_list list, const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const struct search_note *note = &page->query.notes[list][i];
        json_t *row = json_array_get(rows, i);
        if (is_refused(req, page, row) || !search_admit_row(req, rights, list, note, row) ||
            !search_confirm_details(req, page->details, note, row)) {
            continue;
        }
        page->query.suggests = false;
        bool needs_more = page->lists[list].spread != NULL ? spread_row(req, page, list, note, row)
                                                           : append_row(req, page, list, note, row);
        if (!needs_more) {
            page->query.at[list].stage = SEARCH_ENDED;
            return;
        }
    }
}

/* Later rounds skip the channels and the audiences that have refused the reader. */
static void narrow_scopes(const struct search_rights *rights, struct reader *reader)
{
    struct related_channels *related = &reader->related;
    size_t n = 0;
    for (size_t i = 0; i < related->n_tied; i++) {
        search_note_refusals(rights, related->names[i], &reader->refusals);
        if (!search_refuses_channel(rights, related->names[i])) {
            memmove(related->names[n++], related->names[i], sizeof(related->names[i]));
        }
    }
    related->n = related->n_tied = n;
    search_scopes_of(related, &reader->refusals, reader->scopes);
}

static bool are_lists_filled(const struct page *page)
{
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        if (page->query.at[list].stage != SEARCH_ENDED && !page->lists[list].has_more) {
            return false;
        }
    }
    return true;
}

/* True: another round must follow, which the query is ready for. */
static bool take_rows(struct api_request *req, struct page *page,
                      const struct search_rights *rights)
{
    bool had_rows = false, has_open_list = false, lacks_cursor = false;
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        json_t *rows = json_object_get(page->job.answer, search_list_names[list]);
        take_list(req, page, rights, list, rows);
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
        return false;
    }
    if (page->reader != NULL) {
        narrow_scopes(rights, page->reader);
    }
    page->is_filled = has_open_list && are_lists_filled(page);
    page->query.limit = SEARCH_ROWS_MAX;
    return true;
}

/* The index still has a missing partition's words, which may be those of deleted videos. */
static void check_partitions(struct api_request *req, struct page *page)
{
    if (search_lacks_partition(req->api)) {
        req->is_incomplete = true;
        page->query.suggests = false;
    }
}

/* Nobody could be charged for a search that begins after its client has left. */
static bool has_client(struct api_request *req)
{
    return api_is_awaited(req) || api_check(req, WEIR_ECLOSED, "search");
}

static bool fill_page(struct api_request *req, struct page *page)
{
    do {
        struct search_rights rights;
        check_partitions(req, page);
        if (!has_client(req) || !search_ask(req, &page->query, &page->job) ||
            !search_ask_rights(req, &page->query, page->job.answer, &rights) || !has_client(req) ||
            !search_ask_details(req, &page->query, page->job.answer, &page->details)) {
            return false;
        }
        check_partitions(req, page); /* one may have gone during the waits */
        if (!take_rows(req, page, &rights)) {
            break;
        }
    } while (api_sleep(req, 0));
    return !req->answered;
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

static bool fetch_follows(struct api_request *req, struct page *page)
{
    const json_t *answer = follows_try_recent(req);
    if (answer == NULL) {
        return false;
    }
    const json_t *follows = json_object_get(answer, "follows");
    page->follows = api_own_json(req, json_object());
    for (size_t i = 0; i < json_array_size(follows); i++) {
        const json_t *name = json_object_get(json_array_get(follows, i), "channel");
        if (json_object_set_new(page->follows, json_string_value(name), json_true()) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "follows");
        }
    }
    return !req->answered;
}

static bool begin_spreading(struct api_request *req, struct page *page)
{
    const char *after = api_query_text(req, "after");
    if (api_query_number(req, "spread", 0) != 1 || (after != NULL && after[0] != '\0')) {
        return false;
    }
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        if (list == SEARCH_CATEGORIES || page->query.at[list].stage == SEARCH_ENDED) {
            continue;
        }
        struct spread *spread = api_alloc(req, sizeof(*spread));
        if (spread == NULL) {
            return false;
        }
        fair_list_init_page(&spread->places, page->limit);
        spread->cursors[0] = page->query.at[list];
        page->lists[list].spread = spread;
    }
    return true;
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

/* A follow is consent too, so the page then needs the user's follows. */
static bool depends_on_ties(const struct api_request *req, const struct page *page, bool spreads)
{
    if (req->answered || req->endpoint->right == API_ANYONE) {
        return false;
    }
    return (spreads && page->reader != NULL && page->reader->related.n_tied > 0) ||
           (page->query.is_newest && ties_have_refusal(req->views, req->user.name));
}

/* Only a first page has captions. A word that was said needs no suggestion. */
static bool find_spoken(struct api_request *req, struct page *page)
{
    const char *after = api_query_text(req, "after");
    if (!page->query.reads_details || (after != NULL && after[0] != '\0')) {
        return true;
    }
    page->spoken = search_ask_spoken(req, page->query.text, page->query.order, page->limit);
    if (json_array_size(json_object_get(page->spoken, "spoken")) > 0) {
        page->query.suggests = false;
    }
    return page->spoken != NULL;
}

static const char *const order_names[SEARCH_ORDERS] = {"started", "date"};

static enum search_order order_of(struct api_request *req)
{
    const char *name = api_query_text(req, "order");
    const bool is_date = name != NULL && strcmp(name, order_names[SEARCH_BY_DATE]) == 0;
    return is_date ? SEARCH_BY_DATE : SEARCH_BY_START;
}

static void serve_page(struct api_request *req, struct page *page)
{
    const uint64_t limit = api_query_number(req, "limit", LIMIT_DEFAULT);
    page->limit = (unsigned)MIN(limit, SEARCH_RESULTS_MAX);
    page->query.order = order_of(req);
    read_cursor(req, &page->query);
    if (req->answered || search_hand_over(req)) {
        return;
    }
    page->query.limit = page->limit + 1;
    read_scopes(req, page);
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        page->lists[list].rows = api_own_json(req, json_array());
    }
    bool spreads = begin_spreading(req, page);
    if (depends_on_ties(req, page, spreads) && !fetch_follows(req, page)) {
        return;
    }
    if (has_client(req) && find_spoken(req, page) && fill_page(req, page)) {
        respond(req, page);
    }
}

static void get_search(struct api_request *req)
{
    const char *text = api_query_text(req, "q");
    struct page *page = req->answered ? NULL : api_alloc(req, sizeof(*page));
    if (page == NULL) {
        return;
    }
    text_copy(page->query.text, sizeof(page->query.text), text);
    page->query.suggests = true;
    page->query.reads_details = api_query_number(req, "passages", 0) == 1;
    if (page->query.reads_details && req->ex != NULL) {
        http_keep_private(req->ex); /* a cache could show words after their cut */
    }
    serve_page(req, page);
}

static void get_newest(struct api_request *req)
{
    struct page *page = api_alloc(req, sizeof(*page));
    if (page == NULL) {
        return;
    }
    page->query.is_newest = true;
    keep_only(&page->query, SEARCH_BROADCASTS, (struct search_cursor){.stage = SEARCH_REST});
    serve_page(req, page);
}

#define QUERY_FIELD REQUIRED("q", STRING, .max = SEARCH_QUERY_MAX)
#define ORDER_FIELD OPTIONAL("order", STRING, ONE_IN(order_names))
#define PAGE_FIELDS PAGE_LIMIT_FIELD, AFTER_FIELD, SPREAD_FIELD, ORDER_FIELD

const struct endpoint api_search[] = {
    API_ROW("GET", "/api/search", API_ANYONE, AT_CHOSEN, UNCACHED, get_search,
            TAKES(QUERY_FIELD, PASSAGES_FIELD, PAGE_FIELDS, SHARED_FIELD), "Found",
            "channels, categories, broadcasts and clips that match; `after` continues one list",
            .cache_by = "q limit after order shared spread"),
    API_ROW("GET", "/api/me/search", API_USER, AT_CHOSEN, UNCACHED, get_search,
            TAKES(QUERY_FIELD, PASSAGES_FIELD, PAGE_FIELDS), "Found",
            "the search, with all that the user may watch", .ignores_private = true),
    API_ROW("GET", "/api/videos", API_ANYONE, AT_CHOSEN, UNCACHED, get_newest,
            TAKES(PAGE_FIELDS, SHARED_FIELD), "NewVideos", "the site's newest public videos",
            .cache_by = "limit after order shared spread"),
    API_ROW("GET", "/api/me/videos", API_USER, AT_CHOSEN, UNCACHED, get_newest, TAKES(PAGE_FIELDS),
            "NewVideos", "the newest videos that the user may watch", .ignores_private = true),
    {0},
};
