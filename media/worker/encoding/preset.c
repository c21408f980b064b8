#include "media/worker/encoding/preset.h"

#include <assert.h>

/* Only the caller sets keyframes. `stitchable` keeps the rate factor out of the PPS. Below
 * `qpmin`, the keyframes of stills only get larger. */
#define COMMON                                                                                     \
    "scenecut=0:keyint=infinite:stitchable=1:sync-lookahead=0:force-cfr=0:aq-mode=2:qpmin=12:"
/* The tune "zerolatency" would make x264 ignore timestamps: a source of 15 fps would be capped at
 * half the rate. The lower `qcomp` gives calm scenes a better quality, which costs few bytes. */
#define LIVE_PARAMS COMMON "rc-lookahead=0:mbtree=0:qcomp=0.5"
/* Each segment has a new encoder. It starts with the buffer level at which the last one ends. */
#define FILE_PARAMS COMMON "vbv-init=0.5:rc-lookahead=25:psy=0"

static const struct preset presets[PRESET_IDS] = {
    [PRESET_LIVE] = {"veryfast", LIVE_PARAMS ":me=dia:partitions=p8x8,i8x8", 22, .is_live = true},
    [PRESET_LIVE_CHEAP] = {"superfast", LIVE_PARAMS, 24, .is_live = true},
    [PRESET_FILE] = {"faster", FILE_PARAMS, 20, .b_frames = 3},
    [PRESET_FILE_IN_ORDER] = {"faster", FILE_PARAMS, 20, .b_frames = 0},
};

const struct preset *preset_get(enum preset_id id)
{
    assert(id < PRESET_IDS);
    return &presets[id];
}
