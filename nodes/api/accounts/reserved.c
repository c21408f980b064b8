/* Names that a new channel can't take. A channel's page is /NAME, so it would hide a route or a
 * page of the site, or of a later version. Existing channels are not checked and keep working. */
#include <stdlib.h>
#include <string.h>

#include "nodes/api/accounts/reserved.h"

const char *const api_page_names[] = {
    "about",      "abuse",         "account",    "accounts",  "admin",     "api",
    "app",        "apps",          "assets",     "auth",      "blog",      "broadcast",
    "broadcasts", "browse",        "categories", "category",  "channel",   "channels",
    "chat",       "clip",          "clips",      "contact",   "dashboard", "directory",
    "discover",   "dmca",          "dock",       "docs",      "download",  "downloads",
    "earnings",   "embed",         "enter",      "eventsub",  "explore",   "faq",
    "favicon",    "feed",          "feeds",      "following", "go_live",   "golive",
    "healthz",    "helix",         "help",       "hls",       "home",      "imprint",
    "index",      "internal",      "invite",     "irc",       "legal",     "login",
    "logout",     "media",         "messages",   "metrics",   "moderate",  "moderation",
    "moderator",  "notifications", "oauth",      "oauth2",    "offline",   "overlay",
    "overlays",   "password",      "payments",   "popout",    "privacy",   "profile",
    "public",     "readyz",        "register",   "report",    "reports",   "reset",
    "robots",     "rss",           "search",     "security",  "session",   "sessions",
    "settings",   "signin",        "signout",    "signup",    "sitemap",   "static",
    "status",     "stream",        "streams",    "studio",    "subscribe", "subscriptions",
    "support",    "terms",         "token",      "tokens",    "tos",       "upload",
    "uploads",    "user",          "users",      "verify",    "video",     "videos",
    "vod",        "vods",          "watch",      "webhook",   "webhooks",  "well_known",
    "ws",
};
const size_t api_n_page_names = sizeof(api_page_names) / sizeof(api_page_names[0]);

static int compare(const void *name, const void *entry)
{
    return strcmp(name, *(const char *const *)entry);
}

bool api_name_is_page(const char *name)
{
    return bsearch(name, api_page_names, api_n_page_names, sizeof(api_page_names[0]), compare) !=
           NULL;
}

bool api_name_is_reserved(const char *name)
{
    return api_name_is_page(name) || strcmp(name, "operator") == 0 || strcmp(name, "setup") == 0 ||
           strcmp(name, "staff") == 0 || strcmp(name, "whip") == 0;
}
