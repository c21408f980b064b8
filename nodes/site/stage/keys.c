#include "nodes/site/stage/keys.h"

#include <inttypes.h>
#include <stdio.h>

#include "views/accounts/accounts.h"
#include "views/stop/stop.h"

#define SUBJECT_SIZE (2 * NAME_LEN_MAX + 64)

/* What a key says. `kind` is a part of its subject. */
struct claim {
    const char *channel, *kind;
    uint64_t proof, extra;
};

/* The time of creation keeps the keys of a deleted channel from a new one of its name. */
static int make_subject(const struct node *node, const struct claim *claim,
                        char ret_subject[SUBJECT_SIZE])
{
    struct account_channel channel;
    if (views_stop_of_key(node->views, VIEW_ACCOUNTS, claim->channel) != NULL) {
        return WEIR_EUNAVAILABLE;
    }
    int rc = accounts_channel(node->views, claim->channel, &channel);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_EAUTH : WEIR_EUNAVAILABLE;
    }
    (void)snprintf(ret_subject, SUBJECT_SIZE, "%s/stage/%.8s/%s/%" PRId64, channel.name,
                   claim->kind, channel.owner, channel.created_ms);
    return 0;
}

static int write_key(const struct node *node, struct claim claim, int64_t expires_ms,
                     char ret_key[STAGE_KEY_SIZE])
{
    char subject[SUBJECT_SIZE];
    const struct watch_ticket ticket = {.kind = WATCH_TICKET_ADDRESS,
                                        .expires_ms = expires_ms,
                                        .proof = claim.proof,
                                        .extra = claim.extra};
    int rc = make_subject(node, &claim, subject);
    if (rc == 0) {
        watch_ticket_write(node->config, subject, &ticket, ret_key);
    }
    return rc;
}

/* Sets the claim's numbers. */
static int read_key(const struct node *node, const char *key, struct claim *claim)
{
    char subject[SUBJECT_SIZE];
    struct watch_ticket ticket;
    int rc = make_subject(node, claim, subject);
    if (rc != 0) {
        return rc;
    }
    if (!watch_ticket_read(node->config, subject, key, env_wall_ms(node->env), &ticket)) {
        return WEIR_EAUTH;
    }
    claim->proof = ticket.proof;
    claim->extra = ticket.extra;
    return 0;
}

int stage_link_key_write(const struct node *node, const char *channel, uint64_t link,
                         int64_t expires_ms, char ret_key[STAGE_KEY_SIZE])
{
    return write_key(node, (struct claim){channel, "link", link, 0}, expires_ms, ret_key);
}

int stage_link_key_read(const struct node *node, const char *channel, const char *key,
                        uint64_t *ret_link)
{
    struct claim claim = {.channel = channel, .kind = "link"};
    int rc = read_key(node, key, &claim);
    if (rc == 0) {
        *ret_link = claim.proof;
    }
    return rc;
}

int stage_speaker_key_write(const struct node *node, const char *channel, uint32_t id,
                            uint64_t nonce, char ret_key[STAGE_KEY_SIZE])
{
    return write_key(node, (struct claim){channel, "speaker", nonce, id}, INT64_MAX, ret_key);
}

int stage_speaker_key_check(const struct node *node, const struct stage *stage, const char *key,
                            const struct speaker **ret_speaker)
{
    struct claim claim = {.channel = stage->channel, .kind = "speaker"};
    int rc = read_key(node, key, &claim);
    if (rc != 0) {
        return rc;
    }
    const struct speaker *speaker = stage_speaker(stage, (uint32_t)claim.extra);
    if (speaker == NULL || speaker->nonce != claim.proof) {
        return WEIR_ENOTFOUND;
    }
    *ret_speaker = speaker;
    return 0;
}

int stage_source_key_write(const struct node *node, const struct stage *stage, uint32_t seat,
                           char ret_key[STAGE_KEY_SIZE])
{
    const struct claim claim = {stage->channel, "source", stage->sources_nonce, seat};
    return write_key(node, claim, INT64_MAX, ret_key);
}

int stage_source_key_check(const struct node *node, const struct stage *stage, uint32_t seat,
                           const char *key)
{
    struct claim claim = {.channel = stage->channel, .kind = "source"};
    int rc = read_key(node, key, &claim);
    if (rc != 0) {
        return rc;
    }
    return claim.proof == stage->sources_nonce && claim.extra == seat ? 0 : WEIR_EAUTH;
}
