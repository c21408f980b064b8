/* When a node starts a worker for the poster of a recording. The test plays that worker. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "../edge_node.h"
#include "nodes/services/video/movie.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define POSTER      BROADCAST "/poster.jpg"
#define STARTS_MAX  4

static struct movie_options started[STARTS_MAX];
static unsigned n_started;
static struct reply waiting[3];

__typeof__(movie_start) __wrap_movie_start;
int __wrap_movie_start(const struct node *at, const struct movie_options *options,
                       struct movie **ret_movie)
{
    (void)at;
    assert_in_range(n_started, 0, STARTS_MAX - 1);
    started[n_started] = *options;
    *ret_movie = (struct movie *)&started[n_started++];
    return 0;
}

__typeof__(movie_cancel) __wrap_movie_cancel;
void __wrap_movie_cancel(struct movie *m)
{
    (void)m;
}

static int setup(void **state)
{
    (void)edge_setup(state);
    n_started = 0;
    add_channel("demo", "Demo");
    feed_rules(&f, VIEW_RULES_14);
    feed_live(&f);
    feed_segments(&f, 0, 0, 1);
    OK(feed_thumbnail(&f, BROADCAST "/t.jpg"));
    feed_segments(&f, 0, 1, 9);
    OK(feed_end(&f, f.session));
    return 0;
}

static void start(struct reply *r, const char *path)
{
    const unsigned before = n_started;
    start_blocked(r, path);
    while (n_started == before) {
        settle();
    }
}

/* `text` NULL: the worker fails. */
static void finish(unsigned job, const char *text, struct reply *r)
{
    struct movie_result made = {.body = text != NULL ? http_body_copy(text, strlen(text)) : NULL};
    started[job].cb(started[job].data, text != NULL ? 0 : WEIR_EPROTO, &made);
    http_body_unref(made.body);
    run_until(&r->done);
}

static void poster__is_made_once_and_beside_busy_clips(void **state)
{
    (void)state;
    OK(feed_clip(&f, 1, 0, 6000));
    OK(feed_clip(&f, 2, 8000, 14000));
    start(&waiting[0], BROADCAST "/clip-0000000000000001/thumb.jpg");
    start(&waiting[1], BROADCAST "/clip-0000000000000002/thumb.jpg");
    start(&waiting[2], POSTER);
    assert_true(started[2].is_large);
    finish(2, "large", &waiting[2]);
    assert_string_equal(waiting[2].text, "large");
    assert_string_equal(get(POSTER, 200), "large");
    assert_int_equal(n_started, 3);
    finish(0, "clip", &waiting[0]);
    finish(1, "clip", &waiting[1]);
}

static void failed_poster__is_the_thumbnail_without_another_try(void **state)
{
    (void)state;
    start(&waiting[0], POSTER);
    finish(0, NULL, &waiting[0]);
    assert_string_equal(get(BROADCAST "/thumb.jpg", waiting[0].status), waiting[0].text);
    assert_string_equal(get(POSTER, waiting[0].status), waiting[0].text);
    assert_int_equal(n_started, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(poster__is_made_once_and_beside_busy_clips, setup,
                                        edge_teardown),
        cmocka_unit_test_setup_teardown(failed_poster__is_the_thumbnail_without_another_try, setup,
                                        edge_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
