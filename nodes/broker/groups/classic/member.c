#include "nodes/broker/groups/classic/member.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"

#define UUID_LEN 36

static void account(struct classic_group *g, size_t added, size_t removed)
{
    g->bytes = g->bytes + added - removed;
    if (g->bytes == 0 || g->bytes > g->peak_bytes) {
        g->peak_bytes = g->bytes;
    }
    g->host->bytes = g->host->bytes + added - removed;
    g->host->bytes_of_user[g->user] = g->host->bytes_of_user[g->user] + added - removed;
}

bool classic_has_room(const struct classic_group *g, size_t added, size_t removed)
{
    /* Each rebalance frees the assignments. They may return although the share has shrunk. */
    if (g->state == CLASSIC_SYNCING && g->bytes + added - removed <= g->peak_bytes &&
        g->host->bytes + added - removed <= CLASSIC_HOST_BYTES_MAX) {
        return true;
    }
    return added <= removed || (g->bytes + added - removed <= CLASSIC_GROUP_BYTES_MAX &&
                                group_share_allows(g->host->bytes_of_user[g->user], g->host->bytes,
                                                   added - removed, CLASSIC_HOST_BYTES_MAX));
}

/* --- Members --- */

static void index_by_id(struct classic_group *g, struct classic_member *m, const char *id)
{
    (void)snprintf(m->id, sizeof(m->id), "%s", id);
    map_add(&g->by_id, &m->link, map_hash_text(m->id));
}

struct classic_member *classic_member_new(struct classic_group *g, const char *id)
{
    struct classic_member *m = calloc(1, sizeof(*m));
    if (m == NULL) {
        return NULL;
    }
    index_by_id(g, m, id);
    m->is_candidate = true;
    list_push_back(&g->candidates, &m->order);
    g->n_candidates++;
    account(g, sizeof(*m), 0);
    return m;
}

void classic_member_admit(struct classic_group *g, struct classic_member *m)
{
    assert(m->is_candidate);
    m->is_candidate = false;
    list_remove(&m->order);
    list_push_back(&g->members, &m->order);
    g->n_candidates--;
    g->n_members++;
}

void classic_member_free(struct classic_group *g, struct classic_member *m)
{
    assert(m->join_waiter == NULL && m->sync_waiter == NULL);
    if (m->is_candidate) {
        g->n_candidates--;
    } else {
        g->n_members--;
    }
    if (g->leader == m) {
        g->leader = NULL;
    }
    account(g, 0, sizeof(*m) + m->protocol_bytes + m->assignment_len);
    list_remove(&m->order);
    map_remove(&g->by_id, &m->link);
    free(m->protocols);
    free(m->assignment);
    free(m);
}

void classic_member_rename(struct classic_group *g, struct classic_member *m, const char *id)
{
    map_remove(&g->by_id, &m->link);
    index_by_id(g, m, id);
}

void classic_member_renew(struct classic_member *m, uint64_t now_ns)
{
    m->deadline_ns = now_ns + m->session_ms * CLASSIC_NS_PER_MS;
}

/* --- Ids --- */

struct classic_member *classic_member_find(const struct classic_group *g, const char *id)
{
    return MAP_GET(&g->by_id, id, struct classic_member, id);
}

struct classic_member *classic_member_of_instance(const struct classic_group *g,
                                                  const char *instance_id)
{
    if (instance_id[0] == '\0') {
        return NULL;
    }
    LIST_FOREACH(it, &g->members)
    {
        if (strcmp(classic_member_at(it)->instance_id, instance_id) == 0) {
            return classic_member_at(it);
        }
    }
    return NULL;
}

enum classic_result classic_member_identify(const struct classic_group *g,
                                            const struct classic_sender *sender,
                                            struct classic_member **ret_member)
{
    struct classic_member *m = classic_member_find(g, sender->member_id);
    if (m != NULL && !m->is_candidate &&
        (sender->instance_id[0] == '\0' || strcmp(sender->instance_id, m->instance_id) == 0)) {
        *ret_member = m;
        return CLASSIC_OK;
    }
    /* Fencing ends a client for good. A newer id than ours is not fenced: the previous coordinator
     * issued it, and failed before it was stored. */
    const struct classic_member *owner = classic_member_of_instance(g, sender->instance_id);
    if (owner != NULL && classic_id_serial(sender->member_id) <= classic_id_serial(owner->id)) {
        return CLASSIC_FENCED_INSTANCE;
    }
    return CLASSIC_UNKNOWN_MEMBER;
}

void classic_make_id(struct classic_host *host, const struct classic_join *join,
                     char ret_id[CLASSIC_MEMBER_ID_MAX + 1])
{
    char prefix[CLASSIC_CLIENT_MAX + 1];
    const char *name = join->sender.instance_id;
    if (name[0] == '\0') {
        name = join->client_id;
    }
    uint64_t serial = ++host->serial;
    (void)snprintf(ret_id, CLASSIC_MEMBER_ID_MAX + 1, "%s-%08x-%04x-%04x-%04x-%012llx",
                   utf8_printable(prefix, sizeof(prefix), name, strlen(name)),
                   (uint32_t)(serial >> 32), (uint16_t)(serial >> 16), (uint16_t)serial,
                   (uint16_t)(join->random >> 48),
                   (unsigned long long)(join->random & UINT64_C(0xffffffffffff)));
}

