#include "nodes/site/gate/gate.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/cpu_limit.h"
#include "base/text/strbuf.h"
#include "nodes/site/audience/standing.h"
#include "nodes/site/gate/emote_scan.h"
#include "nodes/site/gate/text.h"
#include "nodes/site/gate/words.h"
#include "proto/messages.h"
#include "views/chat/record.h"
#include "views/chat/room.h"
#include "views/chat/settings.h"
#include "views/follows/follows.h"
#include "views/stop/stop.h"

#define FREE_NS 500000 /* of word filters, before the sender is charged for the time */

__attribute__((format(printf, 3, 4))) static void refuse(struct gate_answer *answer,
                                                         enum verdict verdict, const char *fmt, ...)
{
    va_list args;
    if (answer->verdict != VERDICT_OK) {
        return;
    }
    answer->verdict = verdict;
    va_start(args, fmt);
    (void)str_vshorten(answer->reason, sizeof(answer->reason), fmt, args);
    va_end(args);
}

/* --- The policy --- */

void gate_policy_close(struct gate_policy *p)
{
    for (size_t i = 0; p->filters != NULL && i < p->stored->n_entries; i++) {
        filter_free(p->filters[i]);
    }
    free(p->filters);
    weir__chat_policy__free_unpacked(p->stored, NULL);
    *p = (struct gate_policy){0};
}

int gate_policy_load(struct views *views, const char *room, struct gate_policy *p)
{
    int rc = chat_policy(views, room, &p->stored);
    if (rc != 0) {
        return rc;
    }
    p->filters = calloc(p->stored->n_entries + 1, sizeof(void *));
    if (p->filters == NULL) {
        gate_policy_close(p);
        return WEIR_ENOMEM;
    }
    return 0;
}

bool gate_is_on_ban_list(const struct gate_request *r, const char *list)
{
    struct chat_ban ban;
    uint32_t settings[CHAT_SETTINGS];
    return chat_ban_of(r->views, list, r->user, env_wall_ms(r->env), &ban) == 0 &&
           ban.until_ms == 0 && chat_settings(r->views, list, settings) == 0 &&
           settings[CHAT_SHARE_BANS] != 0;
}

static void check_shared_ban(const struct gate_request *r, const char *list,
                             struct gate_answer *answer)
{
    if ((r->shared_ban != NULL && strcmp(r->shared_ban, list) == 0) ||
        gate_is_on_ban_list(r, list)) {
        refuse(answer, VERDICT_BANNED, "you are banned from %s, and %s applies its bans", list,
               r->channel);
    } else if (views_stop_of_key(r->views, VIEW_CHAT, list) != NULL ||
               views_partition_is_hidden(r->views, VIEW_CHAT, chat_partition(r->views, list))) {
        refuse(answer, VERDICT_PAUSED, "%s applies the bans of %s, which can't be read now",
               r->channel, list);
    }
}

/* Compiling a filter counts for the limit too. */
static enum filter_result apply_entry(const struct gate_policy *p, size_t i, const char *normal,
                                      const char *unmasked, const struct cpu_limit *limit)
{
    if (cpu_limit_is_reached(limit)) {
        return FILTER_UNDECIDED;
    }
    if (p->filters[i] == NULL) {
        int rc = filter_new(p->stored->entries[i]->filter, &p->filters[i], NULL);
        if (rc != 0) { /* another version of PCRE2 may have accepted the pattern */
            return rc == WEIR_EINVAL ? FILTER_PASSES : FILTER_UNDECIDED;
        }
    }
    return filter_apply_both(p->filters[i], normal, unmasked, limit);
}

void gate_screen(const struct gate_request *r, const struct gate_policy *policy,
                 enum account_role role, const char *text, const char *normal,
                 struct gate_answer *answer)
{
    if (role >= ACCOUNT_MODERATOR || policy->stored->n_entries == 0) {
        return;
    }
    uint64_t began_ns = env_now_ns(r->env);
    const struct cpu_limit limit = cpu_limit_start(r->env, FILTERS_NS_MAX);
    char *unmasked = words_as_read(text, normal);
    for (size_t i = 0; answer->verdict == VERDICT_OK && i < policy->stored->n_entries; i++) {
        const Weir__ChatRecord *e = policy->stored->entries[i];
        if (e->body_case == CHAT_BODY(BAN_LIST) && role < ACCOUNT_VIP && r->user[0] != '\0') {
            check_shared_ban(r, e->ban_list->channel, answer);
        }
        if (e->body_case != CHAT_BODY(FILTER) || normal[0] == '\0') {
            continue;
        }
        enum filter_result result = apply_entry(policy, i, normal, unmasked, &limit);
        answer->used_patterns |= e->filter->regex != 0;
        if (result == FILTER_MATCHES && strcmp(e->filter->action, "block") == 0) {
            refuse(answer, VERDICT_FILTERED, "a filter of %s does not allow this text", r->channel);
        } else if (result != FILTER_PASSES) {
            answer->held_by = e->filter->pattern;
        }
    }
    answer->used_patterns |= env_now_ns(r->env) - began_ns > FREE_NS;
    free(unmasked);
}

