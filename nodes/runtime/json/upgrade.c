#include "nodes/runtime/json/upgrade.h"

#include "config/release.h"

static const char *const phase_names[] = {
    [UPGRADE_ROLLING] = "rolling",
    [UPGRADE_PENDING] = "pending",
    [UPGRADE_FINALIZED] = "finalized",
};

static json_t *blocker_json(const struct upgrade_blocker *blocker)
{
    if (blocker->name[0] == '\0') {
        return json_null();
    }
    return json_pack("{s:s, s:s}", "node", blocker->name, "reason",
                     blocker->is_down ? "down" : "older");
}

json_t *upgrade_json(const struct upgrade *upgrade)
{
    if (upgrade->phase == UPGRADE_UNKNOWN) {
        return NULL;
    }
    const char *rollback_to =
        upgrade_is_open(upgrade->phase) ? releases[upgrade->release].version : NULL;
    json_t *when = upgrade->finalize_ms != 0 ? json_integer(upgrade->finalize_ms) : json_null();
    return json_pack("{s:s, s:s?, s:o, s:o}", "state", phase_names[upgrade->phase], "rollback_to",
                     rollback_to, "finalize_ms", when, "waits_for",
                     blocker_json(&upgrade->blocker));
}
