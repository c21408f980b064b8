#include "nodes/broker/groups/usage.h"

#define SHARE_PER_FREE 3

uint16_t group_user_of(const struct access_session *session)
{
    return (uint16_t)(session->kind == ACCESS_USER ? session->slot + 1 : 0);
}

uint16_t group_user_stored(uint32_t user)
{
    return (uint16_t)(user < GROUP_USERS ? user : 0);
}

bool group_share_allows(size_t own, size_t total, size_t more, size_t limit)
{
    return more == 0 ||
           (total + more <= limit && own + more <= SHARE_PER_FREE * (limit - total - more));
}

void group_usage_add(struct group_usage *sum, const struct group_usage *part)
{
    sum->groups += part->groups;
    sum->offsets += part->offsets;
    sum->bytes += part->bytes;
}

void group_usage_subtract(struct group_usage *sum, const struct group_usage *part)
{
    sum->groups -= part->groups;
    sum->offsets -= part->offsets;
    sum->bytes -= part->bytes;
}
