#include "nodes/program/certificates/files.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "clients/cli/admin.h"
#include "net/json/grow.h"
#include "nodes/commands/https/folder.h"

json_t *certificate_files_read(const char *data_dir, json_t *texts)
{
    static const struct {
        const char *member, *file;
    } parts[] = {{"key", "cert.key"}, {"cert", "cert.pem"}, {"plan", HTTPS_PLAN_FILE}};
    const struct machine_path folder = machine_path(data_dir, "https");
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        char *text = https_read_file(folder.text, parts[i].file, NULL);
        if (text != NULL && utf8_valid(text, strlen(text))) {
            texts = json_with_field(texts, parts[i].member, json_string(text));
        }
        free(text);
    }
    return texts;
}

static int take_plan(const char *data_dir, const char *text, struct error *err)
{
    struct https_plan newest = {0};
    https_offer_plan(data_dir, &newest);
    if (!https_plan_offer(&newest, text)) {
        return 0;
    }
    return https_write_file(machine_path(data_dir, "https").text, HTTPS_PLAN_FILE, text, err);
}

static bool has_name(const struct issued *issued, const char *name)
{
    return acme_names_have(&issued->certificate.names, name);
}

/* An operator may have given each node a certificate of its own. */
static bool is_successor(const struct issued *offered, const struct issued *own, const char *site)
{
    if (offered->authority[0] == '\0' || offered->ordered_s <= own->ordered_s) {
        return false;
    }
    bool is_related = own->chain[0] == '\0' || has_name(offered, site);
    for (unsigned i = 0; i < own->certificate.names.n; i++) {
        is_related = is_related || has_name(offered, own->certificate.names.at[i]);
    }
    return is_related;
}

int certificate_files_take(const char *data_dir, const struct certificate_offer *offer,
                           bool *ret_is_replaced, struct error *err)
{
    const char *site = offer->protected_host;
    struct issued own = {0};
    struct issued offered = {0};
    int rc = take_plan(data_dir, admin_text(offer->texts, "plan"), err);
    if (rc != 0 || json_object_get(offer->texts, "cert") == NULL) {
        return rc;
    }
    https_offer(https_in_data(data_dir), NULL, &own);
    bool is_pair = issued_offer(&offered, NULL, admin_text(offer->texts, "cert"),
                                admin_text(offer->texts, "key"));
    if (offer->is_from_peer && !is_successor(&offered, &own, site)) {
        return 0;
    }
    if (!is_pair) {
        return error_set(err, WEIR_EINVAL, "expected a certificate and its key");
    }
    if (has_name(&own, site) && !has_name(&offered, site) &&
        !admin_flag(offer->texts, "may_lack_site")) {
        return error_set(err, WEIR_EEXISTS,
                         "this node keeps its certificate, because the new one lacks %s of its "
                         "site.url",
                         site);
    }
    /* Older commands send it in every run. Unchanged files cause no reload. */
    if (strcmp(own.chain, offered.chain) == 0) {
        return 0;
    }
    rc = https_store(https_in_data(data_dir), &offered, err);
    if (rc == 0) {
        *ret_is_replaced = true;
    }
    return rc;
}
