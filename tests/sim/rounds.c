/* Watches the rounds of compaction. The linker puts this function in front of the one that each
 * round begins with. */
#include "rounds.h"

#include "log/partition_priv.h"

__typeof__(compact_reach) __real_compact_reach, __wrap_compact_reach;

int64_t __wrap_compact_reach(const struct partition *p, uint32_t *ret_n)
{
    int64_t upto = __real_compact_reach(p, ret_n);
    if (!p->compact.may_pack) {
        compaction_allow_plain(p->dir, upto);
    }
    return upto;
}
