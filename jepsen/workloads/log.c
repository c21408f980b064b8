/* The log itself: half of the processes send, some are assigned keys and read them from the start,
 * some are members of a consumer group. A key is a partition; values are unique in it.
 *
 *   :send [[:send k v]]   :poll [[:poll]]   :assign [k ..] :seek-to-beginning? true
 *   :subscribe [k ..] :group "g"   :commit {k next} :group "g"   :crash nil
 *
 * At the end every reader is assigned all keys again and polls to the end; so does the group. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "jepsen/workloads/log_driver.h"

#define POLL_MAX      100 /* records of one poll */
#define POLL_US       300000u
#define READERS_AGAIN 60 /* one in so many polls is replaced by an assignment */
#define COMMITS       4  /* one in so many of a group's operations is a commit */
#define FINAL_US      5000u
#define ENDS_RETRY_US 200000u

static void poll_end(struct log_worker *w);

/* --- Incoming records --- */

static void pause_all(struct log_worker *w, bool pause)
{
    w->paused = pause;
    if (w->log->driver->pause != NULL) {
        w->log->driver->pause(w);
    }
}

void log_take(struct log_worker *w, uint32_t key, int64_t offset, const void *value, size_t len)
{
    char text[32] = "";
    if (len > 0) {
        memcpy(text, value, len < sizeof(text) ? len : sizeof(text) - 1);
    }
    if (w->n == LOG_BUFFER_MAX) {
        run_found(w->log->run, "pause-ignored", "a paused consumer delivered more records");
        return;
    }
    w->buffer[(w->first + w->n++) % LOG_BUFFER_MAX] =
        (struct log_record){.key = key, .offset = offset, .value = strtoll(text, NULL, 10)};
}

void log_received(struct log_worker *w)
{
    if (!w->paused && w->n > LOG_BUFFER_MAX / 4) {
        pause_all(w, true);
    }
    if (w->polling) {
        poll_end(w);
    }
}

/* Drops records of a key that wait to be polled. */
static void forget(struct log_worker *w, uint32_t key)
{
    unsigned n = 0;
    for (unsigned i = 0; i < w->n; i++) {
        struct log_record r = w->buffer[(w->first + i) % LOG_BUFFER_MAX];
        if (r.key != key) {
            w->buffer[(w->first + n++) % LOG_BUFFER_MAX] = r;
        }
    }
    w->n = n;
}

void log_key_assigned(struct log_worker *w, uint32_t key)
{
    w->held[key] = w->rebalanced[key] = true;
    w->next[key] = -1;
}

void log_key_revoked(struct log_worker *w, uint32_t key)
{
    w->held[key] = false;
    w->rebalanced[key] = true;
    forget(w, key);
}

/* --- Sending --- */

void log_sent(struct log_worker *w, enum history_type type, int64_t offset, const char *error)
{
    if (type == HISTORY_OK) {
        process_end(w->p, type, NULL, "[[:send %u [%" PRId64 " %" PRId64 "]]]", w->key, offset,
                    w->value);
    } else {
        process_end(w->p, type, error, "[[:send %u %" PRId64 "]]", w->key, w->value);
    }
}

static void send_one(struct log_worker *w)
{
    struct log *log = w->log;
    char text[32];
    w->key = (uint32_t)run_random(log->run, LOG_KEYS);
    w->value = log->values[w->key]++;
    size_t n = str_print(text, sizeof(text), "%" PRId64, w->value);
    char producer[32] = "";
    if (log->driver->keeps_order) {
        (void)snprintf(producer, sizeof(producer), ", :producer %u", w->p->slot);
    }
    process_invoke(w->p, "send", "[[:send %u %" PRId64 "]]%s", w->key, w->value, producer);
    log->driver->send(w, text, n);
}

/* --- Polling --- */

/* Appends the polled records of one key: " k [[offset value] ..]". */
static size_t put_key(struct log_worker *w, uint32_t key, unsigned n, char *out, size_t size)
{
    size_t len = 0;
    for (unsigned i = 0; i < n; i++) {
        const struct log_record *r = &w->buffer[(w->first + i) % LOG_BUFFER_MAX];
        if (r->key != key) {
            continue;
        }
        len += str_print(out + len, size - len, "%s[%" PRId64 " %" PRId64 "]", len == 0 ? "[" : " ",
                         r->offset, r->value);
        w->next[key] = r->offset + 1;
    }
    if (len > 0) {
        len += str_print(out + len, size - len, "]");
    }
    return len;
}

static void put_rebalanced(struct log_worker *w, char *out, size_t size)
{
    size_t len = 0;
    out[0] = '\0';
    for (uint32_t k = 0; k < LOG_KEYS; k++) {
        if (w->rebalanced[k]) {
            len += str_print(out + len, size - len, "%s%u", len == 0 ? ", :rebalanced [" : " ", k);
            w->rebalanced[k] = false;
        }
    }
    if (len > 0) {
        (void)snprintf(out + len, size - len, "]");
    }
}

