/* What the operator of a new site has still to do. Nothing is stored: each state follows from the
 * settings. */
#include "nodes/api/request.h"
#include "nodes/site/policy/policy.h"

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

static json_t *step_json(const char *name, bool is_done, bool is_optional)
{
    return json_pack("{s:s, s:b, s:b}", "name", name, "done", is_done, "optional", is_optional);
}

static void get_first_steps(struct api_request *req)
{
    const struct node *node = req->node;
    bool has_pages = is_set(node, "page.terms") && is_set(node, "page.privacy");
    bool has_signup = is_set(node, "signup") || policy_signup(node) != CONFIG_SIGNUP_CLOSED;
    int found = accounts_channels(req->views, stop_at_open_channel, NULL);
    api_reply_query(
        req, found < 0 ? found : 0, "channels",
        json_pack("{s:[o, o, o, o, o]}", "steps", step_json("look", is_set(node, "name"), false),
                  step_json("pages", has_pages, false), step_json("signup", has_signup, false),
                  step_json("prices", req->api->payments != NULL, true),
                  step_json("channel", found > 0, false)));
}

const struct endpoint api_first_steps[] = {
    API_ROW("GET", "/api/admin/first-steps", API_OPERATOR, AT_ANY, UNCACHED, get_first_steps, NULL,
            "FirstSteps", "what a new site needs, and whether it is done"),
    {0},
};
