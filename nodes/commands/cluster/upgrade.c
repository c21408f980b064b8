#include "nodes/commands/cluster/upgrade.h"

#include "base/text/strbuf.h"
#include "clients/cli/cli.h"
#include "config/release.h"

static void put_next(const struct upgrade *upgrade, struct strbuf *out)
{
    const struct upgrade_blocker *blocker = &upgrade->blocker;
    if (blocker->name[0] != '\0') {
        strbuf_printf(out, "The finalization waits for %s, which %s.", blocker->name,
                      blocker->is_down ? "is down" : "runs an older version");
    } else if (upgrade->phase == UPGRADE_ROLLING) {
        strbuf_printf(out, "The finalization waits until all nodes run the same version.");
    } else if (upgrade->finalize_ms != 0) {
        strbuf_printf(out, "Weir finalizes it at %s. `weir cluster finalize` does that now.",
                      cli_utc_text(upgrade->finalize_ms, "%Y-%m-%d %H:%M UTC").text);
    } else {
        strbuf_printf(out, "A node has cluster.finalize_after_ms = 0, so only `weir cluster "
                           "finalize` finalizes it.");
    }
}

bool cluster_upgrade_words(const struct upgrade *upgrade, struct upgrade_words *ret_words)
{
    if (!upgrade_is_open(upgrade->phase)) {
        return false;
    }
    struct strbuf next = strbuf_over(ret_words->next, sizeof(ret_words->next));
    (void)str_print(ret_words->state, sizeof(ret_words->state),
                    "the upgrade is not finalized, so you can roll back to %s",
                    releases[upgrade->release].version);
    put_next(upgrade, &next);
    return true;
}
