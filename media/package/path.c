#include "media/package/path.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>

#include "media/package/rendition.h"

#define SEGMENTS_MAX 5
#define TEXT_MAX     256
#define PART_MAX     9999
#define ROOT         "/hls/"
#define SPLIT        "/split/"

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool is_word(const char *s, size_t min, size_t max, bool underscore)
{
    size_t n = 0;
    for (; s[n] != 0; n++) {
        bool word = (s[n] >= 'a' && s[n] <= 'z') || is_digit(s[n]) || (underscore && s[n] == '_');
        if (!word || n == max) {
            return false;
        }
    }
    return n >= min;
}

bool edge_number_parse(const char *text, uint64_t max, uint64_t *ret_number)
{
    uint64_t v = 0;
    if (!is_digit(text[0]) || (text[0] == '0' && text[1] != 0)) {
        return false;
    }
    for (; *text != 0; text++) {
        uint64_t digit = (uint64_t)(*text - '0');
        if (!is_digit(*text) || v > (max - digit) / 10) {
            return false;
        }
        v = v * 10 + digit;
    }
    *ret_number = v;
    return true;
}

bool edge_broadcast_parse(const char *text, uint64_t *ret_broadcast)
{
    uint64_t v = 0;
    unsigned n = 0;
    for (; text[n] != 0; n++) {
        bool letter = text[n] >= 'a' && text[n] <= 'f';
        if (n == 16 || (!is_digit(text[n]) && !letter)) {
            return false;
        }
        v = v << 4 | (uint64_t)(letter ? text[n] - 'a' + 10 : text[n] - '0');
    }
    *ret_broadcast = v;
    return n == 16;
}

/* Removes `suffix`. */
static bool strip_suffix(char *text, const char *suffix)
{
    size_t n = strlen(text), m = strlen(suffix);
    if (n < m || strcmp(text + n - m, suffix) != 0) {
        return false;
    }
    text[n - m] = 0;
    return true;
}

static bool strip_prefix(char **text, const char *prefix)
{
    size_t n = strlen(prefix);
    if (strncmp(*text, prefix, n) != 0) {
        return false;
    }
    *text += n;
    return true;
}

/* Text has no tracks to choose from. */
static bool take_form(struct edge_path *p, char *text)
{
    return edge_form_take(text, &p->form) && (edge_form_of_media(p->form) == EDGE_FORM_STORED ||
                                              rendition_of(text).kind != RENDITION_CAPTIONS);
}

static bool take_rendition(struct edge_path *p, char *text)
{
    if (!take_form(p, text)) {
        return false;
    }
    bool is_text = strlen(text) <= EDGE_RENDITION_MAX && rendition_language(text) != NULL;
    if (!is_text && !is_word(text, 1, EDGE_RENDITION_MAX, false)) {
        return false;
    }
    memcpy(p->rendition, text, strlen(text) + 1);
    return true;
}

static bool parse_live(struct edge_path *p, char *name)
{
    if (strcmp(name, "master.m3u8") == 0) {
        p->target = EDGE_MASTER;
        return true;
    }
    if (strcmp(name, "thumb.jpg") == 0) {
        p->target = EDGE_THUMB;
        return true;
    }
    if (strip_suffix(name, ".ws")) {
        p->target = EDGE_INSTANT;
        return take_rendition(p, name) && p->form == EDGE_FORM_STORED;
    }
    p->target = EDGE_PLAYLIST;
    return strip_suffix(name, ".m3u8") && take_rendition(p, name);
}

static bool parse_vod_master(struct edge_path *p, char *name)
{
    p->target = EDGE_VOD_MASTER;
    return strip_suffix(name, ".m3u8") && edge_broadcast_parse(name, &p->broadcast);
}

static bool parse_vod_playlist(struct edge_path *p, const char *broadcast, char *name)
{
    p->target = EDGE_VOD_PLAYLIST;
    return edge_broadcast_parse(broadcast, &p->broadcast) && strip_suffix(name, ".m3u8") &&
           take_rendition(p, name);
}

