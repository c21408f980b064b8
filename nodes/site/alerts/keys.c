#include "nodes/site/alerts/keys.h"

#include <stdio.h>

#include "nodes/site/audience/right.h"
#include "views/accounts/signings.h"

#define SUBJECT_SIZE (NAME_LEN_MAX + sizeof("/alerts"))

static void make_subject(enum overlay overlay, const char *channel, char ret_subject[SUBJECT_SIZE])
{
    (void)snprintf(ret_subject, SUBJECT_SIZE, "%.*s/%s", NAME_LEN_MAX, channel,
                   overlay == OVERLAY_ALERTS ? "alerts" : "chat");
}

void overlay_key_write(const struct config *config, enum overlay overlay, const char *channel,
                       int64_t epoch, char ret_key[WATCH_TICKET_SIZE])
{
    char subject[SUBJECT_SIZE];
    const struct watch_ticket ticket = {
        .kind = WATCH_TICKET_ADDRESS, .expires_ms = INT64_MAX, .proof = (uint64_t)epoch};
    make_subject(overlay, channel, subject);
    watch_ticket_write(config, subject, &ticket, ret_key);
}

int overlay_key_check(const struct node *node, enum overlay overlay, const char *channel,
                      const char *key)
{
    char subject[SUBJECT_SIZE];
    struct watch_ticket ticket;
    int64_t epoch = 0;
    make_subject(overlay, channel, subject);
    if (!watch_ticket_read(node->config, subject, key, env_wall_ms(node->env), &ticket)) {
        return WEIR_EAUTH;
    }
    int rc = accounts_alerts_epoch(node->views, channel, &epoch);
    if ((rc != 0 && rc != WEIR_ENOTFOUND) ||
        views_stop_of_key(node->views, VIEW_ACCOUNTS, channel) != NULL) {
        return WEIR_EUNAVAILABLE;
    }
    bool is_open = accounts_channel_state_of(node->views, channel) == ACCOUNT_ACTIVE;
    return rc == 0 && is_open && ticket.proof == (uint64_t)epoch ? 0 : WEIR_EAUTH;
}
