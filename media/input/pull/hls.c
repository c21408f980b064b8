#include "media/input/pull/hls.h"

#include <libavutil/aes.h>
#include <libavutil/mem.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "media/input/pull/hls_player.h"
#include "media/input/pull/hls_playlist.h"
#include "media/input/pull/text.h"

#define START_SEGMENTS 3
#define REDIRECTS_MAX  5
#define FAILURES_MAX   8 /* in a row */
#define SEGMENT_TRIES  3
#define RETRY_MS       500
#define SOUND_RETRY_MS 5000
#define STALE_RELOADS  4 /* that end too early: it is a restart, not an old copy in a cache */
#define BLOCK_BYTES    16
#define TICKS_PER_MS   90

enum file { FILE_NONE, FILE_PLAYLIST, FILE_KEY, FILE_MAP, FILE_SEGMENT };

/* Follows one media playlist. */
struct loader {
    unsigned lane;
    char url[SOURCE_URL_MAX];  /* "": unused */
    char base[SOURCE_URL_MAX]; /* the same after redirects */
    struct bytes text;         /* of `playlist` */
    struct hls_playlist playlist;
    bool has_begun, has_advanced, has_restarted;
    uint64_t next; /* sequence number */
    int64_t reload_ms, retry_ms;
    unsigned playlist_failures, failures, stale_reloads;

    enum file fetching;
    char fetched_url[SOURCE_URL_MAX];
    struct hls_range range;
    unsigned redirects;
    struct bytes body;

    uint32_t key_id, map_id; /* of the tags that the next two are for; 0: none */
    uint8_t key[BLOCK_BYTES];
    struct bytes map;
};

struct hls {
    struct pull_output *output;
    struct loader loaders[HLS_LANES];
    struct hls_player player;
    bool has_variant;
    int64_t now_ms, played_ms;
};

_Static_assert(HLS_LANES <= PULL_FETCHES, "each lane has a fetch");

static uint32_t id_of(const char *tag)
{
    return crc32c(0, tag, strlen(tag));
}

static void swap(struct bytes *a, struct bytes *b)
{
    struct bytes first = *a;
    *a = *b;
    *b = first;
}

/* Separate sound is only tried again later. The player goes on without it. */
static void fail(struct hls *h, struct loader *l, enum pull_problem problem, const char *detail)
{
    if (l->lane == 0) {
        pull_fail(h->output, problem, detail);
    }
    l->retry_ms = h->now_ms + SOUND_RETRY_MS;
    l->failures = l->playlist_failures = 0;
}

/* --- Requests --- */

static void fetch(struct hls *h, struct loader *l, enum file file, const char *base,
                  const char *uri)
{
    static const enum pull_file kinds[] = {[FILE_PLAYLIST] = PULL_FILE_PLAYLIST,
                                           [FILE_KEY] = PULL_FILE_KEY,
                                           [FILE_MAP] = PULL_FILE_MEDIA,
                                           [FILE_SEGMENT] = PULL_FILE_MEDIA};
    uint8_t data[16 + SOURCE_URL_MAX];
    if (!hls_url_resolve(base, uri, l->fetched_url)) {
        fail(h, l, PULL_PROTOCOL, "It names an address that is not valid.");
        return;
    }
    store_le64(data, l->range.first);
    store_le64(data + 8, l->range.len);
    memcpy(data + 16, l->fetched_url, SOURCE_URL_MAX);
    pull_output_put(h->output, PULL_MESSAGE(FETCH, .caller = l->lane, .number = kinds[file],
                                            .data = data, .len = 16 + strlen(l->fetched_url)));
    l->fetching = file;
    bytes_reset(&l->body);
}

