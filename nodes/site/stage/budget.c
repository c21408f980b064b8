#include "nodes/site/stage/budget.h"

#include <sys/param.h>

#include "proto/messages.h"
#include "views/accounts/accounts.h"
#include "views/limits/reservations.h"
#include "views/stage/stage.h"

#define MARGIN_S 60 /* the stage's own record comes later */

int stage_place_record(const struct node *node, const char *channel, bool takes,
                       struct stage_place *ret_place)
{
    struct account_channel ch;
    int rc = accounts_channel(node->views, channel, &ch);
    if (rc == 0) {
        rc = storage_subject_of(node->views, ch.owner, &ret_place->subject);
    }
    if (rc != 0) {
        return rc;
    }
    Weir__Reservation *m = &ret_place->record;
    weir__reservation__init(m);
    m->subject = ret_place->subject.text;
    m->kind = message_text("stages");
    m->item = message_text(channel);
    m->max = MIN(node->config->stage_per_account, RESERVATIONS_MAX);
    m->seconds = takes ? (STAGE_IDLE_MS / 1000) + MARGIN_S : 0;
    return 0;
}

bool stage_place_is_free(const struct node *node, const struct stage_place *place)
{
    const int64_t now_ms = env_wall_ms(node->env);
    return place->record.max > 0 &&
           reservation_wait_ms(node->views, VIEW_ACCOUNTS, &place->record, now_ms) == 0;
}
