#include "nodes/services/relays/purge_copies.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/upstream/confirmation.h"
#include "proto/calls/lists.pb-c.h"
#include "views/accounts/relays.h"

#define COPIES_MAX 4096

METRIC_STATIC_ARRAY(counter, copied, "weir_homes_purges_total",
                    "Purges that this home has written for the other nodes.",
                    [false] = "scope=\"channel\"", [true] = "scope=\"all\"");

/* A record that is not stored yet. Its write can't be cancelled, so it can outlive its owner. */
struct copy {
    struct list link;
    struct purge_copies *owner; /* NULL: it is freed */
    struct view_submit submit;
    bool is_writing, is_of_files;
    char channel[NAME_LEN_MAX + 1]; /* "": all */
    int64_t offset;
};

struct purge_copies {
    const struct node *node;
    struct confirmation *confirmation;
    struct list copies;
    unsigned n_copies;
    /* By partition of `lifecycle`: all its removals so far are copied, or are among `copies`. */
    bool is_covered[CONFIG_PARTITIONS_MAX];
    struct call *question; /* NULL: none is open */
    uint32_t asked_partition;
    bool is_answer_void; /* records were left out after the question */
};

/* Its channels may be in several partitions of the homes. */
static bool is_served_everywhere(const struct node *node, uint32_t partition)
{
    const uint32_t n = homes_partitions(node->homes);
    const uint32_t step = MAX(views_partitions(node->views, VIEW_LIFECYCLE), 1);
    for (uint32_t p = partition % n; p < n; p += step) {
        if (!home_is_everywhere(node, p)) {
            return false;
        }
    }
    return true;
}

bool purge_copies_are_needed(const struct purge_copies *c, uint32_t partition)
{
    return !is_served_everywhere(c->node, partition) &&
           views_support_all(c->node->views, VIEW_ACCOUNTS, VIEW_RULES_9);
}

/* A home leaves out the history that it folds after its start. */
static bool is_copying(const struct purge_copies *c, uint32_t partition)
{
    return node_serves(c->node, VIEW_LIFECYCLE, partition) &&
           purge_copies_are_needed(c, partition) &&
           views_partition_caught_up(c->node->views, VIEW_LIFECYCLE, partition);
}

/* --- Writing --- */

static void on_written(struct view_submit *submit, int status, enum verdict verdict)
{
    struct copy *copy = submit->data;
    (void)verdict;
    copy->is_writing = false;
    if (copy->owner == NULL) {
        free(copy);
    } else if (status == 0) {
        metric_add(copied[copy->channel[0] == '\0'], 1);
        copy->owner->n_copies--;
        list_remove(&copy->link);
        free(copy);
    }
}

static void copy_write(struct copy *copy)
{
    Weir__CachePurge m = WEIR__CACHE_PURGE__INIT;
    m.channel = copy->channel;
    m.offset = copy->offset;
    m.files = copy->is_of_files;
    copy->submit = (struct view_submit){.data = copy};
    copy->is_writing =
        views_submit_message(copy->owner->node->views, VIEW_ACCOUNTS, ACCOUNT_RELAYS_KEY, &m.base,
                             &copy->submit, on_written) == 0;
}

static bool copy_start(struct purge_copies *c, const char *channel, int64_t offset,
                       bool is_of_files)
{
    struct copy *copy = c->n_copies < COPIES_MAX ? malloc(sizeof(*copy)) : NULL;
    if (copy == NULL) {
        return false;
    }
    *copy = (struct copy){.owner = c, .offset = offset, .is_of_files = is_of_files};
    (void)snprintf(copy->channel, sizeof(copy->channel), "%s", channel);
    list_push_back(&c->copies, &copy->link);
    c->n_copies++;
    copy_write(copy);
    return true;
}

void purge_copies_skip(struct purge_copies *c, uint32_t partition)
{
    c->is_covered[partition] = false;
    c->is_answer_void |= partition == c->asked_partition;
}

