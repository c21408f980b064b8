/* The chapters of a recording. A chapter lasts until the next mark. Readers compare it with the
 * cuts, so cuts of earlier releases count too. A removed chapter keeps an empty mark, or else the
 * chapter before it could grow out of its cut. */
#include <string.h>

#include "views/recording/details.h"
#include "views/recording/priv.h"

#define FIRST_CHAPTER_MS 5000 /* a title that is set this early counts from the start */
#define AUTHORED_RULES   VIEW_RULES_16

struct chapter {
    int64_t at_ms;
    const char *title, *category;
    enum { CHAPTER_SHOWN, CHAPTER_CUT, CHAPTER_REMOVED } state;
};

struct chapter_walk {
    const struct recording *r;
    int64_t end_ms; /* of the next one to visit */
    int (*visit)(void *data, const struct chapter *chapter);
    void *data;
};

static bool lies_in_cut(const struct recording *r, int64_t from_ms, int64_t to_ms)
{
    for (unsigned i = 0; i < r->n_cuts && r->cuts[i].from.position_us / 1000 <= from_ms; i++) {
        if (to_ms <= r->cuts[i].to.position_us / 1000) {
            return true;
        }
    }
    for (unsigned i = 0; i < r->n_ahead && r->ahead[i].from_us / 1000 <= from_ms; i++) {
        if (to_ms <= r->ahead[i].to_us / 1000) {
            return true;
        }
    }
    return false;
}

static int visit_mark(void *data, const struct stored_key *kv)
{
    struct chapter_walk *w = data;
    struct chapter chapter = {stored_number(kv, "position_ms"), "", "", CHAPTER_REMOVED};
    struct cursor c;
    cursor_init(&c, kv->value, kv->value_len);
    if (kv->value_len > 0) {
        chapter.title = text_borrow(&c);
        chapter.category = text_borrow(&c);
        chapter.state = lies_in_cut(w->r, chapter.at_ms, w->end_ms) ? CHAPTER_CUT : CHAPTER_SHOWN;
    }
    w->end_ms = chapter.at_ms;
    return cursor_ok(&c) ? w->visit(w->data, &chapter) : WEIR_ECORRUPT;
}

/* Newest first. */
static int walk(struct recording *r, int (*visit)(void *data, const struct chapter *chapter),
                void *data)
{
    struct recording_span whole = {0};
    int rc = r->n_cuts > 0 ? recording_whole(r, &whole) : 0;
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    struct chapter_walk w = {r, whole.to.position_us / 1000, visit, data};
    const struct view_range all = {KEY(recording_chapter_marks, r->channel, r->id),
                                   .reverse = true};
    return view_scan_range(r->txn, all, visit_mark, &w);
}

/* --- Queries --- */

struct listing {
    recording_chapter_cb cb;
    void *data;
};

static int list_shown(void *data, const struct chapter *c)
{
    const struct listing *l = data;
    return c->state == CHAPTER_SHOWN ? l->cb(l->data, c->at_ms, c->title, c->category) : 0;
}

int recording_chapters(struct recording *r, recording_chapter_cb cb, void *data)
{
    return walk(r, list_shown, &(struct listing){cb, data});
}

int recording_chapter_is_authored(const struct recording *r, int64_t at_ms)
{
    struct cursor c;
    const int rc = view_read(r->txn, KEY(recording_chapter_marks, r->channel, r->id, at_ms), &c);
    if (rc != 0) {
        return rc;
    }
    (void)text_borrow(&c);
    (void)text_borrow(&c);
    return cursor_left(&c) > 0 && cursor_u8(&c) == 1;
}

struct retitling {
    struct lifecycle_info *info;
    bool is_title_cut, is_category_cut;
};

/* The last chapter has given the recording its texts, unless somebody has renamed it. */
static int compare_last(void *data, const struct chapter *c)
{
    struct retitling *t = data;
    t->is_title_cut = c->state == CHAPTER_CUT && strcmp(c->title, t->info->title) == 0;
    t->is_category_cut = c->state == CHAPTER_CUT && strcmp(c->category, t->info->category) == 0;
    return 1;
}

static int replace_texts(void *data, int64_t position_ms, const char *title, const char *category)
{
    const struct retitling *t = data;
    (void)position_ms;
    if (t->is_title_cut) {
        text_copy(t->info->title, sizeof(t->info->title), title);
    }
    if (t->is_category_cut) {
        text_copy(t->info->category, sizeof(t->info->category), category);
    }
    return 1;
}

int recording_hide_cut_texts(struct recording *r, struct lifecycle_info *info)
{
    struct retitling t = {.info = info};
    if (r->n_cuts == 0 || r->broadcast.ended_ms == 0) {
        return 0;
    }
    int rc = walk(r, compare_last, &t);
    if (t.is_title_cut || t.is_category_cut) {
        (void)replace_texts(&t, 0, "", "");
        rc = recording_chapters(r, replace_texts, &t);
    }
    return rc < 0 ? rc : 0;
}

/* --- The fold --- */

static int put_mark(struct lifecycle_fold *f, uint64_t id, int64_t at_ms, const char *title,
                    const char *category, bool is_authored)
{
    struct bytes b;
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    text_put(&b, title);
    text_put(&b, category);
    if (is_authored && fold_rules(f->txn) >= AUTHORED_RULES) {
        bytes_put_u8(&b, 1);
    }
    return view_put_bytes(f->txn, KEY(recording_chapter_marks, f->name, id, at_ms), &b);
}

int recording_put_chapter(struct lifecycle_fold *f, uint64_t id, int64_t at_ms, const char *title,
                          const char *category)
{
    return put_mark(f, id, at_ms, title, category, true);
}

