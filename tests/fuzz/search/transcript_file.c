/* The file of chapters and captions (stored.h). */
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/services/transcripts/index.h"
#include "nodes/services/transcripts/rows.h"
#include "stored.h"

#define NOW_MS  1800000000000
#define TIME_NS UINT64_C(600000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The golden file has one video. */
static const struct transcript_video golden = {"club", 7, UINT64_MAX - 7};
static const struct {
    const char *text;
    int row; /* negative: none */
} queries[] = {{"cafe strasse", 0}, {"stra", 0}, {"東京", 2}, {"harbour", -1}};

static const char *const columns[][2] = {
    {"channel", "id"},      {"channel", "name"},   {"video", "id"},        {"video", "channel"},
    {"video", "broadcast"}, {"video", "stamp"},    {"line", "id"},         {"line", "digest"},
    {"line", "words"},      {"state", "removals"}, {"state", "purged_ms"},
};
static bool has_opened;

static void list_videos(struct transcript_index *index, bool must_be_right)
{
    struct transcript_video *videos = NULL;
    size_t n = 0;
    if (transcript_index_videos(index, &videos, &n, NULL) == 0 && must_be_right) {
        require(n == 1 && strcmp(videos[0].channel, golden.channel) == 0);
        require(videos[0].broadcast == golden.broadcast && videos[0].stamp == golden.stamp);
    }
    free(videos);
}

static bool is_right(const struct transcript_hits *hits, int row)
{
    if (row < 0) {
        return hits->n == 0;
    }
    return hits->n == 1 && hits->at[0].broadcast == golden.broadcast && hits->at[0].n_keys == 1 &&
           hits->at[0].keys[0] == transcript_key(1, row);
}

static void ask(struct transcript_index *index, bool must_be_right)
{
    for (size_t i = 0; i < COUNT(queries); i++) {
        struct transcript_query query = {.time_ns = TIME_NS, .n_channels = 1, .channels = {"club"}};
        struct transcript_hits hits = {0};
        require(str_copy(query.text, sizeof(query.text), queries[i].text));
        const int rc = transcript_index_find(index, &query, &hits, NULL);
        require(rc != 0 || !must_be_right || is_right(&hits, queries[i].row));
        free(hits.at);
    }
}

static int put(struct transcript_index *index, const struct transcript_video *video)
{
    static const char text[] = "The harbour";
    struct transcript_range range = {transcript_key(1, 0), transcript_key(1, 2), {0}};
    bytes_init(&range.rows, 64);
    bytes_put_le32(&range.rows, (uint32_t)transcript_key(1, 1));
    bytes_put(&range.rows, text, sizeof(text));
    const int rc = transcript_index_put(index, video, &range, NULL);
    bytes_close(&range.rows);
    return rc;
}

static void change(struct transcript_index *index)
{
    const struct transcript_video other = {"choir", 8, 1};
    if (put(index, &golden) != 0 || put(index, &other) != 0 ||
        transcript_index_remove(index, &golden, NULL) != 0) {
        return;
    }
    int rc = transcript_index_begin_purge(index, NOW_MS, 1000, NULL);
    while (rc == 0 && transcript_index_is_purging(index)) {
        rc = transcript_index_purge_step(index, NULL);
    }
}

static void use(const struct search_file *file, bool must_be_right)
{
    struct transcript_index *index = NULL;
    if (transcript_index_open(file, &index, NULL) == 0) {
        has_opened = true;
        list_videos(index, must_be_right);
        ask(index, must_be_right);
        change(index);
        transcript_index_close(index);
    }
    require(has_opened);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct stored_index target = {.kind = &transcript_index_kind,
                                               .golden_name = "transcripts",
                                               .columns = columns,
                                               .n_columns = COUNT(columns),
                                               .use = use};
    stored_index_try(&target, data, size);
    return 0;
}
