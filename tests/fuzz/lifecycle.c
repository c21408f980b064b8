/* Records of the lifecycle view: nothing may crash, and only an incomplete journal skips numbers.
 * With an even first byte: any bytes as records, each after two bytes of length (little endian).
 * Odd: byte pairs select nearly valid steps, so that the fuzzer reaches the rules. Each input is
 * also read as a stored segment, and as a value of the statistics. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "event_check.h"
#include "proto/lifecycle.pb-c.h"
#include "views/follows/follows.h"
#include "views/ladder/ladder.h"
#include "views/lifecycle/journal.h"
#include "views/lifecycle/preview.h"
#include "views/record.h"
#include "views/recording/recording.h"
#include "views/statistics/priv.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct views *views;
static struct event_check events;
static char dir[] = "/tmp/weir-fuzz-lifecycle-XXXXXX";

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(path);
}

static void finish(void)
{
    views_close(views, NULL, NULL);
    (void)nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

static void start(void)
{
    static const uint32_t partitions[VIEW_TOPICS] = {[VIEW_ACCOUNTS] = 1, [VIEW_LIFECYCLE] = 1};
    struct error err;
    if (mkdtemp(dir) == NULL || views_open_detached(NULL, dir, partitions, &views, &err) != 0) {
        abort();
    }
    const struct batch_record rules = {.key = (const uint8_t *)VIEW_RULES_KEY,
                                       .key_len = sizeof(VIEW_RULES_KEY) - 1,
                                       .value = (const uint8_t[]){8, VIEW_RULES_NEWEST},
                                       .value_len = 2};
    if (views_feed(views, VIEW_LIFECYCLE, 0, &rules, 1, &err) != 0 ||
        !recording_supported(views, "demo")) {
        abort();
    }
    event_check_start(&events, views, VIEW_LIFECYCLE);
    (void)atexit(finish);
}

static int look(void *data, const struct lifecycle_channel *c)
{
    (void)data;
    int64_t resume_us = lifecycle_resume_us(c);
    if (resume_us < 0 || resume_us > c->end_us) {
        abort();
    }
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        for (unsigned s = 1; s < r->n_segments; s++) {
            const uint64_t next = r->segments[s - 1]->msn + 1, msn = r->segments[s]->msn;
            const bool skips = msn >= next + JOURNAL_AHEAD_SEGMENTS - 1 && msn <= c->floor_msn;
            if ((msn != next && !skips) || !r->segments[s - 1]->complete) {
                abort();
            }
        }
    }
    return 0;
}

static void feed(const uint8_t *value, size_t len)
{
    struct batch_record record = {.offset = LOG_OFFSET(views_offset(views, VIEW_LIFECYCLE, 0)),
                                  .timestamp_ms = 1767323045678,
                                  .key_len = -1,
                                  .value = value,
                                  .value_len = (int32_t)len};
    struct error err;
    if (views_feed(views, VIEW_LIFECYCLE, 0, &record, 1, &err) != 0) {
        abort();
    }
    (void)lifecycle_live_each(views, look, NULL);
}

static void feed_raw(struct cursor *c)
{
    while (cursor_left(c) >= 2) {
        size_t n = cursor_le16(c);
        n = n < cursor_left(c) ? n : cursor_left(c);
        feed(cursor_take(c, n), n);
    }
}

static char text_demo[] = "demo", text_n1[] = "n1", text_n2[] = "n2", text_codecs[] = "avc1.64001f",
            text_a[] = "0000000000000abc/a", text_b[] = "0000000000000abc/b", text_zero[] = "r0",
            text_one[] = "r1", text_end[] = "end";

static void preview(const Weir__LifecycleRecord *m)
{
    const struct lifecycle_channel *c = lifecycle_live(views, text_demo);
    struct lifecycle_preview *p = NULL;
    if (c == NULL || !c->journal.is_open) {
        return;
    }
    if (lifecycle_preview_new(views, c, &p) != 0 || lifecycle_preview_apply(p, m, 1) < 0) {
        abort();
    }
    (void)look(NULL, lifecycle_preview_channel(p));
    lifecycle_preview_free(p);
}

/* 0 without a journal. */
static uint64_t next_step(uint32_t rendition)
{
    const struct lifecycle_channel *c = lifecycle_live(views, text_demo);
    if (c == NULL || !c->journal.is_open) {
        return 0;
    }
    const struct lifecycle_rendition *r = lifecycle_rendition_by_id(c, rendition);
    return r != NULL ? r->step + 1 : 1;
}

