#include <sys/param.h>

#include "views/stage/appearances.h"
#include "views/stage/priv.h"

#define NEVER_MS INT64_MAX

static int closes_at(const struct stored_key *kv, int64_t *ret_ms)
{
    const Weir__StoredStage *m = NULL;
    int rc = stored_message(kv, &m);
    if (rc == 0) {
        *ret_ms = m->closes_ms != 0 ? m->closes_ms : NEVER_MS;
    }
    return rc;
}

/* The entry stays, because ids and the sources' keys outlive a show. */
static int close_abandoned(const struct stored_key *kv)
{
    struct stage stored;
    int rc = stage_load(kv->txn, stored_text(kv, "channel"), &stored);
    if (rc != 0) {
        return rc;
    }
    struct stage closed = stored;
    stage_close(&closed);
    return stage_store(kv->txn, &stored, &closed, stored.closes_ms);
}

static int wait_ends_at(const struct stored_key *kv, int64_t *ret_ms)
{
    const Weir__StoredSpeaker *m = NULL;
    int rc = stored_message(kv, &m);
    if (rc == 0) {
        *ret_ms = m->state == SPEAKER_WAITING ? m->joined_ms + STAGE_WAIT_MS : NEVER_MS;
    }
    return rc;
}

static int link_expires_at(const struct stored_key *kv, int64_t *ret_ms)
{
    const Weir__StoredStageLink *m = NULL;
    int rc = stored_message(kv, &m);
    if (rc == 0) {
        *ret_ms = m->expires_ms;
    }
    return rc;
}

static int appearance_ends_at(const struct stored_key *kv, int64_t *ret_ms)
{
    const Weir__StoredAppearance *m = NULL;
    int rc = stored_message(kv, &m);
    if (rc == 0) {
        const int64_t start_ms = stored_number(kv, "start_ms");
        *ret_ms = MAX(m->end_ms, start_ms);
    }
    return rc;
}

static int64_t appearance_age_ms(const struct site_ages *site, const struct stored_key *kv)
{
    (void)site;
    return stored_text(kv, "user")[0] == '\0' ? APPEARANCE_ANONYMOUS_AGE_MS : APPEARANCE_AGE_MS;
}

TABLE(stage_states, "Qs", "Whether a channel's stage is open, and its layout.",
      .key = {CHANNEL_PART}, .value = AS_MESSAGE(stored_stage), .is_secret = true,
      .with_channel = ERASED_FROM(STAGE_RULES), .age = {closes_at, .erase = close_abandoned});

TABLE(stage_speakers, "Qp", "A person who waits for a stage, or speaks on it.",
      .key = {CHANNEL_PART, PART("speaker", U32), USER_PART}, .value = AS_MESSAGE(stored_speaker),
      .is_secret = true, .with_user = ERASED_FROM(STAGE_RULES),
      .with_channel = ERASED_FROM(STAGE_RULES), .age = {wait_ends_at},
      .exported_as = "stage_places");

TABLE(stage_link_states, "Ql", "A link to a stage, and how often it was used.",
      .key = {CHANNEL_PART, ID_PART("link"), USER_PART}, .value = AS_MESSAGE(stored_stage_link),
      .is_secret = true, .with_user = ERASED_FROM(STAGE_RULES),
      .with_channel = ERASED_FROM(STAGE_RULES), .age = {link_expires_at},
      .exported_as = "stage_invitations");

TABLE(stage_appearances, "Qa", "A time in which a speaker was on air.",
      .key = {CHANNEL_PART, PART("start_ms", U64), PART("speaker", U32), USER_PART},
      .value = AS_MESSAGE(stored_appearance), .with_user = ERASED_FROM(STAGE_RULES),
      .with_channel = ERASED_FROM(STAGE_RULES, .except = "its name as a channel that co-streamed"),
      .age = {appearance_ends_at, APPEARANCE_AGE_MS, .ms_of_entry = appearance_age_ms},
      .exported_as = "stage_appearances");
