#include "indexed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <uv.h>

#include "base/env_uv.h"

struct search_file file;
struct search_index *search;
json_t *answer;
static uv_loop_t loop;
static char folder[32];

/* --- Filling --- */

struct search_channel channel_of(const struct entry *e)
{
    static int64_t created_ms = START_MS;
    struct account_channel c = {.created_ms = created_ms += SECOND_MS, .n_tags = e->tag != NULL};
    (void)snprintf(c.name, sizeof(c.name), "%s", e->name);
    (void)snprintf(c.owner, sizeof(c.owner), "%s", e->name);
    (void)snprintf(c.title, sizeof(c.title), "%s", e->title);
    (void)snprintf(c.category, sizeof(c.category), "%s", e->category == NULL ? "" : e->category);
    (void)snprintf(c.tags[0], sizeof(c.tags[0]), "%s", e->tag == NULL ? "" : e->tag);
    (void)snprintf(c.description, sizeof(c.description), "%s",
                   e->description == NULL ? "" : e->description);
    struct search_channel channel = {.account = c, .live = e->live};
    memcpy(channel.display_name, c.name, sizeof(c.name));
    return channel;
}

void put_channel(const struct entry *e)
{
    const struct search_channel channel = channel_of(e);
    assert_int_equal(search_index_channel(search, &channel, NULL), 0);
}

void put_broadcast(const char *channel, uint64_t id, const char *title)
{
    struct search_broadcast b = {.id = id, .duration_ms = 5000};
    b.started_ms = START_MS + (int64_t)id * SECOND_MS;
    b.has_thumbnail = id % 2 == 1;
    (void)snprintf(b.channel, sizeof(b.channel), "%s", channel);
    (void)snprintf(b.title, sizeof(b.title), "%s", title);
    (void)snprintf(b.category, sizeof(b.category), "Talk");
    assert_int_equal(search_index_broadcast(search, &b, NULL), 0);
}

int setup(void **state)
{
    (void)state;
    (void)snprintf(folder, sizeof(folder), "/tmp/weir-search-XXXXXX");
    assert_non_null(mkdtemp(folder));
    file = (struct search_file){.kind = &search_index_kind, .folder = folder};
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &file.env, NULL), 0);
    assert_int_equal(search_index_create(&file, NULL, &search, NULL), 0);
    return 0;
}

int teardown(void **state)
{
    (void)state;
    json_decref(answer);
    answer = NULL;
    search_index_close(search);
    assert_int_equal(search_file_delete(&file, NULL), 0);
    assert_int_equal(rmdir(folder), 0);
    env_uv_free(file.env);
    assert_int_equal(uv_loop_close(&loop), 0);
    return 0;
}

void complete(void)
{
    assert_int_equal(search_index_complete(search, NULL), 0);
}

/* --- Asking --- */

struct search_query *query_of(const char *text)
{
    static struct search_query query;
    query = (struct search_query){.limit = 10, .suggests = true};
    (void)snprintf(query.text, sizeof(query.text), "%s", text);
    return &query;
}

void ask(const char *query)
{
    json_decref(answer);
    answer = NULL;
    assert_int_equal(search_index_commit(search, NULL), 0);
    assert_int_equal(search_index_query(search, query_of(query), &answer, NULL), 0);
}

const char *all(const char *list, const char *member)
{
    static char text[1024];
    size_t i, len = 0;
    json_t *item;
    text[0] = '\0';
    json_array_foreach(json_object_get(answer, list), i, item)
    {
        len += (size_t)snprintf(text + len, sizeof(text) - len, "%s ",
                                json_string_value(json_object_get(item, member)));
    }
    return text;
}

void finds(const char *query, const char *channels)
{
    ask(query);
    const char *found = all("channels", "name");
    if (strcmp(found, channels) != 0) {
        fail_msg("\"%s\" finds \"%s\" instead of \"%s\"", query, found, channels);
    }
}

void means(const char *query, const char *meant)
{
    ask(query);
    const char *found = json_string_value(json_object_get(answer, "meant"));
    if (strcmp(found == NULL ? "" : found, meant) != 0) {
        fail_msg("\"%s\" means \"%s\" instead of \"%s\"", query, found, meant);
    }
}
