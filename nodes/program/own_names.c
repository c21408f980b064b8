#include "nodes/program/own_names.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/logging.h"
#include "base/system/own_address.h"
#include "base/system/systemd.h"

#define RETRY_NS      500000000
#define TRIES_MAX     600
#define TRIES_PER_LOG 20
#define WAITING       "Waiting for its host name: "

struct own_listeners own_listeners_of(struct config *c)
{
    struct config_node *at = &c->listen;
    bool has_log = (c->roles & CONFIG_ROLE_LOG) != 0;
    bool has_ingest = (c->roles & CONFIG_ROLE_INGEST) != 0;
    bool has_chat = (c->roles & CONFIG_ROLE_CHAT) != 0;
    return (struct own_listeners){{
        {"listen.peer", &at->peer, .is_used = has_log},
        {"listen.broker", &at->broker, .is_used = has_log},
        {"listen.kafka", &at->kafka, .is_used = has_log},
        {"listen.http", &at->http, .is_used = true},
        {"listen.https", &at->https, .is_used = true},
        {"listen.internal", &at->internal, .is_used = config_has_tls(c)},
        {"listen.rtmp", &at->rtmp, .is_used = has_ingest},
        {"listen.rtmps", &at->rtmps, .is_used = has_ingest},
        {"listen.srt", &at->srt, .is_used = has_ingest, .is_udp = true},
        {"listen.whip", &at->whip, .is_used = has_ingest, .is_udp = true},
        {"listen.irc", &c->listen_irc, .is_used = has_chat},
        {"listen.ircs", &c->listen_ircs, .is_used = has_chat},
    }};
}

/* One look-up serves all listeners with that name, because name servers rotate its addresses. */
static int resolve_name(const struct own_listeners *all, struct config_address name,
                        struct error *err)
{
    struct config_address own = name;
    int rc = own_address_resolve(own.host, sizeof(own.host), err);
    if (rc != 0) {
        return rc;
    }
    for (const struct own_listener *l = all->at; l < all->at + OWN_LISTENERS; l++) {
        if (l->is_used && strcmp(l->address->host, name.host) == 0) {
            memcpy(l->address->host, own.host, sizeof(own.host));
        }
    }
    return 0;
}

static int resolve_all(struct config *config, struct error *err)
{
    const struct own_listeners all = own_listeners_of(config);
    for (const struct own_listener *l = all.at; l < all.at + OWN_LISTENERS; l++) {
        struct config_address *a = l->address;
        struct error why = {0};
        if (l->is_used && own_address_is_name(a->host) && resolve_name(&all, *a, &why) != 0) {
            return error_set(
                err, why.code,
                "%.160s; correct the name, or set %s = *:%u, and likewise for its other ports",
                why.text, l->option, a->port);
        }
    }
    return 0;
}

static void report_wait(const struct error *reason)
{
    char status[sizeof(WAITING) + ERROR_TEXT_MAX];
    (void)snprintf(status, sizeof(status), WAITING "%s", reason->text);
    systemd_notify_status(status);
    log_warn("waiting_for_own_name", "reason=\"%s\"", reason->text);
}

/* The signals are blocked and awaited, because process 1 of a container would ignore them. */
int own_names_resolve(struct config *config, struct error *err)
{
    const struct timespec pause = {.tv_nsec = RETRY_NS};
    sigset_t stops, before;
    (void)sigemptyset(&stops);
    (void)sigaddset(&stops, SIGINT);
    (void)sigaddset(&stops, SIGTERM);
    (void)pthread_sigmask(SIG_BLOCK, &stops, &before);
    int rc = resolve_all(config, err);
    for (unsigned tries = 0; rc == WEIR_ENOTFOUND && tries < TRIES_MAX; tries++) {
        if (tries % TRIES_PER_LOG == 0) {
            report_wait(err);
        }
        rc = sigtimedwait(&stops, NULL, &pause) > 0 ? WEIR_ECLOSED : resolve_all(config, err);
    }
    if (rc == 0) {
        systemd_notify_status("");
    }
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rc;
}