static void fetch_tag(struct hls *h, struct loader *l, enum file file, const char *tag)
{
    char value[SOURCE_URL_MAX];
    if (line_attribute(tag, ',', "METHOD", value, sizeof(value)) && strcmp(value, "AES-128") != 0) {
        fail(h, l, PULL_FORMAT, "It is protected by DRM or SAMPLE-AES.");
        return;
    }
    (void)line_attribute(tag, ',', "BYTERANGE", value, sizeof(value));
    l->range = hls_range_parse(value, 0);
    (void)line_attribute(tag, ',', "URI", value, sizeof(value));
    fetch(h, l, file, l->base, value);
}

static void fetch_for_segment(struct hls *h, struct loader *l)
{
    const struct hls_entry *e = hls_playlist_entry(&l->playlist, l->next);
    if (e->is_gap) {
        l->next++;
    } else if (e->key[0] != '\0' && id_of(e->key) != l->key_id) {
        fetch_tag(h, l, FILE_KEY, e->key);
    } else if (e->map[0] != '\0' && id_of(e->map) != l->map_id) {
        fetch_tag(h, l, FILE_MAP, e->map);
    } else {
        l->range = e->range;
        fetch(h, l, FILE_SEGMENT, l->base, e->uri);
    }
}

static void load(struct hls *h, struct loader *l)
{
    const struct hls_playlist *p = &l->playlist;
    bool has_segment = l->has_begun && l->next < p->end;
    h->player.lanes[l->lane].is_expected = l->url[0] != '\0' && (has_segment || !p->has_ended);
    if (l->url[0] == '\0' || l->fetching != FILE_NONE || h->now_ms < l->retry_ms) {
        return;
    }
    l->redirects = 0;
    if (!p->has_ended && h->now_ms >= l->reload_ms) {
        l->range = (struct hls_range){0};
        fetch(h, l, FILE_PLAYLIST, l->url, l->url);
    } else if (has_segment && hls_player_wants(&h->player, l->lane, p->target_ms)) {
        fetch_for_segment(h, l);
    }
}

/* --- Playlists --- */

static void take_master(struct hls *h, struct loader *l, const struct hls_playlist *p)
{
    if (h->has_variant || !hls_url_resolve(l->fetched_url, p->variant, l->url)) {
        fail(h, l, PULL_PROTOCOL, "Its playlist leads to no segments.");
        return;
    }
    if (p->sound[0] == '\0' || !hls_url_resolve(l->fetched_url, p->sound, h->loaders[1].url) ||
        strcmp(l->url, h->loaders[1].url) == 0) {
        h->loaders[1].url[0] = '\0';
    }
    h->has_variant = true;
}

/* False: the playlist is older than the last one. */
static bool find_place(struct loader *l, const struct hls_playlist *p)
{
    bool goes_back = p->end < l->playlist.end;
    if (goes_back && p->end > l->playlist.first && ++l->stale_reloads < STALE_RELOADS) {
        return false;
    }
    l->stale_reloads = 0;
    l->has_advanced =
        l->has_advanced || (l->has_begun && (p->end != l->playlist.end || p->has_ended));
    if (!l->has_begun || goes_back || l->next < p->first) {
        l->next = p->end - MIN(p->end - p->first, START_SEGMENTS);
        l->has_restarted = l->has_begun && goes_back;
        l->key_id = l->map_id = 0; /* other files may have the same names */
    }
    l->has_begun = true;
    return true;
}

/* False: it is no playlist. */
static bool take_playlist(struct hls *h, struct loader *l)
{
    struct hls_playlist p;
    bytes_put_u8(&l->body, 0);
    if (bytes_error(&l->body) != 0 || !hls_playlist_parse((char *)l->body.data, &p)) {
        return false;
    }
    l->playlist_failures = 0;
    if (p.variant != NULL) {
        take_master(h, l, &p);
        return true;
    }
    if (p.has_ended && !l->has_begun) { /* or each attempt would play its end again */
        fail(h, l, PULL_ENDED, "");
        return true;
    }
    h->has_variant = true;
    l->reload_ms = h->now_ms + MIN(p.target_ms / 2, 2000);
    if (find_place(l, &p)) {
        l->playlist = p;
        swap(&l->text, &l->body);
        memcpy(l->base, l->fetched_url, sizeof(l->base));
    }
    return true;
}

