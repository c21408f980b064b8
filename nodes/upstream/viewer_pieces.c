#include "nodes/upstream/viewer_pieces.h"

#include <string.h>

#include "nodes/upstream/link.h"

#define OPENING     "{\"channels\":{"
#define CLOSING     "}}"
#define PIECE_BYTES 8192 /* and the rest of a channel, which has at most SKETCH_MAX hashes */

int viewer_pieces_open(struct viewer_pieces *p, const uint8_t *head, size_t n)
{
    if (n <= strlen(OPENING CLOSING) || memcmp(head, OPENING, strlen(OPENING)) != 0 ||
        memcmp(head + n - strlen(CLOSING), CLOSING, strlen(CLOSING)) != 0) {
        return WEIR_ETOOBIG;
    }
    bytes_init(&p->channels, LINK_FRAME_MAX);
    bytes_put(&p->channels, head + strlen(OPENING), n - strlen(OPENING CLOSING));
    p->at = 0;
    return bytes_error(&p->channels);
}

bool viewer_pieces_left(const struct viewer_pieces *p)
{
    return p->at < p->channels.len;
}

/* Up to a comma between two channels, or to the end. */
static size_t piece_len(const uint8_t *text, size_t n)
{
    bool is_in_name = false;
    for (size_t i = 0; i < n && i < LINK_HEAD_UP_MAX; i++) {
        if (text[i] == '\\') {
            i++;
        } else if (text[i] == '"') {
            is_in_name = !is_in_name;
        } else if (i >= PIECE_BYTES && !is_in_name && text[i] == ',' && text[i - 1] == ']') {
            return i;
        }
    }
    return n;
}

json_t *viewer_pieces_next(struct viewer_pieces *p)
{
    const uint8_t *start = p->channels.data + p->at;
    size_t n = piece_len(start, p->channels.len - p->at);
    struct bytes text;
    json_t *head = NULL;
    bytes_init(&text, LINK_HEAD_UP_MAX);
    bytes_put(&text, OPENING, strlen(OPENING));
    bytes_put(&text, start, n);
    bytes_put(&text, CLOSING, strlen(CLOSING));
    if (bytes_error(&text) == 0) {
        head = json_loadb((const char *)text.data, text.len, 0, NULL);
    }
    bytes_close(&text);
    p->at += n + 1;
    if (!viewer_pieces_left(p)) {
        viewer_pieces_close(p);
    }
    return head;
}

void viewer_pieces_close(struct viewer_pieces *p)
{
    bytes_close(&p->channels);
    *p = (struct viewer_pieces){0};
}
