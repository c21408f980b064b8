#include "nodes/site/transcript/transcript.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>
#include <utf8proc.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"
#include "nodes/site/gate/words.h"

/* Whisper's own rule needs both doubts. It keeps confident inventions, such as credits over music,
 * so a higher probability suffices alone. */
#define NO_SPEECH_CERTAIN 0.8
#define NO_SPEECH_LIKELY  0.6
#define LOGPROB_POOR      (-1.0)

/* Four times the speed of speech in scripts of three bytes, and below CUE_MINUTE_BYTES_MAX. */
#define BYTES_PER_SECOND_MAX 200
#define SHORT_REPLY_BYTES    15 /* several people may say "Aye.", one after the other */
#define MARKER_BYTES_MAX     80
#define BYTE_ORDER_MARK      0xfeff

struct reader {
    struct speech_transcript *out;
    uint32_t duration_ms;
    size_t len_max;
    uint64_t last_digest;
    bool is_first;
    bool marks_words; /* with a blank before each segment that begins one, as Whisper does */
    bool kept_last;
};

/* --- The text of a segment --- */

/* The bytes of [BLANK_AUDIO], <|endoftext|> or their like at the start of `text`; 0: none. */
static size_t marker_len(const char *text, size_t left)
{
    static const char *const pairs[][2] = {{"[", "]"}, {"<|", "|>"}};
    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
        const size_t n = strlen(pairs[i][0]);
        if (strncmp(text, pairs[i][0], n) == 0) {
            const char *end = memmem(text + n, MIN(left - n, MARKER_BYTES_MAX), pairs[i][1], n);
            return end != NULL ? (size_t)(end - text) + n : 0;
        }
    }
    return 0;
}

static bool is_letter_or_digit(uint32_t code)
{
    const utf8proc_category_t category = utf8proc_category((utf8proc_int32_t)code);
    return (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_LO) ||
           (category >= UTF8PROC_CATEGORY_ND && category <= UTF8PROC_CATEGORY_NO);
}

static bool separates_words(uint32_t code)
{
    return code <= ' ' || (code >= 0x7f && code <= 0x9f) || words_is_blank((int32_t)code);
}

/* `text` is valid UTF-8. False: it has no word, or does not fit. */
static bool put_words(struct strbuf *out, const char *text, size_t left)
{
    bool has_word = false;
    bool needs_blank = false;
    for (size_t n = 0; left > 0 && strbuf_fits(out); text += n, left -= n) {
        n = marker_len(text, left);
        if (n > 0) {
            needs_blank = true;
            continue;
        }
        n = utf8_length(text, left);
        const uint32_t code = utf8_code_point(text, n);
        if (separates_words(code)) {
            needs_blank = true;
        } else if (!utf8_is_control(code) && code != BYTE_ORDER_MARK) {
            strbuf_put(out, needs_blank && out->len > 0 ? " " : "");
            strbuf_put_n(out, text, n);
            needs_blank = false;
            has_word = has_word || is_letter_or_digit(code);
        }
    }
    return has_word && strbuf_fits(out);
}

/* Such as "(upbeat music)" and "*applause*". */
static bool describes_sound(const char *text)
{
    static const char *const pairs[][2] = {{"(", ")"}, {"*", "*"}, {"（", "）"}};
    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
        const size_t n = strlen(pairs[i][0]);
        if (strncmp(text, pairs[i][0], n) == 0) {
            const char *end = strstr(text + n, pairs[i][1]);
            return end != NULL && end[n] == '\0';
        }
    }
    return false;
}

/* --- Segments --- */

static double number_of(const json_t *segment, const char *name)
{
    return json_number_value(json_object_get(segment, name));
}

static bool is_probably_no_speech(const json_t *segment)
{
    const double probability = number_of(segment, "no_speech_prob");
    return probability > NO_SPEECH_CERTAIN ||
           (probability > NO_SPEECH_LIKELY && number_of(segment, "avg_logprob") < LOGPROB_POOR);
}

static uint32_t clamped_ms(const struct reader *r, double seconds)
{
    const double ms = seconds * 1000 + 0.5;
    return (uint32_t)MIN(MAX(ms, 0.0), (double)r->duration_ms);
}

static bool is_repeat(struct reader *r, const struct strbuf *words)
{
    const uint64_t digest = words_digest(words->text);
    const bool is_new_reply = r->is_first && words->len <= SHORT_REPLY_BYTES;
    const bool is_same = digest == r->last_digest;
    r->last_digest = digest;
    r->is_first = false;
    return is_same && !is_new_reply;
}

