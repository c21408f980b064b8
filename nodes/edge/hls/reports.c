#include "nodes/edge/hls/reports.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "media/package/rendition.h"
#include "nodes/edge/hls/variants.h"

struct listing {
    const struct lifecycle_channel *channel;
    const struct edge_reporter *reporter;
    const char *video_folder, *other_folder; /* relative to the reporter */
    struct edge_reports *reports;
};

/* A program that loads video with its audio is told of the same kind of playlist. */
static const char *video_folder_for(const struct lifecycle_channel *c,
                                    const struct edge_reporter *reporter)
{
    const bool is_muxed = reporter->form == EDGE_FORM_STORED && rendition_has_video(reporter->name);
    return reporter->is_split || is_muxed || !edge_live_is_split(c) ? "" : "split/";
}

/* The rendition whose end a report of `r` names; NULL: none. A paused one resumes with the source's
 * numbers. */
static const struct lifecycle_rendition *reported_for(const struct lifecycle_channel *c,
                                                      const struct lifecycle_rendition *r)
{
    if (r->is_paused) {
        r = edge_rendition_stale(c, r) ? NULL : lifecycle_rendition_by_id(c, 0);
    }
    return r != NULL && r->n_segments > 0 && lifecycle_rendition_current(c, r) ? r : NULL;
}

/* Reports the playlist `name`, which lists the segments of `r`. */
static void add_report(const struct listing *l, const char *name,
                       const struct lifecycle_rendition *r)
{
    const bool is_own = l->reporter->form == EDGE_FORM_STORED && !strcmp(name, l->reporter->name);
    const struct lifecycle_rendition *reported = is_own ? NULL : reported_for(l->channel, r);
    if (reported == NULL) {
        return;
    }
    const bool is_text = rendition_of(name).kind == RENDITION_CAPTIONS;
    const unsigned n_listed = is_text ? edge_complete_segments(reported) : reported->n_segments;
    if (n_listed == 0 || reported->segments[n_listed - 1]->msn < l->channel->floor_msn) {
        return;
    }
    const struct lifecycle_segment *last = reported->segments[n_listed - 1];
    struct edge_reports *reports = l->reports;
    assert(reports->n < EDGE_REPORTS_MAX);
    char *uri = reports->uris[reports->n];
    (void)snprintf(uri, EDGE_REPORT_URI_SIZE, "%s%s.m3u8",
                   rendition_has_video(name) ? l->video_folder : l->other_folder, name);
    reports->list[reports->n++] = (struct playlist_report){
        .uri = uri, .last_msn = last->msn, .last_part = last->n_parts - 1, .is_text = is_text};
}

/* Reports are only hints, so a failure of the views omits these. */
static void add_texts(const struct edge *e, const struct listing *l)
{
    const struct lifecycle_channel *c = l->channel;
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    struct edge_texts texts;
    if (source == NULL || edge_texts_live(e, c->name, c->since_ms, &texts) != 0) {
        return;
    }
    for (unsigned i = 0; i < texts.languages.n; i++) {
        char name[EDGE_RENDITION_MAX + 1];
        (void)snprintf(name, sizeof(name), "%s%s", texts.prefix, texts.languages.tags[i]);
        add_report(l, name, source);
    }
}

void edge_reports_list(const struct edge *e, const struct lifecycle_channel *c,
                       const struct edge_reporter *reporter, struct edge_reports *ret_reports)
{
    ret_reports->n = 0;
    if (edge_form_is_for_tv(reporter->form)) {
        return;
    }
    const struct listing listing = {.channel = c,
                                    .reporter = reporter,
                                    .video_folder = video_folder_for(c, reporter),
                                    .other_folder = reporter->is_split ? "../" : "",
                                    .reports = ret_reports};
    for (unsigned i = 0; i < c->n_renditions; i++) {
        add_report(&listing, c->renditions[i]->name, c->renditions[i]);
    }
    add_texts(e, &listing);
}
