#include "nodes/site/site_limits.h"

#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "nodes/homes/homes.h"
#include "nodes/site/site_settings.h"
#include "views/chat/erasure.h"

static uint32_t bucket_checksum(const struct config *config)
{
    size_t len = strlen(config->s3_url);
    if (len == 0) {
        return 0;
    }
    len -= config->s3_url[len - 1] == '/';
    uint32_t sum = crc32c(0, config->s3_url, len);
    return crc32c(sum, config->s3_folder, strlen(config->s3_folder)) | 1;
}

static uint32_t short_chat_retention_ms(const struct config *config)
{
    for (uint32_t i = 0; i < config->n_topics; i++) {
        const struct config_topic *t = &config->topics[i];
        if (strcmp(t->name, view_topic_names[VIEW_CHAT]) == 0 && t->retain_ms < CHAT_DELETED_MS) {
            return (uint32_t)t->retain_ms;
        }
    }
    return 0;
}

Weir__SiteLimits site_limits_configured(const struct config *config)
{
    Weir__SiteLimits limits = WEIR__SITE_LIMITS__INIT;
    limits.retain_days = config->media_retain_days;
    limits.retain_gib = config->media_retain_gib;
    limits.quota_mib = config->media_quota_mib;
    limits.bucket = bucket_checksum(config);
    limits.trash_beyond_week_ms = config->trash_keep_ms - SITE_WEEK_MS;
    limits.chat_retain_ms = short_chat_retention_ms(config);
    return limits;
}

static uint32_t wider(uint32_t a, uint32_t b)
{
    return a == 0 || b == 0 ? 0 : MAX(a, b);
}

void site_limits_widen(Weir__SiteLimits *limits, const Weir__SiteLimits *other)
{
    limits->retain_days = wider(limits->retain_days, other->retain_days);
    limits->retain_gib = wider(limits->retain_gib, other->retain_gib);
    limits->quota_mib = wider(limits->quota_mib, other->quota_mib);
    limits->trash_beyond_week_ms = MAX(limits->trash_beyond_week_ms, other->trash_beyond_week_ms);
    limits->chat_retain_ms = wider(limits->chat_retain_ms, other->chat_retain_ms);
    if (limits->bucket != other->bucket) {
        limits->bucket = 0;
    }
}

/* The members are known once the views are ready. */
static bool is_only_node(const struct node *node)
{
    return node->config->n_nodes == 1 && homes_fronts(node->homes) <= 1 && views_ready(node->views);
}

Weir__SiteLimits site_limits(const struct node *node)
{
    Weir__SiteLimits limits = site_limits_configured(node->config), stored;
    if (!is_only_node(node)) {
        (void)accounts_site_limits(node->views, &stored);
        site_limits_widen(&limits, &stored);
    }
    limits.quota_mib = site_setting_number(node, "quota_mib", limits.quota_mib);
    return limits;
}

uint32_t site_trash_ms(const struct node *node)
{
    return (uint32_t)(SITE_WEEK_MS + site_limits(node).trash_beyond_week_ms);
}