/* --- Everything but chat messages --- */

static void check_channel(const struct gate_request *r, struct gate_answer *answer)
{
    enum account_state channel = accounts_channel_state_of(r->views, r->channel);
    if (channel == ACCOUNT_CLOSED) {
        refuse(answer, VERDICT_CLOSED, "%s is closed", r->channel);
    } else if (channel == ACCOUNT_SUSPENDED) {
        refuse(answer, VERDICT_SUSPENDED, "%s is %s", r->channel,
               accounts_channel_word(r->views, r->channel));
    }
}

static void check_user(const struct gate_request *r, struct gate_answer *answer)
{
    struct chat_ban ban;
    if (accounts_user_state(r->views, r->user) != ACCOUNT_ACTIVE) {
        refuse(answer, VERDICT_SUSPENDED, "the account %s is not active", r->user);
    } else if (chat_ban_of(r->views, r->channel, r->user, env_wall_ms(r->env), &ban) == 0) {
        refuse(answer, VERDICT_BANNED, "you are banned from %s%s%s", r->channel,
               ban.reason[0] != '\0' ? ": " : "", ban.reason);
    }
}

static bool is_emote(void *data, const struct emote_place *place)
{
    const struct gate_policy *policy = data;
    for (size_t i = 0; i < policy->stored->n_entries; i++) {
        const Weir__ChatRecord *e = policy->stored->entries[i];
        if (e->body_case == CHAT_BODY(EMOTE) && emote_place_is(place, e->emote->name)) {
            return true;
        }
    }
    return false;
}

static int check_modes(const struct gate_request *r, enum gate_kind kind, Weir__ChatMessage *m,
                       struct gate_answer *answer)
{
    uint32_t settings[CHAT_SETTINGS];
    enum verdict verdict = VERDICT_OK;
    int rc = chat_settings(r->views, r->channel, settings);
    if (rc != 0) {
        return rc;
    }
    settings[CHAT_SLOW] = settings[CHAT_UNIQUE] = 0;
    settings[CHAT_NO_LINKS] |= settings[CHAT_HOLD_LINKS];
    if (kind == GATE_NOTICE) {
        settings[CHAT_SUBSCRIBERS] = settings[CHAT_FOLLOWERS] = 0;
    }
    m->user = message_text(r->user);
    (void)follows_since(r->views, FOLLOWS_OF_CHANNEL, r->channel, r->user, &m->follows_ms);
    rc = chat_judge_modes(r->views, r->channel, settings, m, env_wall_ms(r->env), &verdict);
    if (verdict != VERDICT_OK) {
        refuse(answer, verdict, "%s in %s", chat_settings_reason(verdict), r->channel);
    }
    return rc;
}

static int check_text(const struct gate_request *r, enum gate_kind kind, const char *text,
                      struct gate_answer *answer)
{
    struct gate_policy policy = {0};
    enum account_role role = ACCOUNT_NONE;
    Weir__ChatMessage m = WEIR__CHAT_MESSAGE__INIT;
    char *normal = words_normal(text);
    int rc = normal != NULL ? gate_policy_load(r->views, r->channel, &policy) : WEIR_ENOMEM;
    (void)standing_role(r->views, r->channel, r->user, env_wall_ms(r->env), &role);
    if (rc == 0 && text[0] != '\0' && role < ACCOUNT_VIP && kind != GATE_SPEAKER) {
        m.has_link = words_have_link(text, normal);
        m.only_emotes = kind != GATE_MESSAGE || emote_scan(text, is_emote, &policy);
        rc = check_modes(r, kind, &m, answer);
    }
    if (rc == 0) {
        gate_screen(r, &policy, role, text, normal, answer);
    }
    if (answer->held_by != NULL) {
        refuse(answer, VERDICT_FILTERED, "a filter of %s does not allow this text", r->channel);
        answer->held_by = NULL;
    }
    gate_policy_close(&policy);
    free(normal);
    return rc;
}

int gate_check(const struct gate_request *r, enum gate_kind kind, const char *text,
               struct gate_answer *ret_answer)
{
    const char *fault = text[0] != '\0' ? text_fault(text) : NULL;
    *ret_answer = (struct gate_answer){0};
    check_channel(r, ret_answer);
    if (kind != GATE_SPEAKER || r->user[0] != '\0') {
        check_user(r, ret_answer);
    }
    if (fault != NULL) {
        refuse(ret_answer, VERDICT_MALFORMED, "%s", fault);
    }
    return ret_answer->verdict == VERDICT_OK ? check_text(r, kind, text, ret_answer) : 0;
}