int recording_add_chapter(struct lifecycle_fold *f, const Weir__BroadcastInfo *m)
{
    struct recording r = {.txn = f->txn, .channel = f->name, .id = m->broadcast_id};
    const Weir__PublishedEnd *end = lifecycle_published_if_valid(f, m->published);
    struct recording_span whole;
    int rc = recording_whole(&r, &whole);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    int64_t at_ms = whole.to.position_us / 1000;
    if (end != NULL && end->broadcast_id == r.id) {
        at_ms = (end->position_us + end->duration_us) / 1000;
    }
    at_ms = at_ms < FIRST_CHAPTER_MS ? 0 : at_ms;
    return put_mark(f, r.id, at_ms, m->title, m->category, false);
}

static int remove_chapter(const struct recording *r, int64_t at_ms)
{
    return view_write(r->txn, KEY(recording_chapter_marks, r->channel, r->id, at_ms), "", 0);
}

static int remove_last_if_cut(void *recording, const struct chapter *c)
{
    int rc = c->state == CHAPTER_CUT ? remove_chapter(recording, c->at_ms) : 0;
    return rc == 0 ? 1 : rc;
}

int recording_on_rename(struct fold_txn *txn, const char *channel, uint64_t id)
{
    struct recording r;
    int rc = recording_load(txn, channel, id, &r);
    if (rc == 0) {
        rc = walk(&r, remove_last_if_cut, &r);
    }
    return rc < 0 ? rc : 0;
}

static int is_shown_at(void *at_ms, const struct chapter *c)
{
    return c->at_ms == *(const int64_t *)at_ms && c->state == CHAPTER_SHOWN;
}

int recording_fold_chapter_delete(struct lifecycle_fold *f, const Weir__ChapterDelete *m)
{
    struct recording r;
    int64_t at_ms = m->at_ms;
    int rc = recording_of_record(f, m->broadcast_id, &r);
    if (rc != 0) {
        return rc;
    }
    rc = walk(&r, is_shown_at, &at_ms);
    if (rc != 1) {
        return rc < 0 ? rc : VERDICT_NOT_FOUND;
    }
    f->outcome->removed = true;
    return remove_chapter(&r, at_ms);
}

/* --- The owner's chapters --- */

bool recording_chapters_valid(Weir__Chapter *const *chapters, size_t n)
{
    int64_t earlier_ms = -1;
    for (size_t i = 0; i < n; i++) {
        if (chapters[i]->at_ms <= earlier_ms || chapters[i]->at_ms > RECORDING_MS_MAX ||
            !text_valid_within(chapters[i]->title, LIFECYCLE_TITLE_MAX)) {
            return false;
        }
        earlier_ms = chapters[i]->at_ms;
    }
    return n <= DETAILS_CHAPTERS_MAX;
}

static int delete_mark(void *data, const struct stored_key *kv)
{
    (void)data;
    return view_delete(kv->txn, kv->parts);
}

int recording_drop_late_chapters(struct lifecycle_fold *f, uint64_t id)
{
    struct lifecycle_broadcast b;
    const int rc = lifecycle_read_broadcast(f->txn, f->name, id, &b);
    if (rc != 0) {
        return rc;
    }
    const struct table_key *end = KEY(recording_chapter_marks, f->name, id, b.duration_us / 1000);
    const struct view_range late = {.prefix = KEY_PREFIX(end, 2), .from = end};
    return view_scan_range(f->txn, late, delete_mark, NULL);
}

/* Without its mark, the title of a cut chapter would return as that of the recording. */
static int store_shown_texts(struct lifecycle_fold *f, struct recording *r)
{
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    struct lifecycle_info info;
    struct lifecycle_viewers viewers;
    int rc = lifecycle_read_info(f->txn, f->name, r->id, &info, &viewers);
    if (rc == 0) {
        rc = recording_hide_cut_texts(r, &info);
    }
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    m.broadcast_id = r->id;
    m.title = info.title;
    m.category = info.category;
    m.viewers = viewers.now;
    return lifecycle_store_info(f, &m, f->record->append_ms);
}

/* A new chapter has the category of the old one in which it starts. */
struct inheritance {
    Weir__Chapter *const *chapters;
    size_t n_left;
    char categories[DETAILS_CHAPTERS_MAX][LIFECYCLE_CATEGORY_MAX + 1];
};

static int pass_on_category(void *data, const struct chapter *old)
{
    struct inheritance *h = data;
    while (old->state == CHAPTER_SHOWN && h->n_left > 0 &&
           h->chapters[h->n_left - 1]->at_ms >= old->at_ms) {
        h->n_left--;
        text_copy(h->categories[h->n_left], sizeof(h->categories[0]), old->category);
    }
    return 0;
}

int recording_replace_chapters(struct lifecycle_fold *f, struct recording *r,
                               const Weir__RecordingEdit *m)
{
    struct inheritance h = {.chapters = m->chapters, .n_left = m->n_chapters};
    if (!recording_chapters_valid(m->chapters, m->n_chapters)) {
        return VERDICT_MALFORMED;
    }
    if (r->broadcast.ended_ms == 0) {
        return VERDICT_ORDER;
    }
    int rc = walk(r, pass_on_category, &h);
    if (rc == 0 && r->n_cuts > 0) {
        rc = store_shown_texts(f, r);
    }
    if (rc != 0) {
        return rc;
    }
    rc = view_delete_all(f->txn, KEY(recording_chapter_marks, f->name, r->id));
    for (size_t i = 0; rc == 0 && i < m->n_chapters; i++) {
        const Weir__Chapter *c = m->chapters[i];
        rc = recording_put_chapter(f, r->id, c->at_ms, c->title, h.categories[i]);
    }
    return rc;
}
