#include "nodes/api/notify/job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/notify/text.h"

#define SLICE_RECORDS 32
#define SLICE_SENT    16
#define WRITE_NS      100000000ull
#define BEAT_NS       5000000000ull
#define SAFE_NS       (NOTIFIER_LEASE_MS * 500000ull) /* half the lease */
#define RETRY_S       10
#define RETRY_FACTOR  3
#define TRIES_MAX     5 /* over about 7 minutes */

/* What the walk visits: devices by USER.ID, then settings by USER for mails. */
static const Weir__PrivateRecord__BodyCase kinds[] = {WEIR__PRIVATE_RECORD__BODY_DEVICE,
                                                      WEIR__PRIVATE_RECORD__BODY_NOTIFY};
#define N_KINDS (sizeof(kinds) / sizeof(kinds[0]))

struct item {
    struct notify_message message;
    char name[PRIVATE_NAME_MAX + 1]; /* USER.ID: a device; USER: a mail */
    char to[PUSH_URL_MAX];
    char *mail;
    unsigned tries;
    uint64_t due_ns;
    bool sending;
};

struct notify_job {
    struct api *api;
    struct notify_send *send;
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast;
    struct notify_text text;
    uint32_t kind; /* of `kinds`; N_KINDS: the walk is over */
    struct private_place place;
    struct item *open[NOTIFY_OPEN_MAX];
    unsigned n_open, n_sending;
    uint64_t beat;
    uint64_t written_ns, confirmed_ns; /* the last record: begun; folded */
    uint64_t writing_ns;
    bool seen;    /* a record of this job is in the log */
    bool claimed; /* and no other node was faster */
    bool writing, changed, done, lost;
    bool ended; /* freed with the record in flight */
    unsigned sent, given_up;
};

static uint64_t now_ns(const struct notify_job *j)
{
    return env_now_ns(j->api->node->env);
}

/* --- Items --- */

static struct item *item_add(struct notify_job *j, const char *name)
{
    struct item *i = j->n_open < NOTIFY_OPEN_MAX ? calloc(1, sizeof(*i)) : NULL;
    if (i != NULL) {
        (void)snprintf(i->name, sizeof(i->name), "%s", name);
        j->open[j->n_open++] = i;
        j->changed = true;
    }
    return i;
}

static void item_free(struct item *i)
{
    free(i->mail);
    free(i);
}

static void item_remove(struct notify_job *j, struct item *item)
{
    for (unsigned i = 0; i < j->n_open; i++) {
        if (j->open[i] == item) {
            j->open[i] = j->open[--j->n_open];
            break;
        }
    }
    item_free(item);
    j->changed = true;
}

static void ignore(void *data, int status, enum verdict verdict)
{
    (void)data;
    (void)status;
    (void)verdict;
}

/* The user of an item, and the id of its device, or "". */
static void split(const char *name, char user[PRIVATE_NAME_MAX + 1], const char **ret_id)
{
    size_t n = strcspn(name, ".");
    (void)snprintf(user, PRIVATE_NAME_MAX + 1, "%.*s", (int)n, name);
    *ret_id = name[n] == '.' ? name + n + 1 : "";
}

static unsigned n_repeated(const struct notify_job *j)
{
    unsigned n = 0;
    for (unsigned i = 0; i < j->n_open; i++) {
        n += j->open[i]->tries > 0;
    }
    return n;
}

