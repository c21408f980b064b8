/* People's files lack numbers and empty lines, or have too many. So only a line with times begins a
 * cue, and each other line is judged by its neighbours. */
#include "media/text/caption_file.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "media/text/markup.h"
#include "media/text/timing.h"

#define DECODED_BYTES_MAX (40u << 20)
#define RAW_TEXT_MAX      (16u << 10)
#define BLANKS            " \t\f\x1a" /* with the mark that ends a file of DOS */
#define EXPECTED_TIMES    "expected times such as 00:01:02,500 --> 00:01:04,000"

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
    struct line head; /* of the open cue; number 0: none */
    struct bytes raw; /* its text so far */
    struct entry *entries;
    size_t n, cap, list_bytes;
    struct bytes texts;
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

/* A long cue becomes several. One without text or duration is dropped. */
static int close_cue(struct parser *p)
{
    char text[CUE_TEXT_MAX + 1];
    const struct cue *times = &p->head.times;
    bytes_put_u8(&p->raw, 0);
    if (bytes_error(&p->raw) == WEIR_ENOMEM) {
        return WEIR_ENOMEM;
    }
    if (bytes_error(&p->raw) != 0 || !cue_text_clean((const char *)p->raw.data, text)) {
        return error_set(p->err, WEIR_EINVAL, "line %u: this cue has more than %d bytes of text",
                         p->head.number, CUE_TEXT_MAX);
    }
    bytes_reset(&p->raw);
    int rc = 0;
    for (int64_t ms = times->start_ms; rc == 0 && text[0] != '\0' && ms < times->end_ms;
         ms += CUE_DURATION_MS_MAX) {
        rc = add_entry(p, &(struct cue){ms, MIN(times->end_ms, ms + CUE_DURATION_MS_MAX), text});
    }
    return rc;
}

static int open_cue(struct parser *p, const struct line *line)
{
    if (line->times.end_ms < line->times.start_ms) {
        return refuse(p, line->number, "this cue ends before it starts");
    }
    int rc = close_cue(p);
    p->head = *line;
    p->in_comment = false;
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
            line.timing = timing_parse(text, &line.times);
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

static int take_line(struct parser *p, const struct line *line, const struct line *next)
{
    if (line->begins_block) {
        p->is_webvtt = p->is_webvtt || begins_with_word(line->text, "WEBVTT");
        p->in_comment = p->is_webvtt && begins_comment(line->text);
    }
    if (line->timing == TIMING_VALID) {
        return open_cue(p, line);
    }
    if (line->timing == TIMING_BROKEN && !p->in_comment) {
        return refuse(p, line->number, EXPECTED_TIMES);
    }
    if (p->in_comment || is_identifier(line, next)) {
        return 0;
    }
    bool awaits_text = p->head.number != 0 && p->raw.len == 0;
    if (line->begins_block && is_number(line->text) && !awaits_text) {
        bool is_leftover = next->text == NULL;
        return is_leftover ? 0 : refuse(p, line->number + 1, EXPECTED_TIMES);
    }
    if (p->head.number != 0) { /* else it is a title */
        markup_strip(line->text, &p->raw);
        bytes_put_u8(&p->raw, '\n');
    }
    return 0;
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
    if (p->n == 0) {
        return refuse(p, 1, "this is no .srt or .vtt file with a cue; " EXPECTED_TIMES);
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

int caption_file_parse(char *text, struct bytes *list, struct error *err)
{
    struct parser p = {.err = err};
    p.rest = text;
    bytes_init(&p.raw, RAW_TEXT_MAX);
    bytes_init(&p.texts, CUE_FILE_BYTES_MAX);
    int rc = take_lines(&p);
    if (rc == 0) {
        rc = put_list(&p, list);
    }
    free(p.entries);
    bytes_close(&p.raw);
    bytes_close(&p.texts);
    return rc;
}

int caption_file_convert(const struct code_page *page, struct cursor file, struct bytes *out)
{
    struct bytes text;
    struct error err = {0};
    const char *encoding = "";
    bytes_init(&text, DECODED_BYTES_MAX);
    int rc = encoding_decode(page, file, &text, &encoding, &err);
    if (rc == 0) {
        bytes_put(out, encoding, strlen(encoding) + 1);
        rc = caption_file_parse((char *)text.data, out, &err);
    }
    bytes_close(&text);
    if (rc != WEIR_EINVAL) {
        return rc;
    }
    bytes_reset(out);
    bytes_put(out, err.text, strlen(err.text) + 1);
    return bytes_error(out);
}
