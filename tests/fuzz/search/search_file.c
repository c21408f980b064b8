/* The file of the search index (stored.h). */
#include <stdio.h>

#include "nodes/api/search/index.h"
#include "nodes/services/directory/bookmark.h"
#include "stored.h"

#define NOW_MS 1800000000000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const queries[] = {"lantern", "lantren", "papreboats", "games", "tides calm"};
static const char *const columns[][2] = {
    {"channel", "id"},          {"channel", "name"},
    {"channel", "category_id"}, {"channel", "display_name"},
    {"channel", "title"},       {"channel", "title_words"},
    {"channel", "name_words"},  {"channel", "category_words"},
    {"category", "words"},      {"category", "n_live"},
    {"broadcast", "channel"},   {"broadcast", "broadcast"},
    {"broadcast", "title"},     {"broadcast", "title_words"},
    {"clip", "channel"},        {"clip", "json"},
    {"word", "text"},           {"word", "n"},
    {"position", "topic"},      {"position", "next"},
    {"state", "removals"},      {"state", "purged_ms"},
    {"bookmark", "part"},       {"bookmark", "data"},
};

static json_t *right_answers[COUNT(queries)];

/* --- Using it --- */

static void ask(struct search_index *index, bool must_be_right)
{
    const struct search_language_page page = {.language = "pt"};
    const struct search_position now = {.cluster_id = UINT64_MAX - 1, .accounts = {2, {99, 99}}};
    struct search_position stored;
    const char *reason = NULL;
    json_t *names = NULL;
    if (search_index_position(index, &stored, NULL) == 0) {
        (void)search_position_fit(&stored, &now, &now, &reason);
    }
    for (size_t i = 0; i < COUNT(queries); i++) {
        json_t *answer = NULL;
        struct search_query query = {.limit = 10, .suggests = true, .scopes = SEARCH_ALL_SCOPES};
        (void)snprintf(query.text, sizeof(query.text), "%s", queries[i]);
        int rc = search_index_query(index, &query, &answer, NULL);
        if (right_answers[i] == NULL) {
            require(rc == 0);
            right_answers[i] = json_incref(answer);
        }
        require(rc != 0 || !must_be_right || json_equal(answer, right_answers[i]));
        json_decref(answer);
    }
    struct search_query dated = {.text = "regatta", .limit = 10, .order = SEARCH_BY_DATE};
    struct search_map map = {.list = SEARCH_BROADCASTS, .end_key = SEARCH_MAP_KEYS};
    json_t *found = NULL, *mapped = NULL;
    (void)search_index_query(index, &dated, &found, NULL);
    (void)search_index_map(index, &map, &mapped, NULL);
    json_decref(found);
    json_decref(mapped);
    (void)search_index_names(index, &page, 10, &names, NULL);
    json_decref(names);
}

static void read_bookmarks(struct search_index *index)
{
    static struct directory_bookmarks bookmarks;
    (void)search_index_bookmarks(index, &bookmarks, NULL);
    for (size_t p = 0; p < COUNT(bookmarks.of); p++) {
        weir__directory_bookmark__free_unpacked(bookmark_unpack(bookmarks.of[p]), NULL);
    }
    directory_bookmarks_clear(&bookmarks);
}

static void change(struct search_index *index)
{
    const struct search_channel channel = {.account = {.name = "tides", .title = "Night Lantern"}};
    if (search_index_channel(index, &channel, NULL) != 0 ||
        search_index_restart(index, 0, NULL) != 0 || search_index_sweep(index, 0, NULL) != 0 ||
        search_index_complete(index, NULL) != 0 || search_index_commit(index, NULL) != 0) {
        return;
    }
    int rc = search_index_begin_purge(index, NOW_MS, 1000, NULL);
    while (rc == 0 && search_index_is_purging(index)) {
        rc = search_index_purge_step(index, NULL);
    }
}

static void use(const struct search_file *file, bool must_be_right)
{
    struct search_index *index = NULL;
    if (search_index_open(file, NULL, &index, NULL) == 0) {
        ask(index, must_be_right);
        read_bookmarks(index);
        change(index);
        search_index_close(index);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct stored_index target = {.kind = &search_index_kind,
                                               .golden_name = "index",
                                               .columns = columns,
                                               .n_columns = COUNT(columns),
                                               .use = use};
    stored_index_try(&target, data, size);
    require(right_answers[0] != NULL);
    return 0;
}
