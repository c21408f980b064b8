#include "nodes/commands/restore/removals.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/accounts.pb-c.h"
#include "proto/messages.h"
#include "views/accounts/accounts.h"
#include "views/accounts/private.h"
#include "views/captions/captions.h"
#include "views/recording/collections.h"
#include "views/upload/upload.h"

static const char *channel_of(const struct later_record *l)
{
    return ((const Weir__LifecycleRecord *)l->event->record)->channel;
}

/* For the result of a query of the state at T that has failed. */
static int undo_if_unknown(int rc)
{
    return rc == WEIR_ENOTFOUND ? RESTORE_UNDO : rc;
}

static bool exempts_channel(const struct later_record *l, const char *channel)
{
    return restore_exempts(l, channel) || names_have(&l->facts->undeleted_channels, channel);
}

/* `id` is that of a recording, an upload or a collection. */
static int keep_unless_exempt(const struct later_record *l, uint64_t id,
                              const ProtobufCMessage *removal)
{
    char text[sizeof("0123456789abcdef")];
    (void)snprintf(text, sizeof(text), "%016" PRIx64, id);
    const bool by_id = restore_exempts(l, text);
    if (exempts_channel(l, channel_of(l)) || by_id) {
        return RESTORE_UNDO;
    }
    return restore_keep_rewritten(l, removal);
}

/* --- Channels --- */

int restore_channel_update(const struct later_record *l)
{
    const Weir__ChannelUpdate *m = l->body;
    Weir__ChannelUpdate kept = WEIR__CHANNEL_UPDATE__INIT;
    char *tags[ACCOUNT_TAGS_MAX];
    struct account_channel ch;
    int rc = accounts_channel(l->then, m->name, &ch);
    if (rc != 0) {
        return undo_if_unknown(rc);
    }
    const bool removes_title = m->title[0] == '\0' && ch.title[0] != '\0';
    const bool removes_description = m->description[0] == '\0' && ch.description[0] != '\0';
    if ((!removes_title && !removes_description) || exempts_channel(l, m->name)) {
        return RESTORE_UNDO;
    }
    for (uint32_t i = 0; i < ch.n_tags; i++) {
        tags[i] = ch.tags[i];
    }
    kept.name = ch.name;
    kept.title = removes_title ? m->title : ch.title;
    kept.description = removes_description ? m->description : ch.description;
    kept.category = ch.category;
    kept.language = ch.language;
    kept.tags = tags;
    kept.n_tags = ch.n_tags;
    return restore_keep_and_fold(l, &kept.base);
}

/* --- Recordings --- */

/* A running broadcast only follows its channel's title. */
int restore_broadcast_info(const struct later_record *l)
{
    Weir__BroadcastInfo kept = WEIR__BROADCAST_INFO__INIT;
    const Weir__BroadcastInfo *m = l->body;
    struct lifecycle_broadcast b;
    struct lifecycle_info info;
    if (m->title[0] != '\0') {
        return RESTORE_UNDO;
    }
    int rc = lifecycle_broadcast(l->then, channel_of(l), m->broadcast_id, &b);
    if (rc == 0) {
        rc = lifecycle_info(l->then, channel_of(l), m->broadcast_id, &info);
    }
    if (rc != 0) {
        return undo_if_unknown(rc);
    }
    if (b.ended_ms == 0 || info.title[0] == '\0') {
        return RESTORE_UNDO;
    }
    kept.broadcast_id = m->broadcast_id;
    kept.category = info.category;
    return keep_unless_exempt(l, m->broadcast_id, &kept.base);
}

static bool exempts_captions(const struct later_record *l, uint64_t broadcast)
{
    char text[sizeof("0123456789abcdef")];
    (void)snprintf(text, sizeof(text), "%016" PRIx64, broadcast);
    return restore_exempts(l, text) || restore_exempts(l, channel_of(l));
}

int restore_caption_track(const struct later_record *l)
{
    const Weir__CaptionTrack *m = l->body;
    return m->cues.len == 0 && !exempts_captions(l, m->broadcast_id) ? RESTORE_KEEP : RESTORE_UNDO;
}

int restore_caption_edit(const struct later_record *l)
{
    Weir__CaptionEdit kept = *(const Weir__CaptionEdit *)l->body;
    if (kept.text[0] != '\0' || exempts_captions(l, kept.broadcast_id) ||
        !views_support(l->then, VIEW_LIFECYCLE, channel_of(l), CAPTION_SPEECH_RULES)) {
        return RESTORE_UNDO;
    }
    kept.ignores_old_text = true;
    return restore_keep_rewritten(l, &kept.base);
}

