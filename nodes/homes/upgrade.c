#include "nodes/homes/upgrade.h"

#include "base/text/strbuf.h"
#include "config/release.h"
#include "nodes/homes/priv.h"
#include "proto/messages.h"

Weir__UpgradeState upgrade_to_message(const struct upgrade *upgrade)
{
    Weir__UpgradeState m = WEIR__UPGRADE_STATE__INIT;
    m.from_level = PREVIOUS_LOG_LEVEL;
    m.phase = upgrade->phase;
    m.finalize_ms = upgrade->finalize_ms;
    m.blocker = message_text(upgrade->blocker.name);
    m.blocker_is_down = upgrade->blocker.is_down;
    return m;
}

struct upgrade upgrade_from_message(const Weir__UpgradeState *m)
{
    /* A controller of another release describes another upgrade. */
    if (m == NULL || m->from_level != PREVIOUS_LOG_LEVEL || m->phase > UPGRADE_FINALIZED) {
        return (struct upgrade){.phase = UPGRADE_ROLLING};
    }
    struct upgrade upgrade = {.phase = (enum upgrade_phase)m->phase,
                              .finalize_ms = m->finalize_ms,
                              .blocker.is_down = m->blocker_is_down};
    (void)str_shorten(upgrade.blocker.name, sizeof(upgrade.blocker.name), "%s", m->blocker);
    return upgrade;
}

struct upgrade homes_upgrade(const struct homes *h)
{
    if (h == NULL || h->client == NULL) {
        return (struct upgrade){.phase = UPGRADE_FINALIZED};
    }
    return h->upgrade;
}
