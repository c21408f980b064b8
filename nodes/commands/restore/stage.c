#include "nodes/commands/restore/stage.h"

#include "proto/lifecycle.pb-c.h"
#include "views/stage/stage.h"

int restore_speaker_set(const struct later_record *later)
{
    const Weir__LifecycleRecord *record = later->event->record;
    const Weir__SpeakerSet *m = later->body;
    struct stage stage;
    int rc = stage_read(later->then, record->channel, later->facts->time_ms, &stage);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? RESTORE_UNDO : rc;
    }
    const struct speaker *speaker = stage_speaker(&stage, m->speaker);
    if (speaker == NULL) {
        return RESTORE_UNDO;
    }
    Weir__SpeakerSet kept = WEIR__SPEAKER_SET__INIT;
    bool takes_away = false;
    kept.speaker = m->speaker;
    if (m->state == SPEAKER_BACKSTAGE && speaker->state == SPEAKER_ON_AIR) {
        kept.state = m->state;
        takes_away = true;
    }
    if (m->muted == WEIR__STAGE_SWITCH__STAGE_ON) {
        kept.muted = m->muted;
        takes_away = true;
    }
    if (m->may_broadcast == WEIR__STAGE_SWITCH__STAGE_OFF) {
        kept.may_broadcast = m->may_broadcast;
        takes_away = true;
    }
    return takes_away ? restore_keep_rewritten(later, &kept.base) : RESTORE_UNDO;
}

int restore_speaker_broadcast(const struct later_record *later)
{
    const Weir__SpeakerBroadcast *m = later->body;
    return m->channel[0] == '\0' ? RESTORE_KEEP : RESTORE_UNDO;
}
