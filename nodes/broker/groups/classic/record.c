/* The stored form of a classic group: GroupMembers of proto/groups.proto. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "nodes/broker/groups/classic/member.h"
#include "nodes/broker/groups/view.h"
#include "proto/groups.pb-c.h"
#include "proto/messages.h"

/* --- Writing --- */

struct packed_member {
    Weir__GroupMember member;
    Weir__GroupProtocol protocols[CLASSIC_PROTOCOLS_MAX];
    Weir__GroupProtocol *protocol_list[CLASSIC_PROTOCOLS_MAX];
};

static void fill_member(struct packed_member *out, struct classic_member *m)
{
    weir__group_member__init(&out->member);
    out->member.id = m->id;
    out->member.instance_id = m->instance_id;
    out->member.client_id = m->client_id;
    out->member.host = m->host;
    out->member.session_ms = m->session_ms;
    out->member.rebalance_ms = m->rebalance_ms;
    out->member.assignment.data = m->assignment;
    out->member.assignment.len = m->assignment_len;
    out->member.protocols = out->protocol_list;
    out->member.n_protocols = m->n_protocols;
    for (uint32_t i = 0; i < m->n_protocols; i++) {
        Weir__GroupProtocol *p = &out->protocols[i];
        weir__group_protocol__init(p);
        p->name = unconst(m->protocols[i].name);
        p->metadata.data = unconst(m->protocols[i].metadata.data);
        p->metadata.len = m->protocols[i].metadata.len;
        out->protocol_list[i] = p;
    }
}

void classic_encode(const struct classic_group *g, struct bytes *out)
{
    Weir__GroupsRecord record = WEIR__GROUPS_RECORD__INIT;
    Weir__GroupMembers body = WEIR__GROUP_MEMBERS__INIT;
    struct packed_member *members = calloc(g->n_members + 1, sizeof(*members));
    Weir__GroupMember **list = calloc(g->n_members + 1, sizeof(Weir__GroupMember *));
    if (members == NULL || list == NULL) {
        out->error = WEIR_ENOMEM;
    } else {
        LIST_FOREACH(it, &g->members)
        {
            fill_member(&members[body.n_members], classic_member_at(it));
            list[body.n_members] = &members[body.n_members].member;
            body.n_members++;
        }
        body.members = list;
        body.group = unconst(g->name);
        body.user = g->user;
        body.generation = g->generation;
        body.protocol_type = unconst(g->protocol_type);
        body.protocol = unconst(g->protocol);
        body.leader = unconst(g->leader != NULL ? g->leader->id : "");
        record.body_case = WEIR__GROUPS_RECORD__BODY_MEMBERS;
        record.members = &body;
        message_pack(out, &record.base);
    }
    free(members);
    free(list);
}

/* --- Reading --- */

static bool member_is_valid(const struct classic_group *g, const Weir__GroupMember *in)
{
    bool has_protocol = false;
    for (size_t i = 0; i < in->n_protocols; i++) {
        has_protocol = has_protocol || strcmp(in->protocols[i]->name, g->protocol) == 0;
    }
    return has_protocol && in->n_protocols <= CLASSIC_PROTOCOLS_MAX && in->id[0] != '\0' &&
           strlen(in->id) <= CLASSIC_MEMBER_ID_MAX && classic_member_find(g, in->id) == NULL &&
           strlen(in->instance_id) <= CLASSIC_NAME_MAX &&
           classic_member_of_instance(g, in->instance_id) == NULL;
}

static int take_member(struct classic_group *g, const Weir__GroupMember *in, uint64_t now_ns)
{
    struct classic_protocol protocols[CLASSIC_PROTOCOLS_MAX];
    if (!member_is_valid(g, in)) {
        return WEIR_ECORRUPT;
    }
    for (size_t i = 0; i < in->n_protocols; i++) {
        const Weir__GroupProtocol *p = in->protocols[i];
        protocols[i] = (struct classic_protocol){p->name, {p->metadata.data, p->metadata.len}};
    }
    struct classic_data assignment = {in->assignment.data, in->assignment.len};
    struct classic_member *m = classic_member_new(g, in->id);
    if (m == NULL || !classic_member_set_protocols(g, m, protocols, in->n_protocols) ||
        !classic_member_set_assignment(g, m, assignment)) {
        return WEIR_ENOMEM;
    }
    (void)snprintf(m->instance_id, sizeof(m->instance_id), "%s", in->instance_id);
    (void)snprintf(m->client_id, sizeof(m->client_id), "%s", in->client_id);
    (void)snprintf(m->host, sizeof(m->host), "%s", in->host);
    m->session_ms = in->session_ms;
    m->rebalance_ms = in->rebalance_ms;
    m->knows_id = true;
    classic_member_renew(m, now_ns);
    classic_member_admit(g, m);
    g->host->serial = MAX(g->host->serial, classic_id_serial(m->id));
    return 0;
}

static int take_group(struct classic_group *g, const Weir__GroupMembers *in, uint64_t now_ns)
{
    if (in->generation < 0 || in->n_members > CLASSIC_MEMBERS_MAX) {
        return WEIR_ECORRUPT;
    }
    g->generation = in->generation;
    g->user = group_user_stored(in->user);
    (void)snprintf(g->protocol_type, sizeof(g->protocol_type), "%s", in->protocol_type);
    if (in->n_members == 0) {
        return 0;
    }
    (void)snprintf(g->protocol, sizeof(g->protocol), "%s", in->protocol);
    for (size_t i = 0; i < in->n_members; i++) {
        int rv = take_member(g, in->members[i], now_ns);
        if (rv != 0) {
            return rv;
        }
    }
    g->state = CLASSIC_STABLE;
    g->leader = classic_member_find(g, in->leader);
    return g->leader != NULL ? 0 : WEIR_ECORRUPT;
}

int classic_decode(struct classic_group *g, const void *record, size_t len, uint64_t now_ns)
{
    Weir__GroupsRecord *m = weir__groups_record__unpack(NULL, len, record);
    int rv = WEIR_ECORRUPT;
    if (m != NULL && m->body_case == WEIR__GROUPS_RECORD__BODY_MEMBERS) {
        rv = take_group(g, m->members, now_ns);
    }
    weir__groups_record__free_unpacked(m, NULL);
    return rv;
}