static void on_sent(struct notify_message *m, enum notify_result result)
{
    struct notify_job *j = m->data;
    struct item *i = container_of(m, struct item, message);
    char user[PRIVATE_NAME_MAX + 1];
    const char *id = NULL;
    i->sending = false;
    j->n_sending--;
    /* Half of the places stay free for those who were not notified yet. */
    bool room = i->tries > 0 || n_repeated(j) < NOTIFY_OPEN_MAX / 2;
    if (result == NOTIFY_LATER && room && ++i->tries < TRIES_MAX) {
        uint64_t wait_s = RETRY_S;
        for (unsigned t = 1; t < i->tries; t++) {
            wait_s *= RETRY_FACTOR;
        }
        wait_s = m->wait_s > wait_s ? m->wait_s : wait_s;
        i->due_ns = now_ns(j) + wait_s * 1000000000ull;
    } else {
        split(i->name, user, &id);
        if (result == NOTIFY_GONE) { /* if this fails, the next broadcast repeats it */
            (void)notify_device_erase(j->api, user, id, ignore, NULL);
        }
        j->sent += result == NOTIFY_SENT;
        j->given_up += result == NOTIFY_LATER;
        item_remove(j, i);
    }
}

/* False: there is nobody to notify any more. */
static bool item_prepare(struct notify_job *j, struct item *i)
{
    struct notify_device d;
    char user[PRIVATE_NAME_MAX + 1];
    const char *id = NULL;
    split(i->name, user, &id);
    i->message.is_mail = id[0] == '\0';
    if (i->message.is_mail) {
        free(i->mail);
        i->mail = notify_text_mail(j->api, &j->text, user, i->to, sizeof(i->to));
        i->message.text = i->mail;
        i->message.n = i->mail != NULL ? strlen(i->mail) : 0;
        return i->mail != NULL;
    }
    if (notify_device(j->api, user, id, &d) != 0) {
        return false;
    }
    (void)snprintf(i->to, sizeof(i->to), "%s", d.endpoint);
    i->message.keys = d.keys;
    i->message.topic = j->text.topic;
    i->message.text = j->text.push;
    i->message.n = strlen(j->text.push);
    return true;
}

/* Starts what is due. Without a recent record, another node may have taken over. True: there is
 * more. */
static bool send_due(struct notify_job *j)
{
    uint64_t now = now_ns(j);
    unsigned left = SLICE_SENT;
    if (now - j->confirmed_ns > SAFE_NS) {
        return false;
    }
    for (unsigned k = j->n_open; k > 0; k--) {
        struct item *i = j->open[k - 1];
        if (i->sending || now < i->due_ns) {
            continue;
        }
        if (left-- == 0) {
            return true;
        }
        if (!item_prepare(j, i)) {
            item_remove(j, i);
            continue;
        }
        i->sending = true;
        i->message.data = j;
        i->message.done = on_sent;
        i->message.to = i->to;
        i->message.now_s = env_wall_ms(j->api->node->env) / 1000;
        j->n_sending++;
        notify_send_start(j->send, &i->message);
    }
    return false;
}

/* --- The walk --- */

static int visit(void *data, const Weir__PrivateRecord *r)
{
    struct notify_job *j = data;
    struct notify_settings s;
    struct views *views = j->api->node->views;
    char user[PRIVATE_NAME_MAX + 1];
    const char *id = NULL;
    bool is_device = r->body_case == WEIR__PRIVATE_RECORD__BODY_DEVICE;
    split(r->name, user, &id);
    if (is_device && id[0] == '\0') { /* names the user of a browser */
        return 0;
    }
    int rc = notify_settings(views, user, &s);
    if (rc != 0 || !(is_device ? s.push : s.mail)) {
        return rc;
    }
    int64_t since_ms = 0;
    rc = accounts_follow(views, user, j->channel, &since_ms);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return item_add(j, r->name) != NULL ? 0 : 1; /* 1: no room now */
}

/* True: there is more to visit at once. */
static bool walk(struct notify_job *j)
{
    if (j->kind == N_KINDS || j->n_open == NOTIFY_OPEN_MAX) {
        return false;
    }
    int rc = private_slice(j->api->node->views, kinds[j->kind], &j->place, SLICE_RECORDS, visit, j);
    if (rc == 0) {
        j->kind++;
        j->place = (struct private_place){0};
        j->changed = true;
    }
    return rc >= 0 && j->n_open < NOTIFY_OPEN_MAX;
}

/* --- Records --- */

