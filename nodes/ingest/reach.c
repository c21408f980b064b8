#include "nodes/ingest/reach.h"

#define SILENT_NS     1000000000u /* two missed answers, not one late one */
#define SILENT_CHECKS (2000 / REACH_CHECK_MS)

bool reach_check(struct reach *r, uint64_t silent_ns)
{
    bool was = r->cut_off;
    r->silent = silent_ns > SILENT_NS ? r->silent + 1 : 0;
    r->cut_off = r->silent > SILENT_CHECKS;
    return r->cut_off != was;
}

void reach_note_commit(struct reach *r)
{
    r->silent = 0;
}
