#include "nodes/services/video/ladder_plan.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "config/budget.h"
#include "media/intake/plan.h"
#include "media/package/rendition.h"
#include "net/json/grow.h"
#include "nodes/services/video/source_copy.h"
#include "nodes/site/stream_settings.h"
#include "views/accounts/private_complete.h"
#include "views/ladder/cache.h"

#define FAST_MILLI     40000
#define COPY_LINES_MAX 1080
#define NOTES_PER_IDLE 4 /* so that a lost one, or a player's full buffer, ends no use */

bool ladder_is_enabled(const struct node *node, const char *channel)
{
    return node->config->media_encode_recordings != 0 &&
           views_support(node->views, VIEW_LIFECYCLE, channel, task_level(TASK_LADDER));
}

/* --- What the recording has --- */

struct inventory {
    struct recording *recording;
    struct ladder_plan *plan;
    int64_t source_us;
    struct plan_input input;
    struct plan complete;
    struct plan broken; /* they lack segments without a pause, as after a failover */
    uint32_t ids;       /* a bit for each */
    bool has_paused, has_audio;
    bool has_budget; /* media.encode_budget */
};

/* The source's row has only its last format. Paused renditions tell of a larger one before. */
static void note_format(struct inventory *in, const struct lifecycle_rendition *r)
{
    const struct rendition what = rendition_of(r->name);
    in->has_audio |= strchr(r->codecs, ',') != NULL || what.kind == RENDITION_SOUND;
    if (r->id == 0) {
        in->plan->source = *r;
        in->input.lines = MIN(r->width, r->height);
        in->input.fast = r->frame_rate_milli > FAST_MILLI;
    } else if (what.kind == RENDITION_TRACK && what.track > 0) {
        in->input.common_track |=
            codec_is_common(r->codecs) || codec_is_common(in->plan->source.codecs);
    } else if (r->has_paused && what.lines > in->input.lines) {
        in->input.lines = what.lines + 1;
    }
}

/* How much shorter than the source a complete rendition may be. */
static int64_t tolerance_of(const struct inventory *in, const struct lifecycle_rendition *r)
{
    if (r->has_paused) {
        return 0;
    }
    /* While it is live, the encoded ones are always a little behind. */
    return in->recording->broadcast.ended_ms != 0 ? LADDER_SHORTER_US : in->source_us / 10;
}

/* A budget can leave a quality on demand only its keyframes for hours. No record says whether it
 * has, so even one with all segments is encoded again. */
static bool may_lack_frames(const struct inventory *in, const struct lifecycle_rendition *r)
{
    return in->has_budget && r->has_paused && rendition_of(r->name).kind == RENDITION_ENCODED;
}

static int note_rendition(void *data, const struct lifecycle_rendition *r)
{
    struct inventory *in = data;
    struct recording_row last = {0};
    int rc = recording_seek_in(in->recording, r->id, INT64_MAX, &last);
    if ((rc != 0 && rc != WEIR_ENOTFOUND) || r->id >= LIFECYCLE_RENDITIONS_MAX) {
        return rc;
    }
    in->ids |= 1U << r->id;
    in->has_paused |= r->has_paused;
    note_format(in, r);
    const struct ladder_name quality = ladder_quality_of(r->name);
    const int64_t tolerance_us = tolerance_of(in, r);
    struct plan *list = &in->complete;
    if (ladder_is_added(r->name)) {
        in->plan->added[in->plan->n_added++] = quality;
        rc = ladder_is_incomplete(in->recording, r->id);
        if (rc < 0) {
            return rc;
        }
        if (rc == 1) {
            in->plan->incomplete[in->plan->n_incomplete++] = quality;
        }
    } else if (may_lack_frames(in, r)) {
        return 0;
    } else if (last.span.to.position_us + tolerance_us < in->source_us) {
        if (r->has_paused || in->recording->broadcast.ended_ms == 0) {
            return 0;
        }
        list = &in->broken;
    }
    if (r->id != 0 && strlen(quality.text) < WIRE_NAME_SIZE) {
        (void)plan_add(list, quality.text);
    }
    return 0;
}