static void on_written(void *data, int status, enum verdict verdict)
{
    struct notify_job *j = data;
    bool good = status == 0 && verdict == VERDICT_OK;
    j->writing = false;
    if (j->ended) {
        notify_job_free(j);
    } else if (good) {
        j->claimed = !j->lost;
    } else {
        j->lost = j->lost || !j->claimed;
        j->changed = true;
        j->done = false;
    }
}

static void write_record(struct notify_job *j, bool done)
{
    char *names[NOTIFY_OPEN_MAX];
    Weir__PrivateLive m = WEIR__PRIVATE_LIVE__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    for (unsigned i = 0; i < j->n_open; i++) {
        names[i] = j->open[i]->name;
    }
    m.broadcast = j->broadcast;
    m.sender = j->api->node->self->id;
    m.beat = ++j->beat;
    m.done = done;
    m.kind = j->kind;
    m.partition = j->place.partition;
    m.after = j->place.name;
    m.n_open = j->n_open;
    m.open = names;
    r.name = j->channel;
    r.body_case = WEIR__PRIVATE_RECORD__BODY_LIVE;
    r.live = &m;
    j->written_ns = j->writing_ns = now_ns(j);
    j->writing = api_record_private(j->api, &r, on_written, j) == 0;
    j->changed = !j->writing;
    j->done = j->writing && done;
}

/* The first record is the claim: before it, nothing is sent. */
static void write_due(struct notify_job *j)
{
    uint64_t now = now_ns(j), since_ns = now - j->written_ns;
    bool complete = j->kind == N_KINDS && j->n_open == 0;
    if (!j->writing &&
        (!j->claimed || complete || since_ns > BEAT_NS || (j->changed && since_ns > WRITE_NS))) {
        write_record(j, complete && j->claimed);
    }
}

int notify_job_step(struct notify_job *j)
{
    if (j->lost || (j->done && !j->writing)) {
        return j->writing || j->n_sending > 0 ? 0 : -1;
    }
    bool more = j->claimed && !j->done && walk(j);
    more = (j->claimed && send_due(j)) || more;
    write_due(j);
    return more;
}

void notify_job_seen(struct notify_job *j, bool own)
{
    if (own) {
        j->seen = true;
        j->confirmed_ns = j->writing_ns;
    } else {
        j->lost = j->lost || !j->seen || now_ns(j) - j->confirmed_ns > SAFE_NS;
        j->changed = true; /* the next record replaces the other one */
    }
}

void notify_job_stop(struct notify_job *j)
{
    j->lost = true;
}

/* --- Begin and end --- */

struct notify_job *notify_job_new(struct api *api, struct notify_send *send,
                                  const struct lifecycle_channel *channel,
                                  const Weir__PrivateLive *record)
{
    struct notify_job *j = calloc(1, sizeof(*j));
    if (j == NULL || !notify_text_make(api, channel, &j->text)) {
        free(j);
        return NULL;
    }
    j->api = api;
    j->send = send;
    (void)snprintf(j->channel, sizeof(j->channel), "%s", channel->name);
    j->broadcast = channel->broadcast.id;
    if (record != NULL) {
        j->kind = record->kind < N_KINDS ? record->kind : N_KINDS;
        j->place.partition = record->partition;
        (void)snprintf(j->place.name, sizeof(j->place.name), "%s", record->after);
        j->beat = record->beat;
        for (size_t i = 0; i < record->n_open; i++) {
            (void)item_add(j, record->open[i]);
        }
    }
    return j;
}

void notify_job_free(struct notify_job *j)
{
    if (j->writing) {
        j->ended = true;
        return;
    }
    if (j->claimed) {
        log_event(LOG_INFO, "notified", "channel=%s broadcast=%016llx sent=%u given_up=%u end=%s",
                  j->channel, (unsigned long long)j->broadcast, j->sent, j->given_up,
                  j->done ? "complete" : "early");
    }
    for (unsigned i = 0; i < j->n_open; i++) {
        item_free(j->open[i]);
    }
    notify_text_free(&j->text);
    free(j);
}
