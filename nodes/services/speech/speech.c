#include "nodes/services/speech/speech.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/fiber/fiber.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/system/cpu_limit.h"
#include "base/text/cues.h"
#include "base/timing/timing.h"
#include "net/transfer/await.h"
#include "net/transfer/refusal.h"
#include "nodes/homes/problems.h"
#include "nodes/services/speech/queue.h"
#include "nodes/services/speech/request.h"
#include "nodes/site/transcript/layout.h"
#include "nodes/site/transcript/mask.h"
#include "views/chat/record.h"
#include "views/chat/room.h"

#define COMPLAIN_NS    UINT64_C(60000000000)
#define PROBLEM_NS     UINT64_C(900000000000) /* outlasts the longest pause of a failing task */
#define PATTERN_NS_MAX 20000000               /* of processor time, for one filter on one piece */

enum result { RESULT_OK, RESULT_FAILED, RESULT_TIMEOUT, RESULT_DROPPED };
METRIC_STATIC_ARRAY(
    counter, results, "weir_speech_requests_total",
    "Pieces of audio for the speech server. Dropped ones were live, and have "
    "waited too long to be sent.",
    [RESULT_OK] = "result=\"ok\"", [RESULT_FAILED] = "result=\"failed\"",
    [RESULT_TIMEOUT] = "result=\"timeout\"", [RESULT_DROPPED] = "result=\"dropped\"");
METRIC_STATIC(time_counter, audio_time, "weir_speech_audio_seconds_total",
              "Duration of the audio that the speech server has recognised.");
METRIC_STATIC(time_counter, server_time, "weir_speech_server_seconds_total",
              "Time that the speech server has taken for that audio.");

struct speech {
    struct node *node;
    struct speech_url url;
    struct transfer_lane *lane;
    struct speech_queue queue;
    struct log_throttle failures, drops;
    bool is_failing;
    uint64_t failed_ns;
    struct speech_fault fault;
};

/* --- Outcomes --- */

static void note_success(struct speech *s, const struct speech_piece *piece, uint64_t took_ns)
{
    metric_add(results[RESULT_OK], 1);
    metric_add(audio_time, piece->duration_ms);
    metric_add(server_time, (int64_t)(took_ns / 1000000));
    if (s->is_failing) {
        log_info("speech_recovered", "host=%s", s->url.host);
    }
    s->is_failing = false;
}

static void note_failure(struct speech *s, const struct speech_piece *piece, int rc)
{
    metric_add(results[rc == WEIR_ETIMEOUT ? RESULT_TIMEOUT : RESULT_FAILED], 1);
    s->failed_ns = env_now_ns(s->node->env);
    if (log_throttle_pass(&s->failures, s->failed_ns, COMPLAIN_NS) || !s->is_failing) {
        log_warn("speech_failed", "host=%s channel=%s remedy=" LOG_Q " reason=" LOG_Q, s->url.host,
                 piece->channel, s->fault.remedy, s->fault.what.text);
    }
    s->is_failing = true;
}

static void note_drop(struct speech *s, const struct speech_piece *piece)
{
    metric_add(results[RESULT_DROPPED], 1);
    if (log_throttle_pass(&s->drops, env_now_ns(s->node->env), COMPLAIN_NS)) {
        log_warn("speech_dropped", "host=%s channel=%s", s->url.host, piece->channel);
    }
}

void speech_add_problem(const struct node *node, struct problems *list)
{
    const struct speech *s = node->speech;
    if (s != NULL && s->is_failing && env_now_ns(node->env) - s->failed_ns < PROBLEM_NS) {
        problems_add_speech(list, s->url.host, s->fault.summary, s->fault.remedy);
    }
}

/* --- The request --- */

struct exchange {
    struct speech *speech;
    const struct speech_piece *piece;
    struct speech_transcript *transcript;
    struct error *err;
    uint64_t began_ns;
    int rc;
};

static void on_response(void *data, struct transfer *t)
{
    struct exchange *x = data;
    struct speech *s = x->speech;
    const struct speech_response response = {
        .error = t->error,
        .status = t->status,
        .refusal = transfer_refusal(t, TRANSFER_PATH_PUBLIC, NULL),
        .body = t->answer.len > 0 ? (const char *)t->answer.data : "",
        .len = t->answer.len,
        .timeout_ms = t->timeout_ms};
    x->rc = speech_response_read(s->node->config, &response, x->piece->duration_ms,
                                 x->piece->memory, x->transcript, &s->fault);
    if (x->rc == 0) {
        note_success(s, x->piece, env_now_ns(s->node->env) - x->began_ns);
    } else {
        note_failure(s, x->piece, x->rc);
        (void)error_set(x->err, x->rc, "the speech server %s", s->fault.summary);
    }
}

