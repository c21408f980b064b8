#include "nodes/maintenance/settings.h"

#include <jansson.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/logging.h"
#include "net/json/grow.h"
#include "net/json/text.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/health/condition.h"
#include "nodes/site/site_limits.h"
#include "proto/calls/settings.pb-c.h"

#define FIRST_US     250000u /* between rounds, until the log is known to have the limits */
#define FIRST_ROUNDS 120
#define ROUND_US     5000000u
#define PER_NODE_US  UINT64_C(15625) /* a round with many nodes is followed by a longer pause */
#define COMPLAIN_NS  600000000000ull

#define CHAT_RETENTION "log.topic.chat.retain_ms"

struct settings {
    struct node *node;
    json_t *own;
    struct env_timer timer;
    struct fanout *fanout;
    struct log_throttle complaints;
    unsigned rounds;
    bool settled;
    struct round {
        unsigned n_silent, n_differing;
        uint32_t only_id; /* the node to ask, unless `asks_all` */
        bool asks_all, complains;
        Weir__SiteLimits widest;
    } round;
};

/* --- This node's options --- */

/* A node with nothing but the log uses none of them. */
static json_t *own_json(const struct config *c)
{
    if (c->roles == CONFIG_ROLE_LOG) {
        return json_object();
    }
    json_t *own =
        json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:s, s:s, s:I, s:s}", "media.retain_days",
                  (json_int_t)c->media_retain_days, "media.retain_gib",
                  (json_int_t)c->media_retain_gib, "media.quota_mib",
                  (json_int_t)c->media_quota_mib, "trash.keep_ms", (json_int_t)c->trash_keep_ms,
                  "s3.url", (json_int_t)site_limits_configured(c).bucket, "s3.after_ms",
                  (json_int_t)c->s3_after_ms, "accounts.signup", (json_int_t)c->accounts_signup,
                  "payments.provider", c->payments_provider, "payments.prices", c->payments_prices,
                  "payments.share", (json_int_t)c->payments_share, "site.url", c->site_url);
    own = json_with_field(own, CHAT_RETENTION,
                          json_integer(site_limits_configured(c).chat_retain_ms));
    own = json_with_field(own, "kafka.events", json_integer(c->kafka_events));
    own = json_with_field(own, "accounts.watch_history", json_integer(c->accounts_watch_history));
    own = json_with_field(own, "accounts.watch_history_days",
                          json_integer(c->accounts_watch_history_days));
    /* Each machine may have a speech server of its own. */
    own = json_with_field(own, "speech.url", json_integer(c->speech_url[0] != '\0'));
    own = json_with_field(own, "speech.send_protected", json_integer(c->speech_send_protected));
    return own;
}

static void on_request(void *data, struct incoming *in, const void *request)
{
    const struct node *node = data;
    Weir__SettingsReply reply = WEIR__SETTINGS_REPLY__INIT;
    json_t *own = own_json(node->config);
    (void)request;
    reply.options = json_to_text(own, JSON_COMPACT);
    if (reply.options != NULL) {
        call_reply(in, &reply.base);
    } else {
        call_fail(in, WEIR_ENOMEM);
    }
    free(reply.options);
    json_decref(own);
}

void settings_serve(struct node *node)
{
    call_serve(node, &weir__settings_request__descriptor, on_request, node);
}

/* --- Comparing --- */

static uint32_t number_of(const json_t *options, const char *name)
{
    return (uint32_t)json_integer_value(json_object_get(options, name));
}

static void compare(struct settings *s, const char *node_name, const json_t *theirs)
{
    Weir__SiteLimits limits = WEIR__SITE_LIMITS__INIT;
    limits.retain_days = number_of(theirs, "media.retain_days");
    limits.retain_gib = number_of(theirs, "media.retain_gib");
    limits.quota_mib = number_of(theirs, "media.quota_mib");
    limits.trash_beyond_week_ms = number_of(theirs, "trash.keep_ms") - SITE_WEEK_MS;
    limits.bucket = number_of(theirs, "s3.url");
    limits.chat_retain_ms = number_of(theirs, CHAT_RETENTION);
    site_limits_widen(&s->round.widest, &limits);
    for (void *it = json_object_iter(s->own); it != NULL; it = json_object_iter_next(s->own, it)) {
        const char *name = json_object_iter_key(it);
        const json_t *value = json_object_get(theirs, name);
        if (value == NULL || json_equal(value, json_object_iter_value(it))) {
            continue;
        }
        if (s->round.n_differing++ == 0) {
            s->round.complains =
                log_throttle_pass(&s->complaints, env_now_ns(s->node->env), COMPLAIN_NS);
        }
        if (s->round.complains) {
            log_warn("settings_differ",
                     "option=%s node=%s reason=\"it must be the same on all nodes\"", name,
                     node_name);
        }
    }
}