/* --- What it lacks --- */

static uint32_t rank_of(const struct ladder_name *quality)
{
    const struct rendition what = rendition_of(quality->text);
    if (what.kind == RENDITION_TRACK) {
        return 0;
    }
    return what.kind == RENDITION_ENCODED ? (2 * what.lines) + (what.fps > 30) : UINT32_MAX;
}

static int by_rank(const void *a, const void *b)
{
    return (rank_of(a) > rank_of(b)) - (rank_of(a) < rank_of(b));
}

/* Other sources have had an encoded copy, which has AAC. Nodes of 0.5 can't make it. */
static bool needs_track_with_aac(const struct node *node, const struct inventory *in)
{
    const struct lifecycle_rendition *source = &in->plan->source;
    const bool is_rare = (source->traits & (RENDITION_HEVC | RENDITION_RARE)) != 0;
    const bool has_copy = source_is_flawed(source) || source_is_mixed(source) ||
                          (is_rare && in->input.lines <= COPY_LINES_MAX);
    return source_needs_other_audio(source) && !has_copy &&
           views_support(node->views, VIEW_LIFECYCLE, in->recording->channel, VIEW_RULES_16);
}

/* They are named directly, because the source may end in a smaller format than they had. */
static void want_broken(const struct inventory *in, struct plan *wanted)
{
    for (unsigned i = 1; i < WIRE_RENDITIONS; i++) {
        const char *name = in->broken.names[i];
        const bool is_scaled =
            rendition_of(name).kind == RENDITION_ENCODED && strcmp(name, "full") != 0;
        const bool has_aac = in->input.opus && strcmp(name, RENDITION_WITH_AAC) == 0;
        if (is_scaled || has_aac || strcmp(name, "audio") == 0) {
            (void)plan_add(wanted, name);
        }
    }
}

static void list_missing(const struct inventory *in, const char *ladder, bool is_on_demand)
{
    struct ladder_plan *plan = in->plan;
    struct plan wanted = {0};
    if (is_on_demand) {
        (void)plan_make(&in->input, ladder, false, &wanted);
    }
    want_broken(in, &wanted);
    for (unsigned i = 1; i < WIRE_RENDITIONS; i++) {
        const char *name = wanted.names[i];
        const bool can_be_made = rendition_of(name).kind != RENDITION_SOUND || in->has_audio;
        if (can_be_made && plan_find(&in->complete, name) == 0) {
            plan->missing[plan->n_missing++] = ladder_quality_of(name);
        }
    }
    qsort(plan->missing, plan->n_missing, sizeof(plan->missing[0]), by_rank);
    const unsigned n_free = LIFECYCLE_RENDITIONS_MAX - (unsigned)__builtin_popcount(in->ids);
    plan->n_missing = MIN(plan->n_missing, n_free);
    plan->free_id = (uint32_t)__builtin_ctz(~in->ids);
}

int ladder_plan(const struct node *node, struct recording *r, struct ladder_plan *ret_plan)
{
    struct recording_span whole;
    struct stream_settings settings;
    *ret_plan = (struct ladder_plan){0};
    if (!lifecycle_is_recording(&r->broadcast) || lifecycle_is_upload(&r->broadcast)) {
        return 0;
    }
    int rc = private_is_complete(node->views) ? recording_whole(r, &whole) : WEIR_EUNAVAILABLE;
    if (rc != 0) {
        return rc;
    }
    /* The copy of a source in another codec never pauses, so only lower qualities are planned. */
    struct inventory in = {r, ret_plan, whole.to.position_us, .input.common = true};
    in.has_budget = node->config->media_encode_policy != CONFIG_BUDGET_NO;
    rc = lifecycle_renditions(node->views, r->channel, r->id, note_rendition, &in);
    if (rc != 0) {
        return rc;
    }
    in.input.opus = needs_track_with_aac(node, &in);
    stream_settings_get(node, r->channel, &settings);
    stream_ladder_or_default(node->config, settings.ladder);
    const bool is_on_demand = in.has_paused || settings.encode == CONFIG_ENCODE_ON_DEMAND;
    if (recording_kept(r, whole).msn > 0) {
        list_missing(&in, settings.ladder, is_on_demand);
    }
    return 0;
}