static int send_piece(struct speech *s, const struct speech_piece *piece,
                      struct speech_transcript *transcript, struct error *err)
{
    struct env *env = s->node->env;
    const struct config *config = s->node->config;
    struct exchange x = {s, piece, transcript, err, env_now_ns(env), 0};
    if (piece->may_send != NULL && !piece->may_send(piece->data)) {
        return error_set(err, WEIR_EAUTH, "this audio may no longer be sent");
    }
    struct transfer *t = transfer_new(s->lane, 0);
    if (t != NULL) {
        const struct speech_form form = {.wav = piece->wav,
                                         .wav_len = piece->wav_len,
                                         .language = piece->language,
                                         .prompt = piece->title,
                                         .random = {env_random_u64(env), env_random_u64(env)}};
        speech_request_fill(t, config, &form);
        t->timeout_ms =
            piece->is_live ? timing_ms(TIMING_SPEECH_LIVE_RESPONSE) : config->speech_timeout_ms;
    }
    const int rc = transfer_await(t, on_response, &x);
    return rc != 0 ? error_set(err, rc, "no request to the speech server: %s", error_name(rc))
                   : x.rc;
}

static int await_turn(struct speech *s, const struct speech_piece *piece, struct error *err)
{
    const uint32_t limit_ms = timing_ms(TIMING_SPEECH_LIVE_QUEUE);
    const uint32_t left_ms = limit_ms - MIN(limit_ms, piece->waited_ms);
    const int rc = piece->is_live ? speech_queue_enter_live(&s->queue, left_ms)
                                  : speech_queue_enter_recording(&s->queue);
    if (rc == WEIR_EBUSY) {
        note_drop(s, piece);
    }
    return rc != 0 ? error_set(err, rc, "no turn at the speech server: %s", error_name(rc)) : 0;
}

/* --- Cues --- */

static int apply_filter(struct env *env, const Weir__ChatFilter *stored, struct speech_words *words)
{
    struct filter *filter = NULL;
    const int rc = filter_new(stored, &filter, NULL);
    if (rc != 0) { /* as in the chat: another version of PCRE2 may have accepted the pattern */
        return rc == WEIR_EINVAL ? 0 : rc;
    }
    const struct cpu_limit limit = cpu_limit_start(env, PATTERN_NS_MAX);
    speech_mask(words, filter, &limit);
    filter_free(filter);
    return fiber_pace();
}

static int mask_blocked_terms(const struct node *node, const char *channel,
                              struct speech_words *words)
{
    Weir__ChatPolicy *policy = NULL;
    int rc = chat_policy(node->views, channel, &policy);
    for (size_t i = 0; rc == 0 && i < policy->n_entries; i++) {
        const Weir__ChatRecord *entry = policy->entries[i];
        if (entry->body_case == CHAT_BODY(FILTER) && strcmp(entry->filter->action, "block") == 0) {
            rc = apply_filter(node->env, entry->filter, words);
        }
    }
    weir__chat_policy__free_unpacked(policy, NULL);
    return rc;
}

static int make_cues(const struct node *node, const struct speech_piece *piece,
                     const struct speech_transcript *transcript, struct bytes *ret_cues)
{
    struct speech_words words;
    struct bytes cues;
    int rc = speech_words_split(transcript, &words);
    if (rc != 0) {
        return rc;
    }
    bytes_init(&cues, CUE_MINUTE_BYTES_MAX);
    rc = mask_blocked_terms(node, piece->channel, &words);
    if (rc == 0) {
        speech_layout(&words, piece->duration_ms + piece->linger_ms, &cues);
        rc = bytes_error(&cues);
    }
    speech_words_close(&words);
    if (rc != 0) {
        bytes_close(&cues);
        return rc;
    }
    *ret_cues = cues;
    return 0;
}

int speech_recognise(const struct node *node, const struct speech_piece *piece,
                     struct bytes *ret_cues, struct error *err)
{
    struct speech *s = node->speech;
    struct speech_transcript transcript;
    if (!views_caught_up(node->views, VIEW_CHAT, piece->channel)) {
        return error_set(err, WEIR_EUNAVAILABLE, "the blocked terms are not known yet");
    }
    int rc = await_turn(s, piece, err);
    if (rc != 0) {
        return rc;
    }
    rc = send_piece(s, piece, &transcript, err);
    speech_queue_leave(&s->queue, piece->is_live);
    if (rc != 0) {
        return rc;
    }
    rc = make_cues(node, piece, &transcript, ret_cues);
    return rc != 0 ? error_set(err, rc, "can't make cues: %s", error_name(rc)) : 0;
}

/* --- The service --- */

int speech_start(struct node *node, void **ret_state, struct error *err)
{
    const uint32_t requests_max = node->config->speech_requests_max;
    struct speech_url url;
    *ret_state = NULL;
    if (node->config->speech_url[0] == '\0') {
        return 0;
    }
    const int rc = speech_url_parse(node->config->speech_url, &url, err);
    if (rc != 0) {
        return rc;
    }
    /* The queue limits the requests. Only those behind a cancelled one wait in the lane. */
    struct transfer_lane *lane = transfer_lane_new(node->transfers, requests_max, UINT32_MAX);
    struct speech *s = lane != NULL ? malloc(sizeof(*s)) : NULL;
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the speech server's client");
    }
    *s = (struct speech){.node = node, .url = url, .lane = lane};
    speech_queue_init(&s->queue, node, &url);
    node->speech = s;
    *ret_state = s;
    return 0;
}

void speech_stop(void *state)
{
    struct speech *s = state;
    if (s != NULL) {
        transfer_lane_abort(s->lane);
        s->node->speech = NULL;
        free(s);
    }
}
