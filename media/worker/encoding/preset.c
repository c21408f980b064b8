#include "media/worker/encoding/preset.h"

#include <assert.h>

/* Only the caller sets keyframes. `stitchable` keeps the rate factor out of the PPS. */
#define COMMON "scenecut=0:keyint=infinite:stitchable=1:sync-lookahead=0:force-cfr=0:"
/* The tune "zerolatency" would make x264 ignore timestamps: a source of 15 fps would be capped at
 * half the rate. */
#define LIVE_PARAMS COMMON "rc-lookahead=0:mbtree=0"
/* Each segment has a new encoder. It starts with the buffer level at which the last one ends. */
#define FILE_PARAMS COMMON "vbv-init=0.5:rc-lookahead=25"

static const struct preset presets[PRESET_IDS] = {
    [PRESET_LIVE] = {"veryfast", LIVE_PARAMS, 22, .is_live = true},
    [PRESET_LIVE_CHEAP] = {"superfast", LIVE_PARAMS, 22, .is_live = true},
    [PRESET_FILE] = {"medium", FILE_PARAMS, 22, .b_frames = 3},
    [PRESET_FILE_IN_ORDER] = {"medium", FILE_PARAMS, 22, .b_frames = 0},
};

const struct preset *preset_get(enum preset_id id)
{
    assert(id < PRESET_IDS);
    return &presets[id];
}
