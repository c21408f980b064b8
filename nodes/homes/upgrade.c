#include "nodes/homes/upgrade.h"

#include "base/text/strbuf.h"
#include "config/release.h"
#include "nodes/homes/priv.h"
#include "proto/messages.h"

Weir__UpgradeState upgrade_to_message(const struct upgrade *upgrade)
{
    Weir__UpgradeState m = WEIR__UPGRADE_STATE__INIT;
    m.from_level = releases[RELEASE_0_4].log_level;
    m.phase = upgrade->release > RELEASE_0_4 ? UPGRADE_FINALIZED : upgrade->phase;
    m.level = releases[upgrade->release].log_level;
    m.target_level = THIS_LOG_LEVEL;
    m.target_phase = upgrade->phase;
    m.finalize_ms = upgrade->finalize_ms;
    m.blocker = message_text(upgrade->blocker.name);
    m.blocker_is_down = upgrade->blocker.is_down;
    return m;
}

static enum release_id release_of_message(const Weir__UpgradeState *m)
{
    if (m == NULL) {
        return RELEASE_OLDEST;
    }
    if (m->target_level == 0) { /* a controller of 0.5 */
        return m->phase == UPGRADE_FINALIZED ? RELEASE_0_5 : RELEASE_0_4;
    }
    return release_of_log_level(m->level);
}

struct upgrade upgrade_from_message(const Weir__UpgradeState *m)
{
    const enum release_id release = release_of_message(m);
    if (release == RELEASE_THIS) {
        return UPGRADE_DONE;
    }
    /* A controller of another release describes another upgrade. */
    if (m == NULL || m->target_level != THIS_LOG_LEVEL || m->target_phase >= UPGRADE_FINALIZED) {
        return (struct upgrade){.phase = UPGRADE_ROLLING, .release = release};
    }
    struct upgrade upgrade = {.phase = (enum upgrade_phase)m->target_phase,
                              .release = release,
                              .finalize_ms = m->finalize_ms,
                              .blocker.is_down = m->blocker_is_down};
    (void)str_shorten(upgrade.blocker.name, sizeof(upgrade.blocker.name), "%s", m->blocker);
    return upgrade;
}

struct upgrade homes_upgrade(const struct homes *h)
{
    if (h == NULL || h->client == NULL) {
        return UPGRADE_DONE;
    }
    return h->upgrade;
}
