/* What a host and the moderators do to speakers, and a speaker's own broadcast of the stage. */
#include <stdio.h>
#include <string.h>

#include "nodes/api/field_error.h"
#include "nodes/api/limits.h"
#include "nodes/api/staff/staff.h"
#include "nodes/api/stage/mod_log.h"
#include "nodes/api/stage/shared.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/stage/right.h"
#include "proto/messages.h"
#include "proto/stage.pb-c.h"

static void reply_speaker(struct api_request *req)
{
    const struct speaker *speaker = stage_speaker_of_path(req, stage_of_request(req));
    if (speaker != NULL) {
        api_reply(req, 200, stage_speaker_json(speaker));
    }
}

/* The change is made, so a failure here is only logged. The staff's log has only those who act
 * without a role in the channel. */
static bool note_action(struct api_request *req, const char *action, const struct speaker *speaker)
{
    char staff_action[32];
    (void)snprintf(staff_action, sizeof(staff_action), "%.16s_speaker", action);
    req->tolerant = true;
    stage_log_start(req, action, speaker->id, speaker->user);
    return staff_record(req, staff_action, speaker->user, req->name, req->id);
}

/* --- Changes --- */

static Weir__StageSwitch read_switch(struct api_request *req, const char *name)
{
    if (!api_has(req, name)) {
        return WEIR__STAGE_SWITCH__STAGE_UNCHANGED;
    }
    return api_flag(req, name, false) ? WEIR__STAGE_SWITCH__STAGE_ON
                                      : WEIR__STAGE_SWITCH__STAGE_OFF;
}

static bool read_change(struct api_request *req, Weir__SpeakerSet *m)
{
    if (api_has(req, "state")) {
        m->state = SPEAKER_BACKSTAGE + api_choice(req, "state");
    }
    m->muted = read_switch(req, "muted");
    m->may_broadcast = read_switch(req, "may_broadcast");
    (void)staff_reason(req);
    const bool is_host = api_has_right(req, API_OWNER) && !req->who.has_narrow_scope;
    if (!is_host && (api_has(req, "state") || api_has(req, "may_broadcast"))) {
        api_error(req, 403, "forbidden", "only the host can change more than `muted`");
    }
    return !req->answered;
}

/* Without a connected page, no room has removed them, and they would keep their seats. */
static bool remove_barred(struct api_request *req, const struct stage *stage)
{
    for (unsigned i = 0; i < stage->n_speakers; i++) {
        if (stage_is_barred(req, &stage->speakers[i]) && !stage_remove(req, &stage->speakers[i])) {
            return false;
        }
    }
    return true;
}

static void patch_speaker(struct api_request *req)
{
    Weir__SpeakerSet m = WEIR__SPEAKER_SET__INIT;
    const struct stage *stage = read_change(req, &m) ? stage_of_request(req) : NULL;
    const struct speaker *speaker = stage_speaker_of_path(req, stage);
    if (stage == NULL || speaker == NULL) {
        return;
    }
    m.speaker = speaker->id;
    if (!remove_barred(req, stage) || !stage_submit(req, "speaker", &m.base, ACCEPT(LIMIT))) {
        return;
    }
    if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "stage_full", "at most %d speakers; remove one first", STAGE_SEATS);
        return;
    }
    const bool mutes = m.muted == WEIR__STAGE_SWITCH__STAGE_ON;
    if (api_has(req, "muted") && mutes != speaker->is_muted) {
        (void)note_action(req, mutes ? "mute" : "unmute", speaker);
    }
    (void)api_run(req, reply_speaker);
}

static void delete_speaker(struct api_request *req)
{
    (void)staff_reason(req);
    const struct speaker *speaker = stage_speaker_of_path(req, stage_of_request(req));
    if (speaker != NULL && stage_remove(req, speaker) && note_action(req, "remove", speaker)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("id", req->id), JSON_FLAG("deleted", true)));
    }
}

/* --- Co-streaming --- */