/* The DETAIL_x that the edit empties, of those that `then` has. */
static uint32_t removed_details(const Weir__RecordingEdit *m, const Weir__RecordingDetails *then)
{
    uint32_t emptied = m->n_chapters == 0 ? DETAIL_CHAPTERS : 0;
    if (m->details->description[0] == '\0' && then->description[0] != '\0') {
        emptied |= DETAIL_DESCRIPTION;
    }
    if (m->details->image == 0 && then->image != 0) {
        emptied |= DETAIL_THUMBNAIL;
    }
    return m->which & emptied;
}

int restore_recording_edit(const struct later_record *l)
{
    const Weir__RecordingEdit *m = l->body;
    Weir__RecordingEdit kept = WEIR__RECORDING_EDIT__INIT;
    Weir__RecordingDetails none = WEIR__RECORDING_DETAILS__INIT;
    Weir__RecordingDetails *then = NULL;
    struct recording r;
    if (!views_support(l->then, VIEW_LIFECYCLE, channel_of(l), DETAILS_RULES)) {
        return RESTORE_UNDO; /* 0.4 has no record with this effect */
    }
    int rc = recording_open(l->then, channel_of(l), m->broadcast_id, &r);
    if (rc == 0) {
        rc = recording_details_get(&r, &then);
    }
    kept.which = rc == 0 && m->details != NULL ? removed_details(m, then) : 0;
    recording_close(&r);
    if (rc != 0) {
        return undo_if_unknown(rc);
    }
    kept.broadcast_id = m->broadcast_id;
    kept.details = &none;
    return kept.which != 0 ? keep_unless_exempt(l, m->broadcast_id, &kept.base) : RESTORE_UNDO;
}

/* The same record only dismisses an upload that has become a recording. */
int restore_upload_end(const struct later_record *l)
{
    const Weir__UploadEnd *m = l->body;
    const struct lifecycle_outcome *outcome = l->event->outcome;
    struct recording r;
    if (m->how != UPLOAD_CANCELLED || outcome == NULL || !outcome->deleted) {
        return RESTORE_UNDO;
    }
    int rc = recording_open(l->then, channel_of(l), m->id, &r);
    recording_close(&r);
    return rc == 0 ? keep_unless_exempt(l, m->id, &m->base) : undo_if_unknown(rc);
}

/* --- Collections --- */

static int note_description(void *has_one, uint64_t id, const Weir__Collection *c)
{
    (void)id;
    *(bool *)has_one = c->description[0] != '\0';
    return 0;
}

int restore_collection_edit(const struct later_record *l)
{
    const Weir__CollectionEdit *m = l->body;
    Weir__CollectionEdit kept = WEIR__COLLECTION_EDIT__INIT;
    bool had_description = false;
    if ((m->which & COLLECTION_DESCRIPTION) == 0 || m->description[0] != '\0') {
        return RESTORE_UNDO;
    }
    int rc = collection_find(l->then, channel_of(l), m->id, note_description, &had_description);
    if (rc != 0) {
        return undo_if_unknown(rc);
    }
    kept.id = m->id;
    kept.which = COLLECTION_DESCRIPTION;
    return had_description ? keep_unless_exempt(l, m->id, &kept.base) : RESTORE_UNDO;
}

int restore_collection_delete(const struct later_record *l)
{
    const Weir__CollectionDelete *m = l->body;
    bool had_description = false;
    int rc = collection_find(l->then, channel_of(l), m->id, note_description, &had_description);
    return rc == 0 ? keep_unless_exempt(l, m->id, &m->base) : undo_if_unknown(rc);
}

/* --- Events --- */

/* Changes `then` as far as the later state removes something. False: it removes nothing. */
static bool remove_from_event(const struct later_record *l, Weir__PrivateEvent *then)
{
    const Weir__PrivateEvent *m = l->body;
    const char *name = ((const Weir__PrivateRecord *)l->event->record)->name; /* "CHANNEL.ID" */
    char channel[NAME_LEN_MAX + 1];
    (void)snprintf(channel, sizeof(channel), "%.*s", (int)strcspn(name, "."), name);
    const bool narrows = then->is_for_channel && !m->is_for_channel;
    const bool empties =
        m->description[0] == '\0' && then->description[0] != '\0' && !exempts_channel(l, channel);
    if (narrows) {
        then->is_for_channel = false;
        then->n_periods_ms = m->n_periods_ms;
        then->periods_ms = m->periods_ms;
    }
    if (empties) {
        then->description = m->description;
    }
    return narrows || empties;
}

int restore_event_edit(const struct later_record *l)
{
    const Weir__PrivateRecord *record = l->event->record;
    Weir__PrivateRecord *then = NULL;
    int rc = private_get(l->then, PRIVATE_BODY(EVENT), record->name, &then);
    if (rc != 0) {
        return undo_if_unknown(rc);
    }
    Weir__PrivateEvent kept = *then->event;
    rc = remove_from_event(l, &kept) ? restore_keep_and_fold(l, &kept.base) : RESTORE_UNDO;
    weir__private_record__free_unpacked(then, NULL);
    return rc;
}