static Weir__PublishedEnd *published_end(unsigned bits, Weir__PublishedEnd *end)
{
    if (lifecycle_published_end(lifecycle_live(views, text_demo), 0, end) == NULL) {
        return NULL;
    }
    end->start_us += bits % 5 * 3000000;
    end->position_us += bits % 5 * 3000000;
    return end;
}

static void feed_message(Weir__LifecycleRecord *m)
{
    uint8_t packed[1024];
    m->channel = text_demo;
    preview(m);
    feed(packed, weir__lifecycle_record__pack(m, packed));
}

static void feed_claim(uint64_t id, uint64_t follows)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    static char labels[3][16] = {LIFECYCLE_LABEL_PLACEHOLDER, "", LIFECYCLE_LABEL_CAMERA};
    Weir__SessionClaim b = WEIR__SESSION_CLAIM__INIT;
    b.node = text_n1;
    b.broadcast_id = id;
    b.follows = follows;
    b.encoder = labels[id % 3];
    m.body_case = WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM;
    m.session_claim = &b;
    feed_message(&m);
}

static void feed_assign(int64_t session)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__TranscodeAssign b = WEIR__TRANSCODE_ASSIGN__INIT;
    b.session_epoch = session;
    b.node = text_n2;
    m.body_case = WEIR__LIFECYCLE_RECORD__BODY_TRANSCODE_ASSIGN;
    m.transcode_assign = &b;
    feed_message(&m);
}

static void feed_end(int64_t session)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__BroadcastEnd b = WEIR__BROADCAST_END__INIT;
    b.session_epoch = session;
    b.reason = text_end;
    m.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_END;
    m.broadcast_end = &b;
    feed_message(&m);
}

static void feed_divide(int64_t worker)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__BroadcastDivide b = WEIR__BROADCAST_DIVIDE__INIT;
    b.worker_epoch = worker;
    b.broadcast_id = (uint64_t)views_offset(views, VIEW_LIFECYCLE, 0) + 1;
    m.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DIVIDE;
    m.broadcast_divide = &b;
    feed_message(&m);
}

static void feed_journal(const struct lifecycle_channel *c, int64_t worker, unsigned bits)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__JournalMember member = WEIR__JOURNAL_MEMBER__INIT, *members = &member;
    Weir__JournalOpen opening = WEIR__JOURNAL_OPEN__INIT;
    Weir__JournalClose closing = WEIR__JOURNAL_CLOSE__INIT;
    member.node = text_n1;
    member.incarnation = opening.n_members = opening.quorum = 1;
    opening.members = &members;
    opening.worker_epoch = closing.worker_epoch = worker;
    closing.version = c != NULL ? c->journal.version : 0;
    opening.version = closing.version + 1;
    closing.is_complete = (bits & 2) != 0;
    record_set_body(&m.base, (bits & 1) != 0 ? &closing.base : &opening.base);
    feed_message(&m);
}

static void feed_start(int64_t worker, uint32_t id, uint64_t msn, unsigned bits)
{
    char *nodes[] = {text_n1, text_n2};
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__RenditionStart b = WEIR__RENDITION_START__INIT;
    b.worker_epoch = worker;
    b.rendition = id;
    b.name = id == 0 ? text_zero : text_one;
    b.codecs = text_codecs;
    b.init_object = (bits & 1) != 0 ? text_a : text_b;
    b.init_size = 1;
    b.init_crc32c = bits & 4;
    b.n_init_nodes = 2;
    b.init_nodes = nodes;
    b.first_msn = msn;
    b.is_unstored = (bits & 4) != 0;
    b.step = next_step(id);
    b.discontinuity = (bits & 2) != 0;
    b.joins = (bits & 8) != 0;
    b.part_target_ms = b.target_duration_ms = 1000;
    m.body_case = WEIR__LIFECYCLE_RECORD__BODY_RENDITION_START;
    m.rendition_start = &b;
    feed_message(&m);
}

