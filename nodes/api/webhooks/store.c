#include "nodes/api/webhooks/store.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"

#define EVENT_BYTES_MAX 8192

void webhook_record_name(const char *first, const char *second, char ret_name[PRIVATE_NAME_MAX + 1])
{
    if (!str_format(ret_name, PRIVATE_NAME_MAX + 1, "%s.%s", first, second)) {
        ret_name[0] = '\0'; /* no record has it */
    }
}

static const char *second_of(const char *name)
{
    const char *dot = strchr(name, '.');
    return dot != NULL ? dot + 1 : "";
}

/* --- Webhooks --- */

static void read_hook(const Weir__PrivateRecord *r, struct webhook *hook)
{
    const Weir__PrivateWebhook *m = r->webhook;
    *hook = (struct webhook){.format = m->format < WEBHOOK_FORMATS ? m->format : WEBHOOK_JSON,
                             .types = m->types & ~WEBHOOK_UNLISTED_BIT,
                             .gets_unlisted = m->format == WEBHOOK_JSON ||
                                              (m->types & WEBHOOK_UNLISTED_BIT) != 0,
                             .created_ms = m->created_ms};
    (void)snprintf(hook->scope, sizeof(hook->scope), "%.*s", (int)strcspn(r->name, "."), r->name);
    (void)snprintf(hook->id, sizeof(hook->id), "%s", second_of(r->name));
}

struct listing {
    struct webhook_list *list;
    const struct webhook_event *event; /* NULL: all webhooks */
};

static bool wants(const struct webhook *hook, const struct webhook_event *event)
{
    return (hook->types & (1U << event->type)) != 0 && event->time_ms >= hook->created_ms;
}

static int list_one(void *data, const Weir__PrivateRecord *record)
{
    const struct listing *l = data;
    struct webhook_list *list = l->list;
    struct webhook hook;
    read_hook(record, &hook);
    if (list->n == sizeof(list->at) / sizeof(list->at[0]) ||
        (l->event != NULL && !wants(&hook, l->event))) {
        return 0;
    }
    unsigned i = list->n++;
    for (; i > 0 && list->at[i - 1].created_ms > hook.created_ms; i--) {
        list->at[i] = list->at[i - 1];
    }
    list->at[i] = hook;
    return 0;
}

int webhooks_of(struct views *views, const char *scope, struct webhook_list *list)
{
    struct listing l = {.list = list};
    return private_each_of(views, PRIVATE_BODY(WEBHOOK), scope, list_one, &l);
}

int webhooks_wanting(struct views *views, const struct webhook_event *event,
                     struct webhook_list *list)
{
    struct listing l = {.list = list, .event = event};
    if (event->type == WEBHOOK_TYPES || event->channel[0] == '\0') {
        return 0;
    }
    int rc = private_each_of(views, PRIVATE_BODY(WEBHOOK), WEBHOOK_SITE, list_one, &l);
    if (rc != 0 || event->type == WEBHOOK_REPORT) {
        return rc;
    }
    return private_each_of(views, PRIVATE_BODY(WEBHOOK), event->channel, list_one, &l);
}

static int get_record(struct views *views, const char *scope, const char *id,
                      Weir__PrivateRecord **ret_record)
{
    char name[PRIVATE_NAME_MAX + 1];
    webhook_record_name(scope, id, name);
    return private_get(views, PRIVATE_BODY(WEBHOOK), name, ret_record);
}

int webhook_get(struct views *views, const char *scope, const char *id, struct webhook *ret_hook)
{
    Weir__PrivateRecord *r = NULL;
    int rc = get_record(views, scope, id, &r);
    if (rc == 0) {
        read_hook(r, ret_hook);
        weir__private_record__free_unpacked(r, NULL);
    }
    return rc;
}

/* Returns the length; 0: unreadable, or too long. */
static size_t unseal_into(const struct seal *seal, ProtobufCBinaryData field, void *out, size_t max)
{
    struct bytes text;
    size_t len = 0;
    bytes_init(&text, field.len + 1);
    if (seal_open(seal, field.data, field.len, &text) && text.len > 0 && text.len <= max) {
        len = text.len;
        memcpy(out, text.data, len);
    }
    bytes_close(&text);
    return len;
}

bool webhook_unseal(struct views *views, const struct seal *seal, const struct webhook *hook,
                    struct webhook_secrets *ret_secrets)
{
    Weir__PrivateRecord *r = NULL;
    struct webhook_secrets *s = ret_secrets;
    *s = (struct webhook_secrets){0};
    if (get_record(views, hook->scope, hook->id, &r) != 0) {
        return false;
    }
    bool is_open = unseal_into(seal, r->webhook->url, s->url, sizeof(s->url) - 1) > 0 &&
                   unseal_into(seal, r->webhook->secret, s->key, sizeof(s->key)) == sizeof(s->key);
    weir__private_record__free_unpacked(r, NULL);
    return is_open;
}