/* --- Requests --- */

static bool needs_request(const struct node *node, struct recording *r)
{
    struct ladder_plan plan;
    return ladder_is_enabled(node, r->channel) &&
           ladder_check_request(r, env_wall_ms(node->env)) == VERDICT_OK &&
           ladder_plan(node, r, &plan) == 0 && plan.n_missing > 0;
}

static bool needs_use_noted(const struct node *node, struct recording *r)
{
    const int64_t due_ms = node->config->media_qualities_idle_ms / NOTES_PER_IDLE;
    struct recording_sizes sizes;
    return !r->deleted && env_wall_ms(node->env) - ladder_used_ms(r) >= due_ms &&
           views_support(node->views, VIEW_LIFECYCLE, r->channel, LADDER_CACHE_RULES) &&
           recording_sizes(r, &sizes) == 0 && sizes.cached > 0;
}

void ladder_note_viewer(const struct node *node, const char *channel, uint64_t broadcast)
{
    struct recording r;
    if (recording_open(node->views, channel, broadcast, &r) != 0) {
        return;
    }
    const bool requests = needs_request(node, &r), notes_use = needs_use_noted(node, &r);
    recording_close(&r);
    if (notes_use) {
        Weir__LadderUse m = WEIR__LADDER_USE__INIT;
        m.broadcast_id = broadcast;
        node_submit_detached(node, VIEW_LIFECYCLE, channel, &m.base);
    }
    if (requests) {
        Weir__TaskStep m = WEIR__TASK_STEP__INIT;
        m.broadcast_id = broadcast;
        m.kind = TASK_LADDER;
        m.step = TASK_REQUEST;
        node_submit_detached(node, VIEW_LIFECYCLE, channel, &m.base);
    }
}

/* --- The state --- */

/* Of a recording that lacks renditions. `task` may be NULL. */
static const char *state_of(const struct node *node, const struct recording *r,
                            const Weir__Task *task)
{
    if (!ladder_is_enabled(node, r->channel)) {
        return "off";
    }
    if (task != NULL) {
        return task->epoch != 0 ? "running" : "waiting";
    }
    if (r->ladder.ending == LADDER_NO_ROOM) {
        return "no_room";
    }
    return r->ladder.ending == LADDER_FAILED ? "failed" : "none";
}

static json_t *names_json(const struct ladder_name *names, unsigned n)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < n; i++) {
        list = json_with_element(list, json_string(names[i].text));
    }
    return list;
}

int ladder_json(const struct node *node, struct recording *r, json_t **ret_json)
{
    struct ladder_plan plan;
    Weir__Task *task = NULL;
    int rc = ladder_plan(node, r, &plan);
    if (rc != 0) {
        return rc;
    }
    rc = recording_task(r, TASK_LADDER, &task);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    const char *state = "done";
    int percent = 100;
    if (plan.n_missing > 0 || r->broadcast.ended_ms == 0) {
        state = state_of(node, r, rc == 0 ? task : NULL);
        percent = (int)task->percent;
    }
    *ret_json = json_pack("{s:s, s:i, s:o, s:o, s:o}", "state", state, "percent", percent,
                          "missing", names_json(plan.missing, plan.n_missing), "added",
                          names_json(plan.added, plan.n_added), "incomplete",
                          names_json(plan.incomplete, plan.n_incomplete));
    return 0;
}