/* whisper.cpp's server ends a segment after 60 bytes, even within a word. */
static bool continues_word(const struct reader *r, const char *given, uint32_t start_ms)
{
    return r->marks_words && r->kept_last && given[0] != ' ' &&
           start_ms <= r->out->segments[r->out->n_segments - 1].end_ms;
}

/* False: it is left out. */
static bool add_segment(struct reader *r, const json_t *text, uint32_t start_ms, uint32_t end_ms)
{
    struct speech_transcript *out = r->out;
    char buffer[SPEECH_TEXT_MAX + 1];
    struct strbuf words = strbuf_over(buffer, sizeof(buffer));
    const char *given = json_string_value(text);
    /* Whisper pads a piece to 30 s, and may invent text for that part. */
    if (start_ms >= r->duration_ms || !put_words(&words, given, json_string_length(text)) ||
        describes_sound(words.text) || is_repeat(r, &words) ||
        out->len + 1 + words.len > r->len_max || out->n_segments == SPEECH_SEGMENTS_MAX) {
        return false;
    }
    if (out->n_segments > 0) {
        start_ms = MAX(start_ms, out->segments[out->n_segments - 1].start_ms);
        if (!continues_word(r, given, start_ms)) {
            out->text[out->len++] = ' ';
        }
    }
    out->segments[out->n_segments++] =
        (struct speech_segment){out->len, start_ms, MAX(start_ms, end_ms)};
    memcpy(out->text + out->len, words.text, words.len + 1);
    out->len += words.len;
    return true;
}

static bool are_timed(const json_t *segments)
{
    for (size_t i = 0; i < json_array_size(segments); i++) {
        const json_t *segment = json_array_get(segments, i);
        if (!json_is_number(json_object_get(segment, "start")) ||
            !json_is_number(json_object_get(segment, "end")) ||
            !json_is_string(json_object_get(segment, "text"))) {
            return false;
        }
    }
    return true;
}

static void add_segments(struct reader *r, const json_t *segments)
{
    for (size_t i = 0; i < json_array_size(segments); i++) {
        const json_t *segment = json_array_get(segments, i);
        const json_t *text = json_object_get(segment, "text");
        r->marks_words = r->marks_words || (i == 0 && json_string_value(text)[0] == ' ');
        r->kept_last = !is_probably_no_speech(segment) &&
                       add_segment(r, text, clamped_ms(r, number_of(segment, "start")),
                                   clamped_ms(r, number_of(segment, "end")));
    }
}

static enum speech_reading read_response(struct reader *r, const json_t *response)
{
    const json_t *segments = json_object_get(response, "segments");
    const json_t *text = json_object_get(response, "text");
    if (!json_is_array(segments) && !json_is_string(text)) {
        return json_object_get(response, "error") != NULL ? SPEECH_IS_ERROR : SPEECH_OTHER_JSON;
    }
    if (!json_is_array(segments)) {
        const char *all = json_string_value(text);
        return all[strspn(all, " \n")] == '\0' ? SPEECH_READ : SPEECH_LACKS_TIMES;
    }
    if (!are_timed(segments)) {
        return SPEECH_LACKS_TIMES;
    }
    add_segments(r, segments);
    if (json_array_size(segments) == 0 && json_is_string(text)) { /* the model gave no times */
        (void)add_segment(r, text, 0, r->duration_ms);
    }
    return SPEECH_READ;
}

enum speech_reading speech_transcript_read(const char *body, size_t len, uint32_t duration_ms,
                                           struct speech_memory *memory,
                                           struct speech_transcript *ret_transcript)
{
    const size_t speakable = ((size_t)duration_ms + 1000) * BYTES_PER_SECOND_MAX / 1000;
    struct reader r = {.out = ret_transcript,
                       .duration_ms = duration_ms,
                       .len_max = MIN(speakable, SPEECH_TEXT_MAX),
                       .last_digest = memory != NULL ? memory->digest : 0,
                       .is_first = true};
    ret_transcript->text[0] = '\0';
    ret_transcript->len = 0;
    ret_transcript->n_segments = 0;
    json_t *response = json_loadb(body, len, JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);
    if (response == NULL) {
        return SPEECH_NOT_JSON;
    }
    const enum speech_reading reading = read_response(&r, response);
    json_decref(response);
    if (memory != NULL) {
        memory->digest = r.last_digest;
    }
    return reading;
}