static void given(struct log_worker *w)
{
    for (uint32_t k = 0; k < LOG_KEYS && w->role == LOG_MEMBER; k++) {
        if (w->held[k] && w->next[k] >= 0) {
            if (w->log->driver->polled != NULL) {
                w->log->driver->polled(w, k);
            }
            w->log->given[k] = w->next[k] > w->log->given[k] ? w->next[k] : w->log->given[k];
        }
    }
}

static void poll_end(struct log_worker *w)
{
    static char text[POLL_MAX * 48 + LOG_KEYS * 32]; /* one loop, one thread */
    char one[POLL_MAX * 48], rebalanced[64];
    unsigned n = w->n < POLL_MAX ? w->n : POLL_MAX;
    size_t len = 0;
    w->polling = false;
    env_timer_stop(&w->timer);
    put_rebalanced(w, rebalanced, sizeof(rebalanced));
    for (uint32_t k = 0; k < LOG_KEYS; k++) {
        size_t m = put_key(w, k, n, one, sizeof(one));
        if (m > 0) {
            len += str_print(text + len, sizeof(text) - len, "%s%u %.*s", len > 0 ? ", " : "", k,
                             (int)m, one);
        }
    }
    w->first = (w->first + n) % LOG_BUFFER_MAX;
    w->n -= n;
    process_end(w->p, HISTORY_OK, NULL, "[[:poll {%.*s}]]%s", (int)len, text, rebalanced);
    given(w);
    if (w->paused && w->n <= LOG_BUFFER_MAX / 8) {
        pause_all(w, false);
    }
}

static void on_poll_timer(struct env_timer *timer)
{
    struct log_worker *w = timer->data;
    if (w->polling) {
        poll_end(w);
    }
}

static void poll_begin(struct log_worker *w)
{
    process_invoke(w->p, "poll", "[[:poll]]");
    w->polling = true;
    if (w->n > 0) {
        poll_end(w);
    } else {
        env_timer_start(&w->timer, POLL_US, on_poll_timer);
    }
}

/* --- Assignment --- */

/* `mask`: a bit per key. */
static void assign(struct log_worker *w, unsigned mask)
{
    char text[64];
    size_t len = 0;
    struct error err = {0};
    w->n = 0;
    w->paused = false;
    for (uint32_t k = 0; k < LOG_KEYS; k++) {
        w->next[k] = -1;
        if ((mask >> k & 1) != 0) {
            len += str_print(text + len, sizeof(text) - len, "%s%u", len > 0 ? " " : "", k);
        }
    }
    process_invoke(w->p, "assign", "[%s], :seek-to-beginning? true", text);
    if (w->log->driver->assign(w, mask, &err) != 0) {
        run_failed(w->log->run, err.text);
    }
    w->assigned = true;
    process_end(w->p, HISTORY_OK, NULL, "[%s], :seek-to-beginning? true", text);
}

static void subscribe(struct log_worker *w)
{
    struct error err = {0};
    process_invoke(w->p, "subscribe", "[0 1 2 3 4 5], :group \"" LOG_GROUP "\"");
    memset(w->held, 0, sizeof(w->held));
    memset(w->rebalanced, 0, sizeof(w->rebalanced));
    w->n = 0;
    w->paused = false;
    if (w->log->driver->subscribe(w, &err) != 0) {
        run_failed(w->log->run, err.text);
        process_end(w->p, HISTORY_FAIL, "failed", "[0 1 2 3 4 5], :group \"" LOG_GROUP "\"");
        return;
    }
    w->subscribed = true;
    process_end(w->p, HISTORY_OK, NULL, "[0 1 2 3 4 5], :group \"" LOG_GROUP "\"");
}

static void put_next(const struct log_worker *w, char *out, size_t size)
{
    size_t len = 0;
    out[0] = '\0';
    for (uint32_t k = 0; k < LOG_KEYS; k++) {
        if (w->held[k] && w->next[k] >= 0) {
            len += str_print(out + len, size - len, "%s%u %" PRId64, len > 0 ? ", " : "", k,
                             w->next[k]);
        }
    }
}

/* The client ended abruptly; a new process takes its place. */
void log_dropped(struct log_worker *w)
{
    if (w->committing[0] != '\0') {
        process_end(w->p, HISTORY_INFO, "no answer", "%s", w->committing);
    } else {
        process_end(w->p, HISTORY_INFO, "crashed", "nil");
    }
}

static void drop_client(struct log_worker *w)
{
    w->subscribed = false;
    w->n = 0;
    w->log->driver->drop(w);
}

static void crash(struct log_worker *w)
{
    process_invoke(w->p, "crash", "nil");
    w->committing[0] = '\0';
    drop_client(w);
}