/* --- Segments --- */

static void decrypt(struct loader *l, const char *tag)
{
    uint8_t iv[BLOCK_BYTES] = {0};
    char text[40];
    struct bytes *b = &l->body;
    store_be64(iv + 8, l->next);
    if (line_attribute(tag, ',', "IV", text, sizeof(text)) && line_after(text, "0x") != NULL) {
        (void)line_hex(text + 2, iv, sizeof(iv));
    }
    struct AVAES *aes = b->len >= BLOCK_BYTES ? av_aes_alloc() : NULL;
    if (aes != NULL && av_aes_init(aes, l->key, 8 * BLOCK_BYTES, 1) == 0) {
        av_aes_crypt(aes, b->data, b->data, (int)(b->len / BLOCK_BYTES), iv, 1);
        b->len -= MIN(b->data[b->len - 1], BLOCK_BYTES);
    }
    av_free(aes);
}

static void note_audio(struct pull_output *output, const struct hls_segment *s)
{
    char text[ERROR_TEXT_MAX];
    if (s->has_audio) {
        pull_note(output, "");
    } else if (s->other_audio != NULL) {
        (void)str_shorten(text, sizeof(text),
                          "Its audio is %s, which is not supported. Set it to AAC.",
                          s->other_audio);
        pull_note(output, text);
    }
}

static bool take_segment(struct hls *h, struct loader *l, const struct hls_entry *e)
{
    struct hls_segment s;
    const struct bytes *whole = &l->body;
    size_t map_len = l->map.len;
    if (e->map[0] != '\0') {
        bytes_put(&l->map, l->body.data, l->body.len);
        whole = &l->map;
    }
    hls_segment_read(whole->data, whole->len, l->lane == 0,
                     l->lane == 1 || h->loaders[1].url[0] == '\0', &s);
    l->map.len = map_len;
    if (l->lane == 0 && !s.has_video && s.other_video != NULL) {
        pull_fail_codec(h->output, s.other_video);
    }
    note_audio(h->output, &s);
    if (list_empty(&s.frames)) {
        return false;
    }
    h->output->has_video = h->output->has_video || s.has_video;
    hls_player_add(&h->player, l->lane, &s, e->is_discontinuous || l->has_restarted);
    l->has_restarted = false;
    l->failures = 0;
    l->next++;
    return true;
}

/* False: it is unusable. */
static bool take_file(struct hls *h, struct loader *l, enum file file)
{
    if (file == FILE_PLAYLIST) {
        return take_playlist(h, l);
    }
    const struct hls_entry *e = hls_playlist_entry(&l->playlist, l->next);
    if (l->body.len < BLOCK_BYTES) {
        return false;
    }
    if (file == FILE_KEY) {
        memcpy(l->key, l->body.data, BLOCK_BYTES);
        l->key_id = id_of(e->key);
        return true;
    }
    if (e->key[0] != '\0' && memcmp(l->body.data + 4, "ftyp", 4) != 0) {
        decrypt(l, e->key);
    }
    if (file == FILE_SEGMENT) {
        return take_segment(h, l, e);
    }
    swap(&l->map, &l->body);
    l->map_id = id_of(e->map);
    return true;
}

/* --- Answers --- */

static void on_failure(struct hls *h, struct loader *l, enum file file, unsigned status)
{
    unsigned *failures = file == FILE_PLAYLIST ? &l->playlist_failures : &l->failures;
    l->retry_ms = h->now_ms + RETRY_MS;
    if (l->has_begun && ++*failures < FAILURES_MAX) {
        l->next +=
            file == FILE_SEGMENT && *failures % SEGMENT_TRIES == 0 && l->next + 1 < l->playlist.end;
    } else if (l->lane == 0 && status / 100 != 2) {
        pull_fail_status(h->output, status);
    } else if (file == FILE_PLAYLIST) {
        fail(h, l, PULL_PROTOCOL, "It is not an HLS playlist. Those mostly end in .m3u8.");
    } else {
        fail(h, l, PULL_FORMAT, "Its segments have neither video nor usable audio.");
    }
}

