/* The endpoints of a channel's statistics. */
#include <stdlib.h>
#include <string.h>

#include "nodes/api/list.h"
#include "nodes/api/request.h"
#include "nodes/api/statistics/page.h"
#include "nodes/runtime/json/build.h"

#define PAGE_DEFAULT      100
#define CURSOR_DIGITS_MAX 18

static int write_periods(struct statistics_page *page)
{
    const bool shows_income = !page->list->req->who.has_narrow_scope;
    int rc = 0;
    while (rc == 0 && page->list->n < page->n) {
        const struct period *p = &page->periods[page->list->n];
        json_t *more = JSON_OBJECT(JSON_INT("follows", p->follows),
                                   JSON_WHEN(shows_income, JSON_SHARE("income", p->income)));
        if (json_object_update_new(p->item, more) != 0) {
            return WEIR_ENOMEM;
        }
        rc = api_list_add(page->list, json_incref(p->item), p->cursor);
    }
    return rc;
}

/* Each stage begins a new slice. */
static int run_stage(struct api_list *list)
{
    struct statistics_page *page = list->state;
    int rc = (*page->stage)(page);
    if (rc != 0) {
        return rc;
    }
    page->stage++;
    return *page->stage != NULL;
}

static void release_page(void *data)
{
    struct statistics_page *page = data;
    for (size_t i = 0; i < page->n; i++) {
        json_decref(page->periods[i].item);
        json_decref(page->periods[i].income);
    }
    free(page);
}

/* NULL: it was answered. */
static struct statistics_page *page_new(struct api_request *req, const char *what,
                                        const statistics_stage *stages)
{
    if (!api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_10)) {
        return NULL;
    }
    struct api_list *list = api_list_new_paged(req, what, run_stage);
    if (list == NULL) {
        return NULL;
    }
    const size_t digits = strspn(list->cursor, "0123456789");
    if (list->cursor[digits] != '\0' || digits > CURSOR_DIGITS_MAX) {
        API_MALFORMED(req, "after", "`next` of the page before was expected");
        return NULL;
    }
    list->limit = list->limit == 0 ? PAGE_DEFAULT : list->limit;
    struct statistics_page *page =
        calloc(1, sizeof(*page) + (list->limit + 1) * sizeof(page->periods[0]));
    if (page == NULL) {
        (void)api_check(req, WEIR_ENOMEM, what);
        return NULL;
    }
    page->list = list;
    page->stage = stages;
    page->next = digits > 0 ? strtoll(list->cursor, NULL, 10) : INT64_MAX;
    memcpy(list->channel, req->name, sizeof(list->channel));
    list->state = page;
    return api_own(req, page, release_page);
}

static void get_broadcasts(struct api_request *req)
{
    static const statistics_stage stages[] = {statistics_find_broadcasts, statistics_count_follows,
                                              statistics_broadcast_income, write_periods, NULL};
    if (!api_find_channel(req, NULL)) {
        return;
    }
    const struct statistics_page *page = page_new(req, "broadcasts", stages);
    if (page != NULL) {
        api_list_send(page->list);
    }
}

static void get_months(struct api_request *req)
{
    static const statistics_stage stages[] = {statistics_find_months, statistics_count_follows,
                                              statistics_month_income, write_periods, NULL};
    struct account_channel channel;
    if (!api_find_channel(req, &channel)) {
        return;
    }
    struct statistics_page *page = page_new(req, "months", stages);
    if (page != NULL) {
        const int64_t next_month = statistics_month_of(api_now_ms(req)) + 1;
        page->first_month = statistics_month_of(channel.created_ms);
        page->next = page->next < next_month ? page->next : next_month;
        api_list_send(page->list);
    }
}

const struct endpoint api_statistics[] = {
    API_ROW("GET", "/api/channels/NAME/statistics/broadcasts", API_OWNER, AT_HOME, UNCACHED,
            get_broadcasts, TAKES(PAGE_FIELDS), "Paged & {broadcasts: BroadcastFigures[]}",
            "watch time, viewers, follows and income of each broadcast", .catch_up = WITH_LIFECYCLE,
            .scopes = "read"),
    API_ROW("GET", "/api/channels/NAME/statistics/months", API_OWNER, AT_HOME, UNCACHED, get_months,
            TAKES(PAGE_FIELDS), "Paged & {months: MonthFigures[]}",
            "watch time, viewers, follows and income of each month", .catch_up = WITH_LIFECYCLE,
            .scopes = "read"),
    {0},
};