static void feed_part(int64_t worker, uint32_t id, uint64_t msn, uint32_t part, unsigned bits)
{
    char *nodes[] = {text_n1, text_n2};
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__PartCommitted b = WEIR__PART_COMMITTED__INIT;
    b.worker_epoch = worker;
    b.rendition = id;
    b.msn = msn;
    b.part = part;
    b.size = 1;
    b.duration_us = (bits & 8) != 0 ? 1 : 3000000;
    b.start_us = (bits & 16) != 0 ? 0 : (int64_t)(msn % 1000000) * 3000000;
    b.independent = (bits & 32) == 0;
    b.object = (bits & 1) != 0 ? text_a : text_b;
    b.last = (bits & 2) != 0;
    b.step = next_step(id);
    b.unrecorded = b.step != 0 && (bits & 4) != 0 ? 1 + bits % 3 : 0;
    b.waited_ms = bits;
    b.init_crc32c = bits & 3;
    b.audio_end_ticks = -(int32_t)bits;
    b.n_nodes = b.unrecorded != 0 ? 0 : 1 + (bits & 4) / 4;
    b.nodes = nodes;
    m.body_case = WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED;
    m.part_committed = &b;
    b.is_pending = (bits & 64) != 0;
    feed_message(&m);
    if ((bits & 128) != 0) {
        Weir__PendingEnd end = WEIR__PENDING_END__INIT;
        b.unrecorded = bits % LIFECYCLE_GAP_REASONS;
        b.n_nodes = b.unrecorded == GAP_NONE;
        end.part = &b;
        record_set_body(&m.base, &end.base);
        feed_message(&m);
    }
}

static void feed_edit(uint64_t broadcast, unsigned op, unsigned bits)
{
    static int64_t claimed;
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__BroadcastCut cut = WEIR__BROADCAST_CUT__INIT;
    Weir__ClipCreate clip = WEIR__CLIP_CREATE__INIT;
    Weir__ClipDelete unclip = WEIR__CLIP_DELETE__INIT;
    Weir__BroadcastDelete deletion = WEIR__BROADCAST_DELETE__INIT;
    Weir__TaskStep step = WEIR__TASK_STEP__INIT;
    void *const bodies[] = {&deletion, &cut, &clip, &unclip, &step};
    static const unsigned cases[] = {20, 22, 23, 24, 26};
    cut.broadcast_id = clip.broadcast_id = deletion.broadcast_id = step.broadcast_id = broadcast;
    cut.from_ms = clip.from_ms = bits % 8 * 2000;
    cut.to_ms = clip.to_ms = bits / 8 * 1000;
    clip.id = unclip.id = 4 * broadcast + op % 4;
    clip.title = text_demo;
    cut.published = published_end(op / 5, &(Weir__PublishedEnd){0});
    step.kind = bits % TASK_KINDS;
    step.step = bits / TASK_KINDS % TASK_STEPS;
    step.epoch = claimed =
        step.step == TASK_CLAIM ? views_offset(views, VIEW_LIFECYCLE, 0) : claimed;
    m.body_case = cases[op % 5];
    m.task_step = bodies[op % 5]; /* all bodies share this pointer */
    feed_message(&m);
}

static void feed_ladder_media(uint64_t broadcast, int64_t epoch, unsigned bits)
{
    static char name[] = "36px00000000";
    char *nodes[] = {text_n1};
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__LadderMedia media = WEIR__LADDER_MEDIA__INIT;
    Weir__RenditionStart begin = WEIR__RENDITION_START__INIT;
    Weir__PartCommitted part = WEIR__PART_COMMITTED__INIT;
    begin.worker_epoch = part.worker_epoch = epoch;
    begin.rendition = part.rendition = 1 + bits / 128;
    begin.name = name;
    begin.init_object = part.object = text_a;
    begin.init_nodes = part.nodes = nodes;
    begin.n_init_nodes = part.n_nodes = begin.init_size = part.size = 1;
    begin.part_target_ms = begin.target_duration_ms = 1000;
    part.msn = 5 + bits / 2 % 4;
    part.duration_us = 3000000;
    part.start_us = (int64_t)part.msn * part.duration_us;
    part.last = true;
    media.broadcast_id = broadcast;
    media.start = bits % 2 == 0 ? &begin : NULL;
    media.part = bits % 2 == 1 ? &part : NULL;
    record_set_body(&m.base, &media.base);
    feed_message(&m);
}

static void feed_cache(uint64_t broadcast, unsigned bits)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__LadderUse use = WEIR__LADDER_USE__INIT;
    Weir__LadderEvict evict = WEIR__LADDER_EVICT__INIT;
    use.broadcast_id = evict.broadcast_id = broadcast;
    evict.used_ms = bits % 3 == 0 ? 0 : INT64_MAX;
    record_set_body(&m.base, bits % 4 == 0 ? &use.base : &evict.base);
    feed_message(&m);
}

