#include "nodes/services/video/caption_json.h"

#include <inttypes.h>

#include "nodes/runtime/json/build.h"

json_t *caption_marks_json(const struct caption_track *track)
{
    return JSON_OBJECT(JSON_TEXT("language", track->language),
                       JSON_FLAG("automatic", track->is_automatic),
                       JSON_FLAG("corrected", track->is_corrected),
                       JSON_TAKE("revision", json_sprintf("%" PRIx64, captions_revision(track))));
}

json_t *caption_track_json(const struct caption_track *track)
{
    return json_with_field(caption_marks_json(track), "cues", json_integer(track->n_cues));
}

json_t *caption_tracks_json(struct recording *r, const struct recording_span *clip)
{
    struct caption_languages languages;
    json_t *list = json_array();
    int rc = captions_languages(r, &languages);
    for (unsigned i = 0; rc == 0 && i < languages.n; i++) {
        struct caption_track track;
        rc = captions_track_within(r, languages.tags[i], clip, &track);
        if (rc == 0 && (clip == NULL || track.n_cues > 0)) {
            list = json_with_element(list, caption_track_json(&track));
        }
    }
    if (rc != 0) {
        json_decref(list);
        return NULL;
    }
    return list;
}

json_t *caption_cue_json(const struct cue *cue)
{
    return JSON_OBJECT(JSON_INT("start_ms", cue->start_ms), JSON_INT("end_ms", cue->end_ms),
                       JSON_TEXT("text", cue->text));
}