/* True: the log has them already. */
static bool store_limits(struct settings *s)
{
    const Weir__SiteLimits *want = &s->round.widest;
    struct node *node = s->node;
    Weir__SiteLimits have;
    if (!views_ready(node->views) || condition_hindrance(node) != NULL ||
        !views_support(node->views, VIEW_ACCOUNTS, SITE_LIMITS_KEY, VIEW_RULES_8) ||
        accounts_site_limits(node->views, &have) != 0) {
        return false;
    }
    if (have.retain_days == want->retain_days && have.retain_gib == want->retain_gib &&
        have.quota_mib == want->quota_mib && have.bucket == want->bucket &&
        have.trash_beyond_week_ms == want->trash_beyond_week_ms &&
        have.chat_retain_ms == want->chat_retain_ms) {
        return true;
    }
    log_info("site_limits", "retain_days=%u retain_gib=%u quota_mib=%u bucket=%s",
             want->retain_days, want->retain_gib, want->quota_mib,
             want->bucket != 0 ? "yes" : "no");
    node_submit_detached(node, VIEW_ACCOUNTS, SITE_LIMITS_KEY, &want->base);
    return false;
}

/* --- Rounds --- */

static void round_begin(struct env_timer *timer);

static void round_end(void *data)
{
    struct settings *s = data;
    metric_set(condition_gauge(CONDITION_SETTINGS_DIFFER), s->round.n_differing);
    if (s->round.n_differing == 0 && s->round.n_silent == 0) {
        s->complaints = (struct log_throttle){0};
    }
    if (!s->round.asks_all || (s->round.n_silent == 0 && store_limits(s))) {
        s->settled = true;
    }
    bool hurries = !s->settled && s->rounds++ < FIRST_ROUNDS;
    uint64_t least_us = s->round.asks_all ? homes_fronts(s->node->homes) * PER_NODE_US : 0;
    uint64_t pause_us = hurries ? FIRST_US : ROUND_US;
    env_timer_start(&s->timer, MAX(pause_us, least_us), round_begin);
}

static void on_reply(void *data, uint32_t node_id, int rc, const void *message)
{
    struct settings *s = data;
    const Weir__SettingsReply *reply = message;
    const struct front_node *front = homes_front(s->node->homes, node_id);
    json_t *theirs = rc == 0 ? json_loads(reply->options, 0, NULL) : NULL;
    if (!json_is_object(theirs) || front == NULL) {
        s->round.n_silent++;
    } else if (json_object_size(theirs) > 0) {
        compare(s, front->node.name, theirs);
    }
    json_decref(theirs);
}

static bool is_asked(void *data, uint32_t node_id)
{
    const struct settings *s = data;
    if (!s->round.asks_all) {
        return node_id == s->round.only_id;
    }
    return node_id != s->node->self->id && homes_front(s->node->homes, node_id) != NULL;
}

static void round_begin(struct env_timer *timer)
{
    struct settings *s = timer->data;
    if (!views_ready(s->node->views)) { /* the members may not be known yet */
        env_timer_start(timer, FIRST_US, round_begin);
        return;
    }
    json_decref(s->own);
    s->own = own_json(s->node->config); /* the site may have moved */
    const Weir__SettingsRequest request = WEIR__SETTINGS_REQUEST__INIT;
    const struct fanout_events events = {s, is_asked, on_reply, round_end};
    struct home_list directory;
    homes_route(s->node->homes, HOMES_DIRECTORY, NULL, &directory);
    s->round = (struct round){.widest = site_limits_configured(s->node->config),
                              .only_id = directory.n > 0 ? directory.at[0]->id : 0,
                              .asks_all = homes_serves(s->node->homes, HOMES_DIRECTORY)};
    if (fanout_start(s->node, &request.base, &events, &s->fanout) != 0) {
        env_timer_start(timer, ROUND_US, round_begin);
    }
}

int settings_start(struct node *node, void **ret_state, struct error *err)
{
    struct settings *s = calloc(1, sizeof(*s));
    if (s == NULL || env_timer_init(node->env, &s->timer) != 0) {
        free(s);
        return error_set(err, WEIR_ENOMEM, "settings: out of memory");
    }
    s->node = node;
    s->timer.data = s;
    env_timer_start(&s->timer, FIRST_US, round_begin);
    *ret_state = s;
    return 0;
}

void settings_stop(void *state)
{
    struct settings *s = state;
    env_timer_close(&s->timer);
    fanout_cancel(&s->fanout);
    json_decref(s->own);
    free(s);
}
