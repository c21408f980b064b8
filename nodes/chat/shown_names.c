#include "nodes/chat/shown_names.h"

#include <stdlib.h>

#include "nodes/runtime/json/out.h"
#include "nodes/site/gate/words.h"
#include "nodes/site/shown_name.h"
#include "views/accounts/private.h"

static void on_private(void *data, const struct view_event *event)
{
    struct chat *chat = data;
    char user[NAME_LEN_MAX + 1];
    if (!shown_name_changes(event, user)) {
        return;
    }
    for (struct conn *c = NULL; (c = conn_next_of(chat, user, c)) != NULL;) {
        c->lacks_shown_name = false;
    }
    if (private_is_erased(event->record)) {
        rooms_outdate_all(chat); /* their frames may have the name */
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct chat *chat = data;
    (void)topic;
    (void)partition;
    MAP_FOREACH(it, &chat->users)
    {
        container_of(it, struct conn, link)->lacks_shown_name = false;
    }
    rooms_outdate_all(chat);
}

void shown_names_listen(struct chat *chat)
{
    chat->shown_names =
        (struct view_listener){.data = chat, .event = on_private, .skipped = on_skipped};
    views_listen(chat->views, VIEW_PRIVATE, &chat->shown_names);
}

static bool passes_filters(struct conn *c, const struct request *r,
                           const struct gate_policy *policy, const char *name)
{
    const struct gate_request request = conn_gate(c, r->room);
    struct gate_answer answer = {0};
    uint64_t began_ns = env_now_ns(request.env);
    char *normal = words_normal(name);
    if (normal == NULL) {
        return false;
    }
    gate_screen(&request, policy, r->role, name, normal, &answer);
    free(normal);
    if (answer.used_patterns) {
        conn_charge(c, began_ns);
    }
    return answer.verdict == VERDICT_OK && answer.held_by == NULL;
}

uint32_t shown_names_screen(struct conn *c, const struct request *r,
                            const struct gate_policy *policy)
{
    struct shown_name name;
    if (c->lacks_shown_name) {
        return 0;
    }
    int rc = shown_name_get(c->chat->views, &r->identity.user, &name);
    c->lacks_shown_name = rc == WEIR_ENOTFOUND;
    if (rc != 0 || (policy->stored->n_entries > 0 && !passes_filters(c, r, policy, name.text))) {
        return 0;
    }
    return name.version;
}

void shown_names_put(struct bytes *out, struct views *views, const Weir__ChatMessage *m)
{
    struct shown_name name;
    if (shown_name_of(views, m->user, &name) && name.version == m->shown_name_version) {
        json_put_member(out, "shown_name", name.text);
    }
}
