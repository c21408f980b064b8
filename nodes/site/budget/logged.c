/* What an account has written into the log: one reservation for each day, which lasts as long as
 * the log keeps its records by default. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/site/budget/storage.h"
#include "nodes/site/site_limits.h"
#include "proto/messages.h"
#include "views/accounts/accounts.h"
#include "views/limits/reservations.h"

#define DAY_S         86400
#define DAYS          7
#define LOG_BYTES_MAX (INT64_C(1) << 30)

/* Recordings may fill a quota all the time, so the log gets a second one of the same size. */
int64_t storage_log_allowance(const struct node *node, const char *channel, int64_t budget)
{
    Weir__ChannelLimits own = WEIR__CHANNEL_LIMITS__INIT;
    if (channel != NULL) {
        (void)recording_limits(node->views, channel, &own);
    }
    const int64_t quota_mib = own.quota_mib != 0 ? own.quota_mib : site_limits(node).quota_mib;
    int64_t most = MIN(budget, LOG_BYTES_MAX);
    if (quota_mib != 0) {
        most = MIN(most, quota_mib << 20);
    }
    return MAX(most, STORAGE_LOG_BYTES_MIN);
}

int storage_subject_of(struct views *views, const char *user, struct storage_subject *ret_subject)
{
    struct account_user account;
    char identity[NAME_LEN_MAX + 24];
    uint8_t hash[(sizeof(ret_subject->text) - 1) / 2];
    int rc = accounts_user(views, user, &account);
    if (rc != 0) {
        return rc;
    }
    (void)snprintf(identity, sizeof(identity), "%s %" PRId64, account.name, account.created_ms);
    (void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)identity, strlen(identity), NULL,
                             0);
    (void)sodium_bin2hex(ret_subject->text, sizeof(ret_subject->text), hash, sizeof(hash));
    return 0;
}

Weir__Reservation storage_log_record(const struct node *node, const struct storage_subject *subject,
                                     int64_t bytes, int64_t bytes_max)
{
    /* A day's place has ended before its name is used again. */
    static const char days[DAYS + 2][2] = {"0", "1", "2", "3", "4", "5", "6", "7", "8"};
    Weir__Reservation m = WEIR__RESERVATION__INIT;
    m.subject = message_text(subject->text);
    m.kind = message_text("log_bytes");
    m.item = message_text(days[(uint64_t)env_wall_ms(node->env) / 1000 / DAY_S % (DAYS + 2)]);
    m.max = RESERVATIONS_MAX;
    m.seconds = DAYS * DAY_S;
    m.amount = (uint64_t)bytes;
    m.amount_max = (uint64_t)bytes_max;
    return m;
}

int64_t storage_logged(const struct node *node, const struct storage_subject *subject)
{
    const Weir__Reservation m = storage_log_record(node, subject, 0, 0);
    return (int64_t)reservation_amount(node->views, VIEW_ACCOUNTS, &m, env_wall_ms(node->env));
}