/* --- Deliveries --- */

static void delivery_init(struct webhook_delivery *d, const char *hook_id, const char *event_id)
{
    *d = (struct webhook_delivery){.m = WEIR__PRIVATE_DELIVERY__INIT};
    webhook_record_name(hook_id, event_id, d->name);
    (void)snprintf(d->event_id, sizeof(d->event_id), "%s", event_id);
    bytes_init(&d->sealed, EVENT_BYTES_MAX);
}

static int delivery_link(struct webhook_delivery *d, const char *scope)
{
    (void)snprintf(d->scope, sizeof(d->scope), "%s", scope);
    d->m.scope = d->scope;
    d->m.problem = d->problem;
    d->m.event = (ProtobufCBinaryData){d->sealed.len, d->sealed.data};
    return bytes_error(&d->sealed);
}

int webhook_delivery_new(const struct seal *seal, const struct webhook *hook, const char *event_id,
                         json_t *event, struct webhook_delivery *ret_delivery)
{
    delivery_init(ret_delivery, hook->id, event_id);
    if (event == NULL) {
        return WEIR_ENOMEM;
    }
    seal_put_json(seal, json_incref(event), &ret_delivery->sealed);
    return delivery_link(ret_delivery, hook->scope);
}

int webhook_delivery_get(struct views *views, const char *hook_id, const char *event_id,
                         struct webhook_delivery *ret_delivery)
{
    struct webhook_delivery *d = ret_delivery;
    Weir__PrivateRecord *r = NULL;
    delivery_init(d, hook_id, strlen(event_id) < sizeof(d->event_id) ? event_id : "");
    int rc = private_get(views, PRIVATE_BODY(DELIVERY), d->name, &r);
    if (rc != 0) {
        return rc;
    }
    const Weir__PrivateDelivery *m = r->delivery;
    d->m.state = MIN(m->state, (uint32_t)WEBHOOK_FAILED);
    d->m.attempts = m->attempts;
    d->m.tried_ms = m->tried_ms;
    d->m.status = m->status;
    (void)snprintf(d->problem, sizeof(d->problem), "%s", m->problem);
    bytes_put(&d->sealed, m->event.data, m->event.len);
    rc = delivery_link(d, m->scope);
    weir__private_record__free_unpacked(r, NULL);
    return rc;
}

json_t *webhook_delivery_event(struct views *views, const struct seal *seal,
                               const struct webhook_delivery *delivery)
{
    json_t *event = seal_open_json(seal, delivery->sealed.data, delivery->sealed.len);
    webhook_event_redact(views, delivery->event_id, event);
    return event;
}

void webhook_delivery_close(struct webhook_delivery *delivery)
{
    bytes_close(&delivery->sealed);
}

static bool comes_after(const char *id, const char *other, int direction)
{
    int order = strcmp(id, other);
    return direction > 0 ? order > 0 : order < 0;
}

/* `direction` 1 keeps the lowest ids, and -1 the highest. */
static void add_id(struct webhook_ids *ids, const char *id, int direction)
{
    unsigned i = ids->n;
    ids->total++;
    while (i > 0 && comes_after(ids->at[i - 1], id, direction)) {
        i--;
    }
    if (i == WEBHOOK_BATCH) {
        return;
    }
    ids->n = MIN(ids->n + 1, WEBHOOK_BATCH);
    memmove(ids->at + i + 1, ids->at + i, (ids->n - 1 - i) * sizeof(ids->at[0]));
    (void)snprintf(ids->at[i], sizeof(ids->at[i]), "%s", id);
}

static int add_delivery(void *data, const Weir__PrivateRecord *record)
{
    struct webhook_backlog *b = data;
    const char *id = second_of(record->name);
    if (record->delivery->state != WEBHOOK_PENDING) {
        add_id(&b->finished, id, 1);
        add_id(&b->recent, id, -1);
        return 0;
    }
    add_id(&b->pending, id, 1);
    if (strcmp(id, b->newest_pending) > 0) {
        (void)snprintf(b->newest_pending, sizeof(b->newest_pending), "%s", id);
    }
    return 0;
}

int webhook_backlog(struct views *views, const char *hook_id, struct webhook_backlog *ret_backlog)
{
    memset(ret_backlog, 0, sizeof(*ret_backlog));
    return private_each_of(views, PRIVATE_BODY(DELIVERY), hook_id, add_delivery, ret_backlog);
}
