/* Every logged-in page claims its watch time, and nobody waits for the answer. So a relay sends
 * these requests together: they wake the node once, and share a record.
 *
 * A claim on a quiet link goes at once. So does one that another request of its viewer follows. */
#include <string.h>

#include "nodes/chat/link/forward_priv.h"

#define GATHER_NS UINT64_C(3000000000)

static void send_claims(struct forwarder *fw)
{
    fw->n_claims = 0;
    fw->claims_due_ns = env_now_ns(fw->chat->env) + GATHER_NS;
    for (struct list *it = list_pop(&fw->to_claim); it != NULL; it = list_pop(&fw->to_claim)) {
        forwarded_send_all(list_entry(it, struct forward, turn));
    }
}

void claims_send_due(struct forwarder *fw)
{
    if (!list_empty(&fw->to_claim) &&
        (fw->n_claims >= CHAT_COMBINED_MAX || env_now_ns(fw->chat->env) >= fw->claims_due_ns)) {
        send_claims(fw);
    }
}

/* A client in several rooms spaces its claims, as the node's rate rule demands. */
static bool may_wait(const struct forward *f)
{
    bool is_in_one_room = f->conn->subs != NULL && f->conn->subs->next == NULL;
    bool has_one_request = f->pendings.next == f->pendings.prev;
    return f->state == FORWARD_READY && is_in_one_room && has_one_request;
}

bool claims_gather(struct forward *f, const struct request *r)
{
    struct forwarder *fw = f->forwarder;
    bool is_claim = r->command != NULL && strcmp(r->command->name, "watch") == 0;
    if (fw != fw->chat->forwarder || !is_claim || !may_wait(f)) {
        return false;
    }
    list_remove(&f->turn);
    list_push_back(&fw->to_claim, &f->turn);
    fw->n_claims++;
    claims_send_due(fw);
    return true;
}

bool claims_has_own(const struct forward *f)
{
    return f->state == FORWARD_READY && !list_empty(&f->turn);
}

void claims_send_own(struct forward *f)
{
    if (claims_has_own(f)) {
        list_remove(&f->turn);
        forwarded_send_all(f);
    }
}
