/* Two nodes that notify the followers of one broadcast, with real views and a log in memory. What
 * they send is only noted. */
#include "../../../run_until.h"
#include "../../../views/fake_log.h"
#include "../../../views/feed.h"

#include <string.h>

#include "base/env_uv.h"
#include "nodes/api/notify/job.h"
#include "views/accounts/accounts.h"

#define FANS 3

static uv_loop_t loop;
static struct env *env;
static struct config config;
static struct node nodes[2];
static struct api apis[2];
static struct views *views;
static struct view_listener listener;
static struct notify_job *jobs[2];
static char dir[64];
static bool done;

static struct notify_message *messages[16];
static unsigned n_messages;

/* --- Instead of notify_send.c --- */

int notify_send_new(struct api *api, struct notify_send **ret_send, struct error *err)
{
    (void)api;
    (void)ret_send;
    return error_set(err, WEIR_EINVAL, "not in this test");
}

void notify_send_free(struct notify_send *send)
{
    (void)send;
}

const char *notify_send_key(const struct notify_send *send)
{
    (void)send;
    return "";
}

void notify_send_start(struct notify_send *send, struct notify_message *message)
{
    (void)send;
    assert_true(n_messages < 16);
    messages[n_messages++] = message;
}

/* The log in memory has no keys, which the record for newer rules needs. So everybody follows. */
int __wrap_accounts_follow(struct views *v, const char *user, const char *channel, int64_t *ret);
int __wrap_accounts_follow(struct views *v, const char *user, const char *channel, int64_t *ret)
{
    (void)v;
    (void)user;
    *ret = 0;
    return strcmp(channel, "star") == 0 ? 0 : WEIR_ENOTFOUND;
}

/* --- A cluster --- */

static void on_done(void *data)
{
    *(bool *)data = true;
}

static void on_record(void *data, int status, enum verdict verdict)
{
    (void)data;
    assert_int_equal(status, 0);
    assert_int_equal(verdict, VERDICT_OK);
    done = true;
}

static void put(const char *key, const ProtobufCMessage *record)
{
    done = false;
    assert_int_equal(api_record(&apis[0], VIEW_ACCOUNTS, key, record, on_record, NULL), 0);
    RUN_UNTIL(done);
}

static void put_user(const char *name)
{
    Weir__UserCreate m = WEIR__USER_CREATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    m.name = m.display_name = message_text(name);
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE;
    r.user_create = &m;
    put(name, &r.base);
}

static void put_fan(const char *name)
{
    struct notify_device device = {.name = "browser"};
    put_user(name);
    (void)snprintf(device.endpoint, sizeof(device.endpoint), "https://push.example.org/%s", name);
    notify_device_id(device.endpoint, device.id);
    done = false;
    assert_int_equal(notify_device_put(&apis[0], name, &device, on_record, NULL), 0);
    RUN_UNTIL(done);
}

/* As the notifier does. */
static void on_private(void *data, const struct view_event *event)
{
    const Weir__PrivateRecord *r = event->record;
    (void)data;
    for (unsigned i = 0; i < 2; i++) {
        if (r->body_case == WEIR__PRIVATE_RECORD__BODY_LIVE && jobs[i] != NULL) {
            notify_job_seen(jobs[i], r->live->sender == nodes[i].self->id);
        }
    }
}

static int setup(void **state)
{
    (void)state;
    config = (struct config){.secret = "a secret of the tests", .n_nodes = 2};
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    make_folder(dir);
    fake_log_open(env);
    assert_int_equal(views_open(env, fake_log_client(), dir, &views, NULL), 0);
    for (unsigned i = 0; i < 2; i++) {
        config.nodes[i].id = i + 1;
        nodes[i] =
            (struct node){.config = &config, .self = &config.nodes[i], .env = env, .views = views};
        apis[i] = (struct api){.node = &nodes[i]};
        seal_init(&apis[i].seal, &config);
    }
    RUN_UNTIL(views_ready(views));
    put_user("star");
    for (unsigned i = 0; i < FANS; i++) {
        put_fan((const char *[FANS]){"ann", "bob", "eve"}[i]);
    }
    listener.event = on_private;
    views_listen(views, VIEW_PRIVATE, &listener);
    n_messages = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    views_unlisten(&listener);
    done = false;
    views_close(views, on_done, &done);
    RUN_UNTIL(done);
    fake_log_close();
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    remove_folder(dir);
    return 0;
}

