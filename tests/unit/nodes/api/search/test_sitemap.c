/* The sitemap of a site that needs several files. */
#include "served.h"

#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define CHANNELS    1400 /* more than the index counts */
#define VIDEOS      520
#define FILE_MAX    2000
#define PATH_SIZE   64
#define USUAL_MAX   500 /* URLs of a file */

/* Adds the paths in the last response to `paths`, which must not have them yet. */
static void take_paths(json_t *paths)
{
    static const char begin[] = "<loc>http://";
    char path[PATH_SIZE];
    for (const char *at = strstr(answer.text, begin); at != NULL; at = strstr(at, begin)) {
        at = strchr(at + strlen(begin), '/');
        assert_true(str_copy_n(path, sizeof(path), at, strcspn(at, "<")));
        assert_null(json_object_get(paths, path));
        assert_int_equal(json_object_set_new(paths, path, json_true()), 0);
    }
}

/* The pages of all files that the index names, as the keys of an object. */
static json_t *crawl(size_t n_files)
{
    json_t *files = json_object(), *pages = json_object();
    assert_int_equal(get("/sitemap.xml"), 200);
    take_paths(files);
    assert_int_equal(json_object_size(files), n_files);
    for (void *it = json_object_iter(files); it != NULL; it = json_object_iter_next(files, it)) {
        const size_t before = json_object_size(pages);
        assert_int_equal(get(json_object_iter_key(it)), 200);
        take_paths(pages);
        assert_in_range(json_object_size(pages) - before, 1, USUAL_MAX);
    }
    json_decref(files);
    return pages;
}

static bool maps(const char *file, size_t n_pages)
{
    json_t *pages = json_object();
    if (get(file) == 200) {
        take_paths(pages);
    }
    const bool is_equal = json_object_size(pages) == n_pages;
    json_decref(pages);
    return is_equal;
}

static void add_channels(unsigned first, unsigned end)
{
    char name[PATH_SIZE];
    for (unsigned i = first; i < end; i++) {
        (void)snprintf(name, sizeof(name), "club%u", i);
        create_user(name, name);
        create_channel(name, name);
    }
}

static void channels__are_each_in_one_of_several_files(void **state)
{
    (void)state;
    add_channels(0, CHANNELS);
    RUN_UNTIL(maps("/sitemap.xml?channels=1", CHANNELS + 1)); /* the file of a smaller site */
    json_t *pages = crawl(4);
    assert_int_equal(json_object_size(pages), CHANNELS + 1);
    assert_non_null(json_object_get(pages, "/"));
    assert_non_null(json_object_get(pages, "/club0"));
    json_decref(pages);

    add_channels(CHANNELS, FILE_MAX + 1);
    RUN_UNTIL(get("/sitemap.xml?channels=1") == 404);
    assert_int_equal(get("/sitemap.xml?channels=4"), 200);
}

static void videos__are_each_in_one_of_several_files(void **state)
{
    (void)state;
    make_demo();
    feed_rules(&f, VIEW_RULES_14);
    for (unsigned id = 1; id <= VIDEOS; id++) {
        OK(feed_claim(&f, "n1", id));
        OK(feed_assign(&f, f.session, "n1"));
        OK(feed_start(&f, 0, 0, false));
        OK(feed_part(&f, 0, 0, 0, true));
        OK(feed_end(&f, f.session));
        f.now_ms += 1000;
    }
    RUN_UNTIL(maps("/sitemap.xml?videos=1", VIDEOS));
    json_t *pages = crawl(1 + 2);
    assert_int_equal(json_object_size(pages), 2 + VIDEOS);
    assert_non_null(json_object_get(pages, "/demo/vod/0000000000000001"));
    json_decref(pages);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(channels__are_each_in_one_of_several_files, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(videos__are_each_in_one_of_several_files, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