void log_committed(struct log_worker *w, enum history_type type, const char *error)
{
    if (type == HISTORY_INFO) {
        drop_client(w); /* which ends the process */
    } else {
        process_end(w->p, type, error, "%s", w->committing);
    }
}

static void commit(struct log_worker *w)
{
    char text[200];
    put_next(w, text, sizeof(text));
    (void)snprintf(w->committing, sizeof(w->committing), "{%s}, :group \"" LOG_GROUP "\"", text);
    process_invoke(w->p, "commit", "%s", w->committing);
    w->log->driver->commit(w);
}

/* --- The next operation --- */

void log_next(void *state, struct process *p)
{
    struct log *log = state;
    struct log_worker *w = &log->workers[p->slot];
    struct run *run = log->run;
    if (w->role == LOG_SENDER) {
        send_one(w);
    } else if (w->role == LOG_READER) {
        if (!w->assigned || run_random(run, READERS_AGAIN) == 0) {
            assign(w, 1 + (unsigned)run_random(run, (1u << LOG_KEYS) - 1));
        } else {
            poll_begin(w);
        }
    } else if (!w->subscribed) {
        subscribe(w);
    } else if (run_random(run, log->driver->crashes) == 0) {
        crash(w);
    } else if (run_random(run, COMMITS) == 0) {
        commit(w);
    } else {
        poll_begin(w);
    }
}

/* --- The end --- */

static bool is_done(const struct log *log)
{
    for (unsigned i = 0; i < log->n; i++) {
        const struct log_worker *w = &log->workers[i];
        for (unsigned k = 0; k < LOG_KEYS && w->role == LOG_READER; k++) {
            if (log->ends[k] > 0 && w->next[k] < log->ends[k]) {
                return false;
            }
        }
    }
    for (unsigned k = 0; k < LOG_KEYS; k++) {
        if (log->given[k] < log->ends[k]) {
            return false;
        }
    }
    return true;
}

static void on_final(struct env_timer *timer)
{
    struct log *log = timer->data;
    bool busy = false, done = is_done(log);
    for (unsigned i = 0; i < log->n; i++) {
        struct log_worker *w = &log->workers[i];
        busy |= w->p->busy;
        if (w->p->busy || w->role == LOG_SENDER || done) {
            continue;
        }
        if (w->role == LOG_MEMBER && !w->subscribed) {
            subscribe(w);
        } else {
            poll_begin(w);
        }
    }
    if (done && !busy) {
        run_final_done(log->run);
    } else {
        env_timer_start(timer, FINAL_US, on_final);
    }
}

static void on_ends_retry(struct env_timer *timer)
{
    log_final(timer->data);
}

void log_end_read(struct log *log, uint32_t key, int64_t end)
{
    log->ends[key] = end;
    if (--log->ends_missing > 0 || log->stopping) {
        return;
    }
    for (unsigned k = 0; k < LOG_KEYS; k++) {
        if (log->ends[k] < 0) {
            env_timer_start(&log->timer, ENDS_RETRY_US, on_ends_retry);
            return;
        }
    }
    for (unsigned i = 0; i < log->n; i++) {
        if (log->workers[i].role == LOG_READER) {
            assign(&log->workers[i], (1u << LOG_KEYS) - 1);
        }
    }
    env_timer_start(&log->timer, 0, on_final);
}

void log_final(void *state)
{
    struct log *log = state;
    log->ends_missing = LOG_KEYS;
    log->driver->read_ends(log);
}

/* --- Start and end --- */

int log_start(struct run *run, const struct log_driver *driver, void **ret_state, struct error *err)
{
    static const enum log_role roles[] = {LOG_SENDER, LOG_READER, LOG_SENDER, LOG_MEMBER};
    struct log *log = calloc(1, sizeof(*log));
    if (log == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory");
    }
    log->run = run;
    log->driver = driver;
    log->n = run_n_processes(run);
    log->workers = calloc(log->n, sizeof(*log->workers));
    int rv = log->workers == NULL ? error_set(err, WEIR_ENOMEM, "no memory")
                                  : env_timer_init(run_env(run), &log->timer);
    for (unsigned i = 0; rv == 0 && i < log->n; i++) {
        struct log_worker *w = &log->workers[i];
        w->log = log;
        w->p = run_process(run, i);
        w->role = roles[i % 4];
        rv = env_timer_init(run_env(run), &w->timer);
        w->timer.data = w;
    }
    log->timer.data = log;
    rv = rv == 0 ? driver->open(log, err) : rv;
    if (rv == 0) {
        *ret_state = log;
    }
    return rv;
}

void log_closed(struct log *log)
{
    struct run *run = log->run;
    free(log->workers);
    free(log);
    run_stopped(run);
}

void log_stop(void *state)
{
    struct log *log = state;
    log->stopping = true;
    env_timer_close(&log->timer);
    for (unsigned i = 0; i < log->n; i++) {
        env_timer_close(&log->workers[i].timer);
    }
    log->driver->close(log);
}