uint64_t classic_id_serial(const char *id)
{
    char digits[17];
    size_t len = strlen(id);
    if (len < UUID_LEN) {
        return 0;
    }
    const char *uuid = id + len - UUID_LEN;
    (void)snprintf(digits, sizeof(digits), "%.8s%.4s%.4s", uuid, uuid + 9, uuid + 14);
    if (strspn(digits, "0123456789abcdef") != sizeof(digits) - 1) {
        return 0;
    }
    return strtoull(digits, NULL, 16);
}

/* --- Protocols and assignments --- */

size_t classic_protocols_size(const struct classic_protocol *protocols, size_t n)
{
    size_t size = n * sizeof(*protocols);
    for (size_t i = 0; i < n; i++) {
        size += strlen(protocols[i].name) + 1 + protocols[i].metadata.len;
    }
    return size;
}

struct classic_protocol *classic_protocols_copy(const struct classic_protocol *protocols, size_t n)
{
    assert(n > 0 && n <= CLASSIC_PROTOCOLS_MAX);
    struct classic_protocol *copy = malloc(classic_protocols_size(protocols, n));
    if (copy == NULL) {
        return NULL;
    }
    uint8_t *at = (uint8_t *)(copy + n);
    for (size_t i = 0; i < n; i++) {
        size_t name_size = strlen(protocols[i].name) + 1;
        size_t len = protocols[i].metadata.len;
        copy[i].name = memcpy(at, protocols[i].name, name_size);
        at += name_size;
        copy[i].metadata = (struct classic_data){.data = at, .len = len};
        if (len > 0) {
            memcpy(at, protocols[i].metadata.data, len);
        }
        at += len;
    }
    return copy;
}

bool classic_member_set_protocols(struct classic_group *g, struct classic_member *m,
                                  const struct classic_protocol *protocols, size_t n)
{
    size_t size = classic_protocols_size(protocols, n);
    struct classic_protocol *copy = classic_protocols_copy(protocols, n);
    if (copy == NULL) {
        return false;
    }
    account(g, size, m->protocol_bytes);
    free(m->protocols);
    m->protocols = copy;
    m->n_protocols = (uint32_t)n;
    m->protocol_bytes = size;
    return true;
}

bool classic_member_set_assignment(struct classic_group *g, struct classic_member *m,
                                   struct classic_data assignment)
{
    uint8_t *copy = NULL;
    if (assignment.len > 0) {
        copy = malloc(assignment.len);
        if (copy == NULL) {
            return false;
        }
        memcpy(copy, assignment.data, assignment.len);
    }
    account(g, assignment.len, m->assignment_len);
    free(m->assignment);
    m->assignment = copy;
    m->assignment_len = assignment.len;
    return true;
}

bool classic_member_has_protocols(const struct classic_member *m,
                                  const struct classic_protocol *protocols, size_t n)
{
    if (n != m->n_protocols) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        const struct classic_protocol *own = &m->protocols[i];
        size_t len = own->metadata.len;
        if (strcmp(own->name, protocols[i].name) != 0 || len != protocols[i].metadata.len ||
            (len > 0 && memcmp(own->metadata.data, protocols[i].metadata.data, len) != 0)) {
            return false;
        }
    }
    return true;
}

const struct classic_protocol *classic_member_protocol(const struct classic_member *m,
                                                       const char *name)
{
    for (uint32_t i = 0; i < m->n_protocols; i++) {
        if (strcmp(m->protocols[i].name, name) == 0) {
            return &m->protocols[i];
        }
    }
    return NULL;
}

bool classic_all_support(const struct classic_group *g, const char *protocol,
                         const struct classic_member *except)
{
    LIST_FOREACH(it, &g->members)
    {
        const struct classic_member *m = classic_member_at(it);
        if (m != except && classic_member_protocol(m, protocol) == NULL) {
            return false;
        }
    }
    return true;
}

const char *classic_elect_protocol(const struct classic_group *g)
{
    const struct classic_member *oldest = classic_member_at(g->members.next);
    bool common[CLASSIC_PROTOCOLS_MAX] = {false};
    uint32_t votes[CLASSIC_PROTOCOLS_MAX] = {0}; /* both by the protocols of `oldest` */
    uint32_t winner = 0;
    for (uint32_t i = 0; i < oldest->n_protocols; i++) {
        common[i] = classic_all_support(g, oldest->protocols[i].name, NULL);
    }
    LIST_FOREACH(it, &g->members)
    {
        const struct classic_member *m = classic_member_at(it);
        for (uint32_t i = 0; i < m->n_protocols; i++) {
            const struct classic_protocol *p =
                classic_member_protocol(oldest, m->protocols[i].name);
            if (p != NULL && common[p - oldest->protocols]) {
                votes[p - oldest->protocols]++;
                break;
            }
        }
    }
    for (uint32_t i = 1; i < oldest->n_protocols; i++) {
        if (votes[i] > votes[winner]) {
            winner = i;
        }
    }
    assert(votes[winner] > 0); /* no member is admitted without a common protocol */
    return oldest->protocols[winner].name;
}