static void feed_ladder(uint64_t broadcast, unsigned op, unsigned bits)
{
    static int64_t claimed;
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__TaskStep step = WEIR__TASK_STEP__INIT;
    Weir__LadderEnd end = WEIR__LADDER_END__INIT;
    if (op % 4 >= 2) {
        feed_ladder_media(broadcast, claimed, bits);
        return;
    }
    if (op % 4 == 1 && bits >= 224) {
        feed_cache(broadcast, bits);
        return;
    }
    step.broadcast_id = end.broadcast_id = broadcast;
    step.kind = TASK_LADDER;
    step.step = bits % TASK_STEPS;
    if (op % 4 == 0 && step.step == TASK_CLAIM) {
        claimed = views_offset(views, VIEW_LIFECYCLE, 0);
    }
    step.epoch = end.epoch = claimed;
    end.how = bits % LADDER_ENDINGS;
    end.rendition = bits / 64;
    record_set_body(&m.base, op % 4 == 0 ? &step.base : &end.base);
    feed_message(&m);
}

static void feed_playback(uint64_t broadcast, unsigned op, unsigned bits)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__BroadcastPlayback b = WEIR__BROADCAST_PLAYBACK__INIT;
    const uint64_t amount = UINT64_MAX >> (bits % 64);
    uint64_t amounts[STATISTICS_START_CLASSES + 1];
    uint32_t lines[STATISTICS_START_CLASSES + 1];
    for (unsigned i = 0; i <= STATISTICS_START_CLASSES; i++) {
        amounts[i] = amount >> i;
        lines[i] = bits * i;
    }
    b.broadcast_id = broadcast;
    b.viewing_ms = (op & 1) != 0 ? amount : 0;
    b.stalled_ms = (op & 2) != 0 ? amount : 0;
    b.n_starts = bits % (STATISTICS_START_CLASSES + 2);
    b.n_quality_lines = b.n_quality_ms = bits % (STATISTICS_QUALITIES_MAX + 2);
    b.starts = b.quality_ms = amounts;
    b.quality_lines = lines;
    m.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_PLAYBACK;
    m.broadcast_playback = &b;
    feed_message(&m);
}

static void feed_captions(uint64_t broadcast, unsigned op, unsigned bits)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__CaptionCue cue = WEIR__CAPTION_CUE__INIT;
    Weir__CaptionTrack track = WEIR__CAPTION_TRACK__INIT;
    uint8_t list[] = {0, 0, 0, 0, 0, 0, (uint8_t)bits, 0, (uint8_t)bits, 1, 'a', 0};
    cue.language = track.language = text_end;
    cue.id = (bits & 1) != 0 ? text_one : cue.id;
    cue.text = (bits & 6) != 0 ? text_demo : cue.text;
    cue.start_ms = (int64_t)(bits >> 3) * 2000;
    cue.duration_ms = op % 4 * 20000;
    cue.published = published_end(bits, &(Weir__PublishedEnd){0});
    track.broadcast_id = broadcast;
    track.cues = (ProtobufCBinaryData){sizeof(list) * (op % 4) / 3, list};
    track.piece = bits & 1;
    track.more = (bits & 2) != 0;
    record_set_body(&m.base, (op & 4) != 0 ? &track.base : &cue.base);
    feed_message(&m);
}

static void feed_speech(uint64_t broadcast, unsigned op, unsigned bits)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__LiveSpeech live = WEIR__LIVE_SPEECH__INIT;
    Weir__CaptionCue cue = WEIR__CAPTION_CUE__INIT, *cues = &cue;
    Weir__CaptionEdit edit = WEIR__CAPTION_EDIT__INIT;
    Weir__TranscriptionRequest request = WEIR__TRANSCRIPTION_REQUEST__INIT;
    live.language = edit.language = request.language = text_end;
    live.from_ms = cue.start_ms = edit.start_ms = (int64_t)(bits >> 3) * 2000;
    live.speech_ms = cue.duration_ms = (bits & 7) * 1000;
    live.to_ms = edit.end_ms = live.from_ms + live.speech_ms;
    cue.text = text_demo;
    live.cues = &cues;
    live.n_cues = bits & 1;
    edit.broadcast_id = broadcast;
    edit.old_start_ms = edit.start_ms;
    edit.old_text = (bits & 1) != 0 ? text_demo : edit.old_text;
    edit.text = (bits & 2) != 0 ? text_one : edit.text;
    request.broadcasts = &broadcast;
    request.n_broadcasts = 1;
    const ProtobufCMessage *bodies[] = {&live.base, &edit.base, &request.base};
    record_set_body(&m.base, bodies[op % 3]);
    feed_message(&m);
}