/* Others learn nothing about the stage. */
static const struct speaker *find_self(struct api_request *req)
{
    const struct speaker *speaker = stage_speaker_of_path(req, stage_of_request(req));
    if (speaker == NULL) {
        return NULL;
    }
    const bool is_self = speaker->user[0] != '\0' && strcmp(speaker->user, req->who.user) == 0 &&
                         !stage_is_barred(req, speaker);
    if (!is_self) {
        (void)api_check(req, WEIR_ENOTFOUND, "speaker");
        return NULL;
    }
    return speaker;
}

static void submit_broadcast(struct api_request *req, const struct speaker *speaker,
                             const char *channel)
{
    Weir__SpeakerBroadcast m = WEIR__SPEAKER_BROADCAST__INIT;
    m.speaker = speaker->id;
    m.user = message_text(speaker->user);
    m.channel = message_text(channel);
    if (stage_submit(req, "speaker", &m.base, ACCEPT(FENCED)) && req->verdict == VERDICT_FENCED) {
        api_error(req, 403, "no_consent", "the host has not allowed you to broadcast this stage");
    }
    (void)api_run(req, reply_speaker);
}

static void put_broadcast(struct api_request *req)
{
    const char *given = api_text(req, "channel");
    const struct speaker *speaker = find_self(req);
    if (speaker == NULL) {
        return;
    }
    struct speaker wanted = *speaker;
    api_name_parse(given, wanted.broadcasts_to);
    if (!api_catch_up(req, VIEW_ACCOUNTS, wanted.broadcasts_to)) {
        return;
    }
    int rc = stage_broadcast_check(req->node, &wanted);
    if (rc == WEIR_EAUTH || rc == WEIR_ENOTFOUND || strcmp(wanted.broadcasts_to, req->name) == 0) {
        api_field_error(req, "channel", 403, "forbidden",
                        "this needs another channel that you own");
    }
    if (api_check(req, rc, "channel")) {
        submit_broadcast(req, speaker, wanted.broadcasts_to);
    }
}

static void delete_broadcast(struct api_request *req)
{
    const struct speaker *speaker = find_self(req);
    if (speaker != NULL) {
        submit_broadcast(req, speaker, "");
    }
}

#define OF_SPEAKER .catch_up = WITH_LIFECYCLE, .limit = LIMIT_STAGE_CHANGES, .pass = true

const struct endpoint api_stage_speakers[] = {
    API_ROW("PATCH", STAGE_PATH "/speakers/ID", API_MODERATOR, AT_HOME, NO_PURGE, patch_speaker,
            TAKES(OPTIONAL("state", STRING, ONE_OF("backstage", "on_air")), OPTIONAL("muted", FLAG),
                  OPTIONAL("may_broadcast", FLAG), REASON_FIELD),
            "Speaker", "admits or mutes a speaker, or puts one on air", OF_SPEAKER,
            .scopes = "moderate"),
    API_ROW("DELETE", STAGE_PATH "/speakers/ID", API_MODERATOR, AT_HOME, NO_PURGE, delete_speaker,
            TAKES(REASON_FIELD), "Deleted", "removes a speaker, or a person who waits", OF_SPEAKER,
            .scopes = "moderate"),
    API_ROW("PUT", STAGE_PATH "/speakers/ID/broadcast", API_USER, AT_HOME, NO_PURGE, put_broadcast,
            TAKES(REQUIRED("channel", STRING)), "Speaker",
            "tells everybody on the stage that this speaker broadcasts it too", OF_SPEAKER,
            .guard = GUARD_NONE, .scopes = "channel"),
    API_ROW("DELETE", STAGE_PATH "/speakers/ID/broadcast", API_USER, AT_HOME, NO_PURGE,
            delete_broadcast, NULL, "Speaker", "tells them that this broadcast has ended",
            OF_SPEAKER, .guard = GUARD_NONE, .scopes = "channel"),
    {0},
};