void purge_copies_add(struct purge_copies *c, const struct view_event *event, const char *channel,
                      bool is_of_files)
{
    if (!is_copying(c, event->partition) || !copy_start(c, channel, event->offset, is_of_files)) {
        purge_copies_skip(c, event->partition);
    }
}

/* --- Answering a new home --- */

struct pending_reply {
    struct confirmation_waiter waiter;
    const struct purge_copies *copies;
    struct incoming *in;
    uint32_t partition;
};

static void reply(struct confirmation_waiter *waiter, bool is_confirmed)
{
    const struct pending_reply *p = container_of(waiter, struct pending_reply, waiter);
    const struct purge_copies *c = p->copies;
    if (is_confirmed && c->is_covered[p->partition] && is_copying(c, p->partition) &&
        c->n_copies == 0) {
        call_reply(p->in, NULL);
    } else {
        call_fail(p->in, WEIR_EUNAVAILABLE);
    }
}

/* It first folds all that the other home may have left out. */
static void on_call(void *data, struct incoming *in, const void *request)
{
    const struct purge_copies *c = data;
    uint32_t partition = ((const Weir__PurgesCopiedRequest *)request)->partition;
    if (partition >= CONFIG_PARTITIONS_MAX || !c->is_covered[partition]) {
        call_fail(in, WEIR_EUNAVAILABLE);
        return;
    }
    struct pending_reply *p = call_state(in, sizeof(*p));
    if (p != NULL) {
        *p = (struct pending_reply){.waiter.scope = SCOPE_LIFECYCLE + partition,
                                    .copies = c,
                                    .in = in,
                                    .partition = partition};
        confirmation_wait(c->confirmation, &p->waiter, confirmation_now_us(c->confirmation), reply);
    }
}

/* --- Beginning as a home --- */

static void purge_everything(struct purge_copies *c)
{
    if (!copy_start(c, "", 0, false)) {
        return;
    }
    for (uint32_t p = 0; p < views_partitions(c->node->views, VIEW_LIFECYCLE); p++) {
        c->is_covered[p] = is_copying(c, p);
    }
}

static void ask_about_next(struct purge_copies *c);

static void on_answer(void *data, int rc, const void *message)
{
    struct purge_copies *c = data;
    (void)message;
    if (rc != 0) {
        purge_everything(c);
    } else if (!c->is_answer_void) {
        c->is_covered[c->asked_partition] = true;
        ask_about_next(c);
    }
}

static void ask_about_next(struct purge_copies *c)
{
    for (uint32_t p = 0; p < views_partitions(c->node->views, VIEW_LIFECYCLE); p++) {
        if (!is_copying(c, p)) {
            purge_copies_skip(c, p);
        } else if (!c->is_covered[p] && c->question == NULL) {
            Weir__PurgesCopiedRequest request = WEIR__PURGES_COPIED_REQUEST__INIT;
            request.partition = p;
            request.topic_partitions = views_partitions(c->node->views, VIEW_LIFECYCLE);
            c->asked_partition = p;
            c->is_answer_void = false;
            (void)call_home(c->node, &request.base, on_answer, c, &c->question);
        }
    }
}

void purge_copies_tend(struct purge_copies *c)
{
    LIST_FOREACH(it, &c->copies)
    {
        struct copy *copy = list_entry(it, struct copy, link);
        if (!copy->is_writing) {
            copy_write(copy);
        }
    }
    ask_about_next(c);
}

/* --- Start and stop --- */

int purge_copies_new(const struct node *node, struct confirmation *confirmation,
                     struct purge_copies **ret_copies)
{
    struct purge_copies *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    c->node = node;
    c->confirmation = confirmation;
    list_init(&c->copies);
    call_serve(node, &weir__purges_copied_request__descriptor, on_call, c);
    *ret_copies = c;
    return 0;
}

void purge_copies_free(struct purge_copies *c)
{
    if (c == NULL) {
        return;
    }
    call_cancel(&c->question);
    while (!list_empty(&c->copies)) {
        struct copy *copy = list_entry(list_pop(&c->copies), struct copy, link);
        copy->owner = NULL;
        if (!copy->is_writing) {
            free(copy);
        }
    }
    free(c);
}
