/* People's files lack numbers and empty lines, or have too many. So only a line with times begins a
 * cue, and each other line is judged by its neighbours. An invalid cue is skipped with its text. */
#include "media/text/caption_file.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "base/text/utf8.h"
#include "media/text/markup.h"
#include "media/text/timing.h"

#define DECODED_BYTES_MAX (40u << 20)
#define RAW_TEXT_MAX      (16u << 10)
#define BLANKS            " \t\f\x1a" /* with the mark that ends a file of DOS */
/* Of all pieces of a long cue. A mistyped end must not use up the file's limit. */
#define CUE_PIECES_BYTES_MAX (CUE_FILE_BYTES_MAX / 4)

struct line {
    const char *text; /* NULL: the file has ended */
    unsigned number;
    bool begins_block; /* it is the first, or follows an empty one */
    enum timing timing;
    struct cue times;
};

struct entry {
    struct cue cue; /* without its text, which still moves */
    size_t text_at;
    unsigned line;
};

struct parser {
    char *rest;
    unsigned n_lines;
    bool is_webvtt, in_comment;
    bool is_skipping; /* until the next cue */
    struct line head; /* of the open cue; number 0: none */
    struct bytes raw; /* its text so far */
    struct entry *entries;
    size_t n, cap, list_bytes;
    struct bytes texts;
    struct caption_faults faults;
    struct error *err;
};

static int refuse(const struct parser *p, unsigned line, const char *reason)
{
    return error_set(p->err, WEIR_EINVAL, "line %u: %s", line, reason);
}

/* --- Cues --- */

static int add_entry(struct parser *p, const struct cue *cue)
{
    p->list_bytes += cue_size(cue);
    if (p->list_bytes > CUE_FILE_BYTES_MAX) {
        return refuse(p, p->head.number, "the cues up to here exceed the limit of 1 MB");
    }
    struct entry *grown = grow(p->entries, p->n, &p->cap, sizeof(*grown));
    if (grown == NULL) {
        return WEIR_ENOMEM;
    }
    p->entries = grown;
    grown[p->n++] =
        (struct entry){{cue->start_ms, cue->end_ms, NULL}, p->texts.len, p->head.number};
    bytes_put(&p->texts, cue->text, strlen(cue->text) + 1);
    return bytes_error(&p->texts);
}

/* Drops the open cue, and the rest of its text. */
static void skip_cue(struct parser *p, unsigned line, enum cue_fault kind)
{
    caption_faults_add(&p->faults, line, kind);
    bytes_reset(&p->raw);
    p->is_skipping = true;
}

/* A long cue becomes several. */
static int add_cue(struct parser *p, const struct cue *cue)
{
    const int64_t duration_ms = cue->end_ms - cue->start_ms;
    if (duration_ms <= 0) {
        skip_cue(p, p->head.number, duration_ms < 0 ? CUE_REVERSED : CUE_NO_DURATION);
        return 0;
    }
    if (duration_ms / CUE_DURATION_MS_MAX * (int64_t)cue_size(cue) > CUE_PIECES_BYTES_MAX) {
        skip_cue(p, p->head.number, CUE_TOO_LONG);
        return 0;
    }
    int rc = 0;
    for (int64_t ms = cue->start_ms; rc == 0 && ms < cue->end_ms; ms += CUE_DURATION_MS_MAX) {
        rc = add_entry(p, &(struct cue){ms, MIN(cue->end_ms, ms + CUE_DURATION_MS_MAX), cue->text});
    }
    return rc;
}

/* A cue without text is dropped. */
static int close_cue(struct parser *p)
{
    char text[CUE_TEXT_MAX + 1];
    const struct cue cue = {p->head.times.start_ms, p->head.times.end_ms, text};
    bytes_put_u8(&p->raw, 0);
    if (bytes_error(&p->raw) == WEIR_ENOMEM) {
        return WEIR_ENOMEM;
    }
    if (bytes_error(&p->raw) != 0 || !cue_text_clean((const char *)p->raw.data, text)) {
        skip_cue(p, p->head.number, CUE_TOO_MUCH_TEXT);
        return 0;
    }
    bytes_reset(&p->raw);
    return text[0] != '\0' ? add_cue(p, &cue) : 0;
}

static int open_cue(struct parser *p, const struct line *line)
{
    int rc = close_cue(p);
    p->head = *line;
    p->in_comment = false;
    p->is_skipping = false;
    return rc;
}

static int open_invalid_cue(struct parser *p, unsigned line, enum cue_fault kind)
{
    int rc = close_cue(p);
    skip_cue(p, line, kind);
    return rc;
}

/* --- Lines --- */

/* Skips empty ones. */
static struct line next_line(struct parser *p)
{
    struct line line = {.begins_block = p->n_lines == 0};
    while (p->rest != NULL) {
        const char *text = strsep(&p->rest, "\n");
        line.number = ++p->n_lines;
        text += strspn(text, BLANKS);
        if (*text != '\0') {
            line.text = text;
            line.timing = cue_timing_parse(text, &line.times);
            break;
        }
        line.begins_block = true;
    }
    return line;
}

static bool begins_with_word(const char *text, const char *word)
{
    return strcspn(text, BLANKS) == strlen(word) && strncmp(text, word, strlen(word)) == 0;
}

static bool begins_comment(const char *text)
{
    return begins_with_word(text, "WEBVTT") || begins_with_word(text, "NOTE") ||
           begins_with_word(text, "STYLE") || begins_with_word(text, "REGION");
}

static bool is_number(const char *text)
{
    return text[strspn(text, "0123456789" BLANKS)] == '\0';
}

