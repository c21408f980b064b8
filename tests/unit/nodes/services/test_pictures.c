/* Pictures with real views and a real store, and a log in memory. */
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#include "../../nomem.h"
#include "../../views/feed.h"
#include "../two_nodes.h"
#include "nodes/services/pictures/priv.h"
#include "views/priv.h"
#include "views/record.h"

#define LONGEST "a234567890123456789012345.b234567890123456789012"

static char dir[64];
static struct pictures *pictures;
static bool is_home;
static atomic_int write_error, read_error, unlink_error;
static _Thread_local unsigned countdown;

static bool allocation_fails(void)
{
    return countdown > 0 && --countdown == 0;
}

__typeof__(homes_serves) __wrap_homes_serves;
bool __wrap_homes_serves(const struct homes *h, uint32_t partition)
{
    (void)h;
    (void)partition;
    return is_home;
}

__typeof__(homes_serves_channel) __wrap_homes_serves_channel;
bool __wrap_homes_serves_channel(const struct homes *h, const char *channel)
{
    (void)h;
    assert_null(strchr(channel, '.'));
    return is_home;
}

__typeof__(env_file_pwrite) __wrap_env_file_pwrite, __real_env_file_pwrite;
int __wrap_env_file_pwrite(struct env_file *file, const void *buf, size_t n, uint64_t offset,
                           struct error *err)
{
    return write_error != 0 ? write_error : __real_env_file_pwrite(file, buf, n, offset, err);
}

__typeof__(env_file_pread) __wrap_env_file_pread, __real_env_file_pread;
int __wrap_env_file_pread(struct env_file *file, void *buf, size_t n, uint64_t offset,
                          size_t *ret_n, struct error *err)
{
    return read_error != 0 ? read_error : __real_env_file_pread(file, buf, n, offset, ret_n, err);
}

/* It fails once. */
__typeof__(env_unlink) __wrap_env_unlink, __real_env_unlink;
int __wrap_env_unlink(struct env *env, const char *path, struct error *err)
{
    int rc = atomic_exchange(&unlink_error, 0);
    return rc != 0 ? rc : __real_env_unlink(env, path, err);
}

/* --- The node --- */

static bool is_sweeping(void)
{
    const struct picture_sweep *s = &pictures->sweep;
    return s->routine.fiber != NULL || memchr(s->is_due, true, sizeof(s->is_due)) != NULL;
}

static void settle(void)
{
    RUN_UNTIL(!is_sweeping() && pictures->n_in_store == 0);
}

static void start(void)
{
    void *state = NULL;
    assert_int_equal(pictures_start(&nodes[0], &state, NULL), 0);
    pictures = state;
    settle();
}

static void stop(void)
{
    bool stopped = false;
    pictures_stop(pictures, set_flag, &stopped);
    RUN_UNTIL(stopped);
}

static int setup(void **state)
{
    const struct store_options options = {.dir = dir, .cache_bytes_max = 1 << 20};
    (void)state;
    is_home = true;
    two_nodes_open(VIEW_RULES_NEWEST);
    make_folder(dir);
    assert_int_equal(store_open(nodes[0].env, &options, &nodes[0].store, NULL), 0);
    start();
    return 0;
}

static int teardown(void **state)
{
    bool closed = false;
    (void)state;
    assert_int_equal(pictures->of_files.n_running + pictures->of_log.n_running, 0);
    stop();
    store_close(nodes[0].store, set_flag, &closed);
    RUN_UNTIL(closed);
    two_nodes_close();
    remove_folder(dir);
    return 0;
}

/* "" erases it. */
static struct picture_ref put(const char *name, const char *text)
{
    uint8_t bytes[32];
    struct picture_ref ref = {0};
    Weir__PrivateEmote m = WEIR__PRIVATE_EMOTE__INIT;
    memcpy(bytes, text, strlen(text) + 1);
    m.webp = (ProtobufCBinaryData){strlen(text), bytes};
    assert_int_equal(two_nodes_submit(VIEW_PRIVATE, name, &m.base), VERDICT_OK);
    assert_int_equal(picture_ref_get(nodes[0].views, PRIVATE_BODY(EMOTE), name, &ref),
                     text[0] != '\0' ? 0 : WEIR_ENOTFOUND);
    return ref;
}

static const char *path_of(const struct picture_ref *ref)
{
    static char path[256];
    char object[PICTURE_OBJECT_SIZE];
    picture_object(ref, object);
    (void)snprintf(path, sizeof(path), "%s/00/%s", dir, object);
    return path;
}

static bool has_file(const struct picture_ref *ref)
{
    settle();
    return access(path_of(ref), F_OK) == 0;
}

struct reading {
    struct picture_request req;
    bool done;
    int status;
    char text[32];
};

static void on_read(void *data, int status, struct http_body *body)
{
    struct reading *r = data;
    r->done = true;
    r->status = status;
    if (status == 0) {
        memcpy(r->text, body->data, body->len);
    }
}