static void job_start(unsigned i, const Weir__PrivateLive *record)
{
    const struct lifecycle_channel channel = {.name = "star", .broadcast = {.id = 7}};
    jobs[i] = notify_job_new(&apis[i], NULL, &channel, record);
    assert_non_null(jobs[i]);
}

/* False: the job has ended. */
static bool job_run(unsigned i)
{
    if (jobs[i] != NULL && notify_job_step(jobs[i]) < 0) {
        notify_job_free(jobs[i]);
        jobs[i] = NULL;
    }
    return jobs[i] != NULL;
}

static void answer(unsigned from, enum notify_result result)
{
    for (unsigned i = from; i < n_messages; i++) {
        messages[i]->done(messages[i], result);
    }
}

static void notify_job__claimed_by_two_nodes_is_done_by_one(void **state)
{
    (void)state;
    fake_log.hold_records = true;
    job_start(0, NULL);
    job_start(1, NULL);
    assert_true(job_run(0) && job_run(1));
    fake_log.hold_records = false;
    fake_log_release(); /* both claims are folded in one batch */
    RUN_UNTIL(!job_run(1));
    RUN_UNTIL((job_run(0), n_messages == FANS));
    answer(0, NOTIFY_SENT);
    RUN_UNTIL(!job_run(0));
    assert_int_equal(n_messages, FANS);
}

static void notify_job__continues_with_those_who_were_not_notified(void **state)
{
    Weir__PrivateRecord *r = NULL;
    (void)state;
    job_start(0, NULL);
    RUN_UNTIL((job_run(0), n_messages == FANS));
    messages[0]->done(messages[0], NOTIFY_SENT);
    messages[1]->done(messages[1], NOTIFY_REFUSED);
    RUN_UNTIL((job_run(0), private_get(views, WEIR__PRIVATE_RECORD__BODY_LIVE, "star", &r) == 0 &&
                               (r->live->n_open == 1 ||
                                (weir__private_record__free_unpacked(r, NULL), false))));
    RUN_UNTIL(apis[0].n_pending == 0);
    notify_job_free(jobs[0]); /* its node dies */
    jobs[0] = NULL;
    job_start(1, r->live);
    weir__private_record__free_unpacked(r, NULL);
    RUN_UNTIL((job_run(1), n_messages == FANS + 1));
    answer(FANS, NOTIFY_GONE);
    RUN_UNTIL(!job_run(1));
    assert_int_equal(n_messages, FANS + 1);
    RUN_UNTIL(apis[1].n_pending == 0);
    unsigned left = 0;
    for (unsigned i = 0; i < FANS; i++) {
        json_t *devices = notify_devices(&apis[0], (const char *[FANS]){"ann", "bob", "eve"}[i]);
        left += (unsigned)json_array_size(devices);
        json_decref(devices);
    }
    assert_int_equal(left, FANS - 1);
}

static void on_erased(void *data, int status)
{
    (void)data;
    assert_int_equal(status, 0);
    done = true;
}

static int is_left(void *data, const Weir__PrivateRecord *record)
{
    (void)record;
    ++*(unsigned *)data;
    return 0;
}

static void notify_erase__leaves_nothing_of_the_account(void **state)
{
    struct notify_settings settings = {.push = false, .mail = true};
    unsigned n = 0;
    (void)state;
    done = false;
    assert_int_equal(notify_settings_put(&apis[0], "ann", &settings, on_record, NULL), 0);
    RUN_UNTIL(done);
    assert_int_equal(notify_settings(views, "ann", &settings), 0);
    assert_true(!settings.push && settings.mail);
    done = false;
    notify_erase(&apis[0], "ann", on_erased, NULL);
    RUN_UNTIL(done);
    assert_int_equal(private_each(views, WEIR__PRIVATE_RECORD__BODY_NOTIFY, is_left, &n), 0);
    assert_int_equal(n, 0);
    /* A device has two records. */
    assert_int_equal(private_each(views, WEIR__PRIVATE_RECORD__BODY_DEVICE, is_left, &n), 0);
    assert_int_equal(n, 2 * (FANS - 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(notify_job__claimed_by_two_nodes_is_done_by_one, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(notify_job__continues_with_those_who_were_not_notified,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(notify_erase__leaves_nothing_of_the_account, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