static int count_follow(void *n, const char *other, int64_t since_ms)
{
    (void)other;
    (void)since_ms;
    ++*(uint64_t *)n;
    return 0;
}

/* After any record of follows, a side's count is the length of its list. */
static void feed_follow(unsigned op, unsigned bits)
{
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__FollowChange change = WEIR__FOLLOW_CHANGE__INIT;
    Weir__FollowerChange follower = WEIR__FOLLOWER_CHANGE__INIT;
    Weir__FollowsConfirm confirm = WEIR__FOLLOWS_CONFIRM__INIT;
    Weir__FollowsErase erase = WEIR__FOLLOWS_ERASE__INIT;
    Weir__FollowsImport import = WEIR__FOLLOWS_IMPORT__INIT;
    Weir__FollowCheck check = WEIR__FOLLOW_CHECK__INIT;
    Weir__FollowsForget forget = WEIR__FOLLOWS_FORGET__INIT;
    Weir__FollowsSweep sweep = WEIR__FOLLOWS_SWEEP__INIT;
    const ProtobufCMessage *const bodies[] = {&change.base, &follower.base, &confirm.base,
                                              &erase.base,  &import.base,   &check.base,
                                              &forget.base, &sweep.base};
    char name[] = {'n', (char)('a' + bits % 4), '\0'};
    int64_t offset = views_offset(views, VIEW_LIFECYCLE, 0);
    change.channel = follower.user = check.channel = sweep.owner = name;
    change.follow = import.of_channel = forget.of_channel = (bits & 4) != 0;
    change.earlier_ms = follower.earlier_ms = check.earlier_ms = sweep.era = bits & 8;
    change.account_ms = erase.account_ms = import.account_ms = offset / 16 + (bits >> 7);
    follower.since_ms = bits & 0x14;
    follower.version = confirm.version = follows_version(offset) - (bits >> 4);
    confirm.channels = import.names = forget.names = &change.channel;
    import.since_ms = &change.earlier_ms;
    confirm.n_channels = import.n_names = import.n_since_ms = forget.n_names = 1;
    record_set_body(&m.base, bodies[op % 8]);
    feed_message(&m);
    for (enum follow_side side = FOLLOWS_OF_USER; side <= FOLLOWS_OF_CHANNEL; side++) {
        char after[NAME_LEN_MAX + 1] = "";
        uint64_t counted = 0, listed = 0;
        int rc = 1;
        while (rc == 1) {
            rc = follows_slice(views, side, text_demo, after, 2, count_follow, &listed);
        }
        if (rc != 0 || follows_count(views, side, text_demo, &counted) != 0 || counted != listed) {
            abort();
        }
    }
}

/* A rerun of the broadcast that ran before it, and changes of that one. */
static void feed_rerun(const struct lifecycle_channel *c, uint64_t newest, unsigned op,
                       unsigned bits)
{
    static uint64_t played;
    Weir__LifecycleRecord m = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__OriginPoint point = WEIR__ORIGIN_POINT__INIT;
    Weir__SessionClaim claim = WEIR__SESSION_CLAIM__INIT;
    Weir__RerunCue cue = WEIR__RERUN_CUE__INIT;
    Weir__CopiesCut more = WEIR__COPIES_CUT__INIT;
    Weir__ChapterDelete chapter = WEIR__CHAPTER_DELETE__INIT;
    Weir__BroadcastTrash trash = WEIR__BROADCAST_TRASH__INIT;
    const ProtobufCMessage *const bodies[] = {&claim.base, &cue.base, &more.base, &chapter.base,
                                              &trash.base};
    if (op >= sizeof(bodies) / sizeof(bodies[0])) {
        feed_edit(played, op, bits);
        return;
    }
    played = op == 0 ? newest : played;
    point.broadcast_id = chapter.broadcast_id = trash.broadcast_id = played;
    point.us = (int64_t)(bits % 32) * 1000000;
    trash.restore = (bits & 1) != 0;
    cue.session_epoch = c != NULL ? c->session_epoch : 0;
    cue.from_us = c != NULL ? c->end_us : 0;
    cue.number = bits;
    cue.duration_us = (int64_t)bits * 1000000;
    cue.plays = &point;
    cue.still = (bits & 32) != 0 ? &point : NULL;
    claim.node = text_n1;
    claim.broadcast_id = (uint64_t)views_offset(views, VIEW_LIFECYCLE, 0) + 1;
    claim.origin = ORIGIN_RECORDED_RERUN;
    claim.first_cue = &cue;
    record_set_body(&m.base, bodies[op]);
    feed_message(&m);
}