static void begin(const struct picture_ref *ref, struct reading *r)
{
    *r = (struct reading){.req = {.data = r, .cb = on_read}};
    r->status = picture_read(pictures, ref, &r->req);
    r->done = r->status != 0;
}

static void expect(const struct picture_ref *ref, const char *text, unsigned n_log_reads)
{
    struct reading r;
    settle();
    fake_log.n_batch_reads = 0;
    begin(ref, &r);
    RUN_UNTIL(r.done);
    assert_string_equal(r.text, text);
    assert_int_equal(fake_log.n_batch_reads, n_log_reads);
}

/* --- The view --- */

static void expect_stored(bool has_refs, const char *expected, size_t len)
{
    struct feed f;
    struct bytes value;
    char key[RECORD_KEY_MAX];
    uint8_t picture[] = "123456789";
    Weir__PrivateRecord *stored = NULL;
    Weir__PrivateArtwork m = WEIR__PRIVATE_ARTWORK__INIT;
    m.webp = (ProtobufCBinaryData){9, picture};
    m.version = 7;
    feed_open_topics(&f, (const uint32_t[VIEW_TOPICS]){[VIEW_PRIVATE] = 1});
    if (has_refs) {
        picture_refs_enable(f.views);
    }
    bytes_init(&value, RECORD_BYTES_MAX);
    record_pack(VIEW_PRIVATE, "ann.banner", &m.base, &value, key);
    f.next[VIEW_PRIVATE] = 0x100000203;
    assert_int_equal(feed_raw(&f, VIEW_PRIVATE, value.data, value.len), VERDICT_OK);
    assert_int_equal(private_get(f.views, PRIVATE_BODY(ARTWORK), "ann.banner", &stored), 0);
    assert_int_equal(stored->artwork->version, 7);
    assert_int_equal(stored->artwork->webp.len, len);
    assert_memory_equal(stored->artwork->webp.data, expected, len);
    weir__private_record__free_unpacked(stored, NULL);
    bytes_close(&value);
    feed_close(&f);
}

static void formats__stay_the_same(void **state)
{
    char object[PICTURE_OBJECT_SIZE];
    (void)state;
    expect_stored(true, "\3\2\0\0\1\0\0\0\x09\0\0\0\x83\x92\x06\xe3", 16);
    picture_object(&(struct picture_ref){PRIVATE_BODY(PICTURE), "123456789", .offset = 26}, object);
    assert_string_equal(object, "0000000000000832/p-123456789-1a");
    picture_object(&(struct picture_ref){PRIVATE_BODY(EMOTE), LONGEST, .offset = INT64_MAX},
                   object);
    assert_true(store_object_valid(object) && !store_can_pack(object));
}

/* A restore writes only the records that equal those of its view. */
static void detached_view__keeps_the_bytes(void **state)
{
    (void)state;
    expect_stored(false, "123456789", 9);
}

/* --- Files --- */

static void replacing_and_erasing__clear_disk_and_memory(void **state)
{
    (void)state;
    const struct picture_ref first = put(LONGEST, "first");
    expect(&first, "first", 0);
    struct http_body *cached = picture_cached(pictures, &first);
    assert_non_null(cached);
    http_body_unref(cached);
    const struct picture_ref second = put(LONGEST, "second");
    expect(&second, "second", 0);
    assert_false(has_file(&first));
    assert_null(picture_cached(pictures, &first));
    unlink_error = WEIR_EIO;
    (void)put(LONGEST, "");
    assert_false(has_file(&second));
    assert_int_equal(unlink_error, 0);
    expect(&second, "second", 1); /* a request from before the erasure */
    assert_false(has_file(&second));
    assert_null(picture_cached(pictures, &second));
}

static void start__removes_only_what_was_erased_meanwhile(void **state)
{
    (void)state;
    const struct picture_ref gone = put("ann.hi", "hi"), kept = put("ann.pack", "pack");
    assert_true(has_file(&gone));
    stop();
    (void)put("ann.hi", "");
    start();
    assert_false(has_file(&gone));
    assert_true(has_file(&kept));
}

static void files__follow_the_homes(void **state)
{
    (void)state;
    const struct picture_ref ref = put("ann.hi", "hi");
    assert_true(has_file(&ref));
    is_home = false;
    pictures->homes.changed(pictures);
    expect(&ref, "hi", 1);
    assert_false(has_file(&ref));
    is_home = true;
    expect(&ref, "hi", 1);
    expect(&ref, "hi", 0);
}

static void bad_disk__is_bypassed_and_repaired(void **state)
{
    (void)state;
    write_error = WEIR_ENOSPC;
    const struct picture_ref ref = put("ann.hi", "hello");
    expect(&ref, "hello", 1);
    settle();
    write_error = 0;
    expect(&ref, "hello", 1);
    expect(&ref, "hello", 0);
    read_error = WEIR_EIO;
    expect(&ref, "hello", 1);
    read_error = 0;
    settle();
    FILE *file = fopen(path_of(&ref), "w");
    assert_non_null(file);
    assert_true(fputs("jello", file) >= 0);
    assert_int_equal(fclose(file), 0);
    expect(&ref, "hello", 1);
    expect(&ref, "hello", 0);
}