static bool parse_part(struct edge_path *p, char *name)
{
    char *dot = strchr(name, '.');
    uint64_t part = 0;
    if (dot == NULL) {
        return false;
    }
    *dot = 0;
    if (!edge_number_parse(name, EDGE_MSN_MAX, &p->msn) ||
        !edge_number_parse(dot + 1, PART_MAX, &part)) {
        return false;
    }
    p->part = (uint32_t)part;
    p->target = EDGE_PART;
    return true;
}

static bool parse_media(struct edge_path *p, const char *broadcast, char *rendition, char *name)
{
    if (!edge_broadcast_parse(broadcast, &p->broadcast) || !take_rendition(p, rendition) ||
        edge_form_of_media(p->form) != p->form) {
        return false;
    }
    if (rendition_language(rendition) != NULL && strncmp(name, "seg-", strlen("seg-")) != 0) {
        return false;
    }
    if (strip_prefix(&name, "part-")) {
        return p->form == EDGE_FORM_STORED && strip_suffix(name, ".m4s") && parse_part(p, name);
    }
    if (strip_prefix(&name, "seg-")) {
        p->target = EDGE_SEGMENT;
        return strip_suffix(name,
                            rendition_of(rendition).kind == RENDITION_CAPTIONS ? ".vtt" : ".m4s") &&
               edge_number_parse(name, EDGE_MSN_MAX, &p->msn);
    }
    p->target = EDGE_INIT;
    return strip_prefix(&name, "init-") && strip_suffix(name, ".mp4") &&
           edge_number_parse(name, UINT32_MAX, &p->msn);
}

static bool parse_moved(struct edge_path *p, char *pieces[SEGMENTS_MAX])
{
    return parse_media(p, pieces[1], pieces[2], pieces[4]) && p->target == EDGE_SEGMENT &&
           edge_move_parse(pieces[3], &p->move) &&
           (!p->move.has_previous || p->move.previous_msn < p->msn);
}

static bool parse_of_broadcast(struct edge_path *p, char *name)
{
    if (strip_prefix(&name, "preview-")) {
        p->target = EDGE_PREVIEW;
        return strip_suffix(name, ".jpg") && edge_number_parse(name, UINT32_MAX, &p->msn);
    }
    if (strcmp(name, "poster.jpg") == 0) {
        p->target = EDGE_POSTER;
        return true;
    }
    p->target = strcmp(name, "video.mp4") == 0 ? EDGE_EXPORT : EDGE_VOD_THUMB;
    return p->target == EDGE_EXPORT || strcmp(name, "thumb.jpg") == 0;
}

static bool parse_of_clip(struct edge_path *p, char *name)
{
    p->target = strcmp(name, "master.m3u8") == 0 ? EDGE_CLIP_MASTER
                : strcmp(name, "thumb.jpg") == 0 ? EDGE_CLIP_THUMB
                : strcmp(name, "video.mp4") == 0 ? EDGE_CLIP_VIDEO
                                                 : EDGE_CLIP_PLAYLIST;
    return p->target != EDGE_CLIP_PLAYLIST ||
           (strip_suffix(name, ".m3u8") && take_rendition(p, name));
}

/* Splits at '/', in place; 0: too many pieces. */
static unsigned split(char *text, char *pieces[SEGMENTS_MAX])
{
    unsigned n = 0;
    for (char *slash = text; slash != NULL; text = slash + 1) {
        if (n == SEGMENTS_MAX) {
            return 0;
        }
        slash = strchr(text, '/');
        if (slash != NULL) {
            *slash = 0;
        }
        pieces[n++] = text;
        if (slash == NULL) {
            break;
        }
    }
    return n;
}

size_t edge_path_ticket(const char *path, const char **ret_ticket)
{
    if (strncmp(path, ROOT "~", strlen(ROOT "~")) != 0) {
        return 0;
    }
    *ret_ticket = path + strlen(ROOT "~");
    size_t n = strcspn(*ret_ticket, "/");
    return (*ret_ticket)[n] == '/' ? n : 0;
}