static void on_fetched(struct hls *h, struct loader *l, unsigned status)
{
    char location[SOURCE_URL_MAX];
    enum file file = l->fetching;
    l->fetching = FILE_NONE;
    if (status / 100 == 3 && l->body.len > 0 && l->redirects++ < REDIRECTS_MAX &&
        str_copy_n(location, sizeof(location), (const char *)l->body.data, l->body.len)) {
        fetch(h, l, file, l->fetched_url, location);
        return;
    }
    if (status == 200 && l->range.len > 0 && l->range.first < l->body.len) { /* the whole file */
        bytes_consume(&l->body, l->range.first);
        l->body.len = MIN(l->body.len, l->range.len);
    }
    if (status / 100 != 2 || !take_file(h, l, file)) {
        on_failure(h, l, file, status);
    }
}

void hls_receive(struct hls *h, const struct input_message *m)
{
    struct loader *l = &h->loaders[m->caller % HLS_LANES];
    unsigned type = m->type;
    if (l->fetching != FILE_NONE && type == PULL_WIRE_BODY) {
        bytes_put(&l->body, m->data, m->len);
    } else if (l->fetching != FILE_NONE && type == PULL_WIRE_FETCHED) {
        on_fetched(h, l, m->number);
    }
}

void hls_tick(struct hls *h, int64_t now_ms)
{
    const struct loader *variant = &h->loaders[0];
    int64_t ticks = (now_ms - h->now_ms) * TICKS_PER_MS;
    h->now_ms = now_ms;
    for (unsigned i = 0; i < HLS_LANES; i++) {
        load(h, &h->loaders[i]);
    }
    /* After stalls, or with a fast clock at the source, segments would expire unplayed. */
    if (variant->playlist.end > variant->next + 2) {
        ticks += ticks / 20;
    }
    /* A dead encoder leaves its playlist behind, and each attempt would play its end again. */
    uint32_t extra_ms = variant->has_advanced ? 0 : variant->playlist.target_ms;
    if (variant->has_advanced && (hls_player_play(&h->player, ticks) > 0 || h->player.waited > 0)) {
        h->played_ms = now_ms;
    }
    if (hls_player_has_ended(&h->player)) {
        pull_fail(h->output, PULL_ENDED, "");
    } else if (now_ms - h->played_ms > PULL_SILENT_MS + extra_ms) {
        pull_fail(h->output, PULL_SILENT, "");
    }
}

struct hls *hls_new(const struct source_address *address, struct pull_output *output,
                    int64_t now_ms)
{
    struct hls *h = calloc(1, sizeof(*h));
    if (h == NULL) {
        return NULL;
    }
    h->output = output;
    h->now_ms = h->played_ms = now_ms;
    hls_player_init(&h->player, &output->stream);
    for (unsigned i = 0; i < HLS_LANES; i++) {
        struct loader *l = &h->loaders[i];
        l->lane = i;
        bytes_init(&l->text, PULL_FETCH_MAX);
        bytes_init(&l->body, PULL_FETCH_MAX);
        bytes_init(&l->map, PULL_FETCH_MAX);
    }
    memcpy(h->loaders[0].url, address->url, sizeof(address->url));
    return h;
}

void hls_free(struct hls *h)
{
    if (h == NULL) {
        return;
    }
    for (unsigned i = 0; i < HLS_LANES; i++) {
        bytes_close(&h->loaders[i].text);
        bytes_close(&h->loaders[i].body);
        bytes_close(&h->loaders[i].map);
    }
    hls_player_close(&h->player);
    free(h);
}
