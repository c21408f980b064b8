/* What the operator of a new site has still to do. Nothing is stored: each state follows from the
 * settings. */
#include <string.h>

#include "nodes/api/request.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/policy/policy.h"
#include "views/accounts/audience.h"
#include "views/accounts/groups.h"

static bool is_set(const struct node *node, const char *name)
{
    struct site_value value;
    return site_setting_get(node, name, &value);
}

static int stop_at_open_channel(void *unused, const struct account_channel *channel)
{
    (void)unused;
    return !channel->closed && !channel->trashed;
}

static int stop_at_group(void *unused, const struct account_group *group)
{
    (void)unused;
    (void)group;
    return 1;
}

static json_t *add_step(json_t *steps, const char *name, bool is_done, bool is_optional)
{
    steps =
        json_with_element(steps, JSON_OBJECT(JSON_TEXT("name", name), JSON_FLAG("done", is_done),
                                             JSON_FLAG("optional", is_optional)));
    return steps;
}

static int add_steps(const struct api_request *req, bool is_school, json_t *all)
{
    const struct node *node = req->node;
    struct account_audience site;
    int rc = accounts_audience(req->views, "", &site);
    if (rc != 0) {
        return rc;
    }
    int channels = accounts_channels(req->views, stop_at_open_channel, NULL);
    if (channels < 0) {
        return channels;
    }
    bool has_pages = is_set(node, "page.terms") && is_set(node, "page.privacy");
    bool has_signup = is_set(node, "signup") || policy_signup(node) != CONFIG_SIGNUP_CLOSED;
    json_t *steps = add_step(json_incref(all), "look", is_set(node, "name"), false);
    steps = add_step(steps, "pages", has_pages, false);
    steps = add_step(steps, "signup", has_signup, false);
    if (is_school) {
        steps = add_step(steps, "group",
                         accounts_groups_of(req->views, "", stop_at_group, NULL) > 0, true);
    } else {
        steps = add_step(steps, "prices", req->api->payments != NULL, true);
    }
    steps = add_step(steps, "channel", channels > 0, false);
    steps = add_step(steps, "privacy", audience_is_protected(site.level), !is_school);
    steps = add_step(steps, "mail", node->config->mail_server[0] != '\0', true);
    rc = steps != NULL ? 0 : WEIR_ENOMEM;
    json_decref(steps);
    return rc;
}

static void get_first_steps(struct api_request *req)
{
    struct site_value purpose;
    bool has_purpose = site_setting_get(req->node, "purpose", &purpose);
    json_t *steps = json_array();
    int rc = add_steps(req, strcmp(purpose.text, "school") == 0, steps);
    api_reply_query(req, rc, "channels",
                    JSON_OBJECT(JSON_TAKE("steps", steps),
                                JSON_TEXT_IF_ANY("purpose", has_purpose ? purpose.text : NULL)));
}

const struct endpoint api_first_steps[] = {
    API_ROW("GET", "/api/admin/first-steps", API_OPERATOR, AT_ANY, UNCACHED, get_first_steps, NULL,
            "FirstSteps", "what a new site needs, and whether it is done"),
    {0},
};