/* Nearly valid: the current epochs and numbers, sometimes one off. */
static void feed_step(unsigned op, unsigned bits)
{
    const struct lifecycle_channel *c = lifecycle_live(views, text_demo);
    uint32_t id = bits & 1;
    int64_t off = (bits & 0x30) == 0x30 ? 1 : 0;
    int64_t session = c != NULL ? c->session_epoch - off : 0;
    int64_t worker = c != NULL ? c->worker_epoch - off : 0;
    const struct lifecycle_rendition *r = c != NULL ? lifecycle_rendition_by_id(c, id) : NULL;
    uint64_t msn = (r != NULL ? r->next_msn : 5) + ((bits & 0xc0) == 0xc0 ? 1 : 0);
    uint32_t part = (r != NULL ? r->next_part : 0) + ((bits & 0xc0) == 0x80 ? 1 : 0);
    static uint64_t newest;
    newest = c != NULL ? c->broadcast.id : newest;
    if (op >= 240) {
        feed_ladder(newest, op, bits);
        return;
    }
    if (op >= 160) {
        feed_edit(newest, op, bits);
        return;
    }
    if (op >= 152) {
        feed_divide(worker);
        return;
    }
    if (op >= 144) {
        feed_playback(newest, op, bits);
        return;
    }
    if (op >= 136) {
        feed_follow(op, bits);
        return;
    }
    if (op >= 112 && op < 120) {
        feed_captions(newest, op, bits);
        feed_speech(newest, op, bits);
        return;
    }
    if (op >= 120) {
        feed_rerun(c, newest, op % 8, bits);
        return;
    }
    if (op >= 104) {
        feed_journal(c, worker, bits);
        return;
    }
    switch (op % 8) {
    case 0:
        feed_claim((uint64_t)views_offset(views, VIEW_LIFECYCLE, 0) + 1,
                   (bits & 2) != 0 ? lifecycle_claim_follows(c) - (uint64_t)off : 0);
        return;
    case 1:
        feed_assign(session);
        return;
    case 2:
        feed_end(session);
        return;
    case 3:
        feed_start(worker, id, msn, bits >> 1);
        return;
    default:
        feed_part(worker, id, msn, part, bits >> 1);
        return;
    }
}

static int meet(void *data, const struct lifecycle_stored *stored)
{
    (void)data;
    if (stored->segment != NULL ? stored->segment->n_parts == 0 : stored->object->size == 0) {
        abort();
    }
    return 0;
}

static void check_playback(const struct statistics_playback *p)
{
    if (p->n_qualities > STATISTICS_QUALITIES_MAX ||
        statistics_playback_start_ms(p, 50) > statistics_playback_start_ms(p, 90)) {
        abort();
    }
}

static int check_newest(void *data, const struct statistics_broadcast *b)
{
    struct statistics_month month;
    (void)data;
    if (b->sums.playback.stalled_ms > b->sums.playback.viewing_ms ||
        statistics_month(views, text_demo, statistics_month_of(b->started_ms), &month) != 0) {
        abort();
    }
    check_playback(&b->sums.playback);
    check_playback(&month.sums.playback);
    return 1;
}

/* Reads a page of the stored objects, and the newest statistics: all must be readable. */
static void walk_on(void)
{
    static struct lifecycle_place place;
    int rc = lifecycle_walk(views, &place, 16, meet, NULL);
    if (rc < 0 || statistics_broadcasts(views, text_demo, INT64_MAX, check_newest, NULL) < 0) {
        abort();
    }
    place = rc == 0 ? (struct lifecycle_place){0} : place;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor c;
    if (views == NULL) {
        start();
    }
    struct statistics_broadcast stored;
    if (statistics_broadcast_decode(0, data, size, &stored) == 0) {
        check_playback(&stored.sums.playback);
    }
    struct lifecycle_segment *segment = NULL;
    (void)lifecycle_decode_segment(0, data, size, &segment);
    lifecycle_segment_free(segment);
    cursor_init(&c, data, size);
    if (cursor_u8(&c) % 2 == 0) {
        feed_raw(&c);
        walk_on();
        return 0;
    }
    while (cursor_left(&c) >= 2) {
        unsigned op = cursor_u8(&c);
        feed_step(op, cursor_u8(&c));
    }
    const struct lifecycle_channel *live = lifecycle_live(views, text_demo);
    if (live != NULL) {
        feed_end(live->session_epoch);
    }
    walk_on();
    return 0;
}