/* --- Reads --- */

static void requests__share_a_read(void **state)
{
    struct reading r[3];
    (void)state;
    is_home = false;
    const struct picture_ref ref = put("ann.hi", "hi");
    for (unsigned i = 0; i < 3; i++) {
        begin(&ref, &r[i]);
    }
    picture_read_cancel(&r[0].req);
    RUN_UNTIL(r[1].done && r[2].done);
    assert_false(r[0].done);
    assert_string_equal(r[2].text, "hi");
    assert_int_equal(fake_log.n_batch_reads, 1);
}

static void other_record__is_never_served(void **state)
{
    struct reading r;
    (void)state;
    struct picture_ref ref = put("ann.hi", "hi");
    ref.offset = put("bea.ho", "ho").offset;
    begin(&ref, &r);
    RUN_UNTIL(r.done);
    assert_int_equal(r.status, WEIR_EUNAVAILABLE);
}

static void silent_log__bounds_the_reads_and_ends_them(void **state)
{
    static struct reading r[PICTURE_READS_MAX + 1];
    (void)state;
    struct picture_ref ref = put("ann.hi", "hi");
    for (unsigned i = 0; i <= PICTURE_READS_MAX; i++) {
        ref.offset++;
        begin(&ref, &r[i]);
    }
    assert_int_equal(r[PICTURE_READS_MAX].status, WEIR_EBUSY);
    RUN_UNTIL(pictures->reads.n == 0 && pictures->n_in_store == 0);
    for (unsigned i = 0; i < PICTURE_READS_MAX; i++) {
        assert_int_equal(r[i].status, WEIR_ETIMEOUT);
    }
}

static void silent_log__holds_up_no_file(void **state)
{
    struct reading r[PICTURE_READS_RUNNING_MAX], of_file;
    (void)state;
    const struct picture_ref stored = put("ann.hi", "hi");
    struct picture_ref ref = stored;
    assert_true(has_file(&stored));
    for (unsigned i = 0; i < PICTURE_READS_RUNNING_MAX; i++) {
        ref.offset++;
        begin(&ref, &r[i]);
    }
    RUN_UNTIL(pictures->of_log.n_running == PICTURE_READS_RUNNING_MAX);
    begin(&stored, &of_file);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    assert_true(list_empty(&pictures->of_files.waiting));
    RUN_UNTIL(of_file.done);
    assert_string_equal(of_file.text, "hi");
    stop();
    start();
}

static void stop__ends_a_read_in_each_state(void **state)
{
    (void)state;
    struct picture_ref ref = put("ann.hi", "hi");
    ref.offset++;
    for (unsigned turns = 0; fake_log.n_batch_reads == 0; turns = 2 * turns + 1) {
        struct reading r;
        begin(&ref, &r);
        for (unsigned i = 0; i < turns; i++) {
            (void)uv_run(&loop, UV_RUN_NOWAIT);
        }
        stop();
        assert_true(r.done && r.status < 0);
        start();
    }
}

static void failed_allocations__lose_nothing_and_leave_nothing(void **state)
{
    unsigned n_failed = 0;
    (void)state;
    for (unsigned i = 1, left = 0; left == 0; i++) {
        struct reading r;
        is_home = true;
        const struct picture_ref replaced = put("ann.hi", "old");
        settle();
        is_home = false;
        const struct picture_ref ref = put("ann.hi", "new");
        is_home = true;
        countdown = i;
        begin(&ref, &r);
        RUN_UNTIL(r.done);
        picture_sweep_folder(pictures, picture_folder_of(ref.name));
        settle();
        left = countdown;
        countdown = 0;
        n_failed += r.status != 0;
        assert_false(has_file(&replaced));
        expect(&ref, "new", has_file(&ref) ? 0 : 1);
    }
    assert_true(n_failed > 0);
}

static void starting_node__writes_no_file_before_it_has_caught_up(void **state)
{
    (void)state;
    struct view_partition *p = view_partition_get(nodes[0].views, VIEW_PRIVATE, 0);
    nodes[0].views->private_was_complete = true; /* else it could not even read the reference */
    p->target = p->next + 2;
    const struct picture_ref early = put("ann.early", "one");
    const struct picture_ref last = put("ann.last", "two");
    assert_true(has_file(&last));
    assert_false(has_file(&early));
    expect(&early, "one", 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(formats__stay_the_same),
        cmocka_unit_test(detached_view__keeps_the_bytes),
        TEST(replacing_and_erasing__clear_disk_and_memory),
        TEST(start__removes_only_what_was_erased_meanwhile),
        TEST(files__follow_the_homes),
        TEST(bad_disk__is_bypassed_and_repaired),
        TEST(requests__share_a_read),
        TEST(other_record__is_never_served),
        TEST(silent_log__bounds_the_reads_and_ends_them),
        TEST(silent_log__holds_up_no_file),
        TEST(stop__ends_a_read_in_each_state),
        TEST(failed_allocations__lose_nothing_and_leave_nothing),
        TEST(starting_node__writes_no_file_before_it_has_caught_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