static bool is_identifier(const struct line *line, const struct line *next)
{
    if (next->timing == TIMING_NONE) {
        return false;
    }
    if (is_number(line->text)) {
        return line->begins_block || !next->begins_block;
    }
    return line->begins_block && !next->begins_block;
}

/* In WebVTT, an arrow at the start of a block belongs to times, however they look. */
static void mark_broken_times(const struct parser *p, const struct line *line, struct line *next)
{
    bool follows_identifier = line->begins_block && line->timing == TIMING_NONE;
    if (p->is_webvtt && next->text != NULL && next->timing == TIMING_NONE &&
        (next->begins_block || follows_identifier) && strstr(next->text, "-->") != NULL) {
        next->timing = TIMING_BROKEN;
    }
}

static int take_text(struct parser *p, const struct line *line)
{
    if (p->is_skipping) {
        return 0;
    }
    bool is_damaged = !utf8_valid(line->text, strlen(line->text));
    if (is_damaged && line->begins_block) { /* the cue before it is complete */
        return open_invalid_cue(p, line->number, CUE_BAD_ENCODING);
    }
    if (is_damaged) {
        skip_cue(p, line->number, CUE_BAD_ENCODING);
    } else if (p->head.number != 0) { /* else it is a title */
        markup_strip(line->text, &p->raw);
        bytes_put_u8(&p->raw, '\n');
    }
    return 0;
}

static int take_line(struct parser *p, const struct line *line, struct line *next)
{
    if (line->begins_block) {
        p->is_webvtt = p->is_webvtt || begins_with_word(line->text, "WEBVTT");
        p->in_comment = p->is_webvtt && begins_comment(line->text);
    }
    mark_broken_times(p, line, next);
    if (line->timing == TIMING_VALID) {
        return open_cue(p, line);
    }
    if (line->timing == TIMING_BROKEN && !p->in_comment) {
        return open_invalid_cue(p, line->number, CUE_BAD_TIMES);
    }
    if (p->in_comment || is_identifier(line, next)) {
        return 0;
    }
    bool awaits_text = p->head.number != 0 && p->raw.len == 0 && !p->is_skipping;
    bool heads_block = next->text != NULL && !next->begins_block;
    if (line->begins_block && is_number(line->text) && (heads_block || !awaits_text)) {
        bool is_leftover = next->text == NULL;
        return is_leftover ? 0 : open_invalid_cue(p, line->number + 1, CUE_BAD_TIMES);
    }
    return take_text(p, line);
}

static int take_lines(struct parser *p)
{
    for (struct line line = next_line(p), next; line.text != NULL; line = next) {
        next = next_line(p);
        int rc = take_line(p, &line, &next);
        if (rc != 0) {
            return rc;
        }
    }
    return close_cue(p);
}

/* --- The list --- */

static int by_start(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;
    if (a->cue.start_ms != b->cue.start_ms) {
        return a->cue.start_ms < b->cue.start_ms ? -1 : 1;
    }
    return (a->line > b->line) - (a->line < b->line);
}

static int put_list(struct parser *p, struct bytes *list)
{
    if (p->n == 0 && p->faults.n > 0) {
        const struct caption_fault *first = &p->faults.listed[0];
        return refuse(p, first->line, cue_fault_texts[first->kind].message);
    }
    if (p->n == 0) {
        return error_set(p->err, WEIR_EINVAL, "line 1: this is no .srt or .vtt file with a cue; %s",
                         cue_fault_texts[CUE_BAD_TIMES].message);
    }
    qsort(p->entries, p->n, sizeof(*p->entries), by_start);
    size_t minute_at = list->len;
    for (size_t i = 0; i < p->n; i++) {
        struct entry *e = &p->entries[i];
        if (i > 0 && e->cue.start_ms / CUE_MINUTE_MS != e[-1].cue.start_ms / CUE_MINUTE_MS) {
            minute_at = list->len;
        }
        e->cue.text = (const char *)p->texts.data + e->text_at;
        cue_put(list, &e->cue);
        if (list->len - minute_at > CUE_MINUTE_BYTES_MAX) {
            return refuse(p, e->line, "the cues of this minute exceed the limit of 32 KiB");
        }
    }
    return bytes_error(list);
}

int caption_file_parse(char *text, struct bytes *list, struct caption_faults *ret_faults,
                       struct error *err)
{
    struct parser p = {.err = err};
    p.rest = text;
    bytes_init(&p.raw, RAW_TEXT_MAX);
    bytes_init(&p.texts, CUE_FILE_BYTES_MAX);
    int rc = take_lines(&p);
    if (rc == 0) {
        rc = put_list(&p, list);
    }
    if (rc == 0) {
        *ret_faults = p.faults;
    }
    free(p.entries);
    bytes_close(&p.raw);
    bytes_close(&p.texts);
    return rc;
}

int caption_file_convert(const struct code_pages *pages, const char *language, struct cursor file,
                         struct bytes *out)
{
    struct bytes text, list;
    struct error err = {0};
    struct caption_report report = {0};
    bytes_init(&text, DECODED_BYTES_MAX);
    bytes_init(&list, CUE_FILE_BYTES_MAX);
    int rc = encoding_decode(pages, language, file, &text, &report.note, &err);
    if (rc == 0) {
        rc = caption_file_parse((char *)text.data, &list, &report.faults, &err);
    }
    if (rc == 0) {
        cursor_init(&report.list, list.data, list.len);
    } else {
        report.note = err.text;
    }
    if (rc == 0 || rc == WEIR_EINVAL) {
        caption_report_put(out, &report);
        rc = bytes_error(out);
    }
    bytes_close(&text);
    bytes_close(&list);
    return rc;
}