/* What follows the root and the ticket. */
static const char *from_channel(const char *path)
{
    const char *ticket = NULL;
    size_t n = edge_path_ticket(path, &ticket);
    return n > 0 ? ticket + n + 1 : path + strlen(ROOT);
}

bool edge_path_is_split(const char *path)
{
    const char *behind = strchr(from_channel(path), '/');
    return behind != NULL && strncmp(behind, SPLIT, strlen(SPLIT)) == 0;
}

void edge_path_omission(const char *path, struct omission *ret_omission)
{
    const char *folder = strstr(from_channel(path), "/omit-");
    if (folder == NULL || !omission_parse_folder(folder + 1, ret_omission)) {
        *ret_omission = (struct omission){.kind = OMIT_NONE};
    }
}

bool edge_path_parse(const char *path, struct edge_path *ret_path)
{
    static const char root[] = ROOT;
    char text[TEXT_MAX], *piece[SEGMENTS_MAX];
    struct edge_path *p = ret_path;
    *p = (struct edge_path){0};
    if (strncmp(path, root, strlen(root)) != 0) {
        return false;
    }
    size_t n = strlen(from_channel(path));
    if (strlen(root) + n >= sizeof(text)) {
        return false;
    }
    memcpy(text, from_channel(path), n + 1);
    if (edge_path_is_split(path)) {
        char *at = strchr(text, '/');
        memmove(at + 1, at + strlen(SPLIT), strlen(at + strlen(SPLIT)) + 1);
    }
    unsigned n_pieces = split(text, piece);
    if (n_pieces < 2 || !is_word(piece[0], 2, EDGE_CHANNEL_MAX, true)) {
        return false;
    }
    memcpy(p->channel, piece[0], strlen(piece[0]) + 1);
    bool vod = strcmp(piece[1], "vod") == 0;
    if (n_pieces == 2) {
        return parse_live(p, piece[1]);
    }
    if (n_pieces == 3 && vod) {
        return parse_vod_master(p, piece[2]);
    }
    if (n_pieces == 3) {
        return parse_of_broadcast(p, piece[2]) && edge_broadcast_parse(piece[1], &p->broadcast);
    }
    if (n_pieces == SEGMENTS_MAX && vod) {
        struct omission omission;
        return omission_parse_folder(piece[3], &omission) &&
               parse_vod_playlist(p, piece[2], piece[4]);
    }
    if (n_pieces == SEGMENTS_MAX) {
        return parse_moved(p, piece);
    }
    if (vod) {
        return parse_vod_playlist(p, piece[2], piece[3]);
    }
    if (strip_prefix(&piece[2], "clip-")) {
        return edge_broadcast_parse(piece[1], &p->broadcast) &&
               edge_broadcast_parse(piece[2], &p->clip) && parse_of_clip(p, piece[3]);
    }
    return parse_media(p, piece[1], piece[2], piece[3]);
}

const char *edge_profile_parse(const char *profile, bool *ret_is_tv)
{
    *ret_is_tv = profile != NULL && strcasecmp(profile, "tv") == 0;
    const bool is_default =
        profile == NULL || profile[0] == '\0' || strcasecmp(profile, "default") == 0;
    return *ret_is_tv || is_default ? NULL : "profile must be tv or default";
}

const char *edge_reload_parse(const char *msn, const char *part, const char *skip,
                              struct edge_reload *ret_reload)
{
    struct edge_reload r = {.has_msn = msn != NULL, .has_part = part != NULL};
    uint64_t number = 0;
    if (r.has_part && !r.has_msn) {
        return "_HLS_part without _HLS_msn";
    }
    if (r.has_msn && !edge_number_parse(msn, EDGE_MSN_MAX, &r.msn)) {
        return "_HLS_msn is not a number";
    }
    if (r.has_part && !edge_number_parse(part, PART_MAX, &number)) {
        return "_HLS_part is not a number";
    }
    r.part = (uint32_t)number;
    /* "v2" also asks to skip date ranges: there are none. */
    r.skip = skip != NULL && (strcmp(skip, "YES") == 0 || strcmp(skip, "v2") == 0);
    *ret_reload = r;
    return NULL;
}
