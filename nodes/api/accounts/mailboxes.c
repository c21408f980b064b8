#include "nodes/api/accounts/mailboxes.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fiber/routine.h"
#include "nodes/api/accounts/email.h"
#include "nodes/homes/homes.h"

#define COMPLETE       "complete" /* name of the record that ends the filling */
#define SLICE_RECORDS  32
#define POLL_US        2000000
#define WRITE_PAUSE_US 20000

void mailbox_normalise(const char *address, bool bare, char *out, size_t size)
{
    size_t n = 0;
    for (const char *at = address; *at != '\0' && n + 1 < size; at++) {
        if (bare && *at == '+' && strchr(at, '@') != NULL) {
            at = strchr(at, '@');
        }
        if (!isspace((unsigned char)*at)) {
            out[n++] = (char)tolower((unsigned char)*at);
        }
    }
    out[n] = '\0';
}

static void hash_of(const struct api *api, const char *address, char ret_hash[SEAL_HASH_SIZE])
{
    char normal[EMAIL_MAX + 2]; /* so that a longer text equals no address */
    mailbox_normalise(address, false, normal, sizeof(normal));
    seal_hash(&api->seal, "mailbox", normal, ret_hash);
}

static void name_of(const struct api *api, const char *address, const char *user,
                    char ret_name[PRIVATE_NAME_MAX + 1])
{
    char hash[SEAL_HASH_SIZE];
    hash_of(api, address, hash);
    (void)snprintf(ret_name, PRIVATE_NAME_MAX + 1, "%s.%s", hash, user);
}

/* False: the user has no verified address. */
static bool entry_of(struct api *api, const char *user, char ret_name[PRIVATE_NAME_MAX + 1])
{
    struct account_user u;
    char address[EMAIL_MAX + 1];
    if (accounts_user(api->node->views, user, &u) != 0 || !email_verified(api, &u, address)) {
        return false;
    }
    name_of(api, address, user, ret_name);
    return true;
}

void mailbox_start_set(struct api_request *req, const char *address, bool present)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateMailbox m = WEIR__PRIVATE_MAILBOX__INIT;
    m.present = present;
    name_of(req->api, address, req->user.name, name);
    if (private_at_level(req->views, VIEW_RULES_8)) {
        api_start_submit(req, "e-mail", VIEW_PRIVATE, name, &m.base, 0);
    }
}

struct finding {
    struct api *api;
    char *user;
};

/* An entry may be outdated. 1: this is the second user. */
static int check_entry(void *data, const Weir__PrivateRecord *record)
{
    const struct finding *f = data;
    char name[PRIVATE_NAME_MAX + 1];
    const char *user = record->name + SEAL_HASH_SIZE;
    if (!entry_of(f->api, user, name) || strcmp(name, record->name) != 0) {
        return 0;
    }
    bool is_second = f->user[0] != '\0';
    (void)snprintf(f->user, NAME_LEN_MAX + 1, "%s", is_second ? "" : user);
    return is_second;
}

void mailbox_user(struct api *api, const char *address, char ret_user[NAME_LEN_MAX + 1])
{
    char hash[SEAL_HASH_SIZE];
    hash_of(api, address, hash);
    ret_user[0] = '\0';
    (void)private_each_of(api->node->views, PRIVATE_BODY(MAILBOX), hash, check_entry,
                          &(struct finding){api, ret_user});
}

/* --- Filling: passes over all addresses, until one finds nothing to add --- */

struct mailbox_filler {
    struct api *api;
    struct routine routine;
};

struct pass {
    struct api *api;
    unsigned n_added;
};

static bool has_entry(struct views *views, const char *name)
{
    Weir__PrivateRecord *r = NULL;
    int rc = private_get(views, PRIVATE_BODY(MAILBOX), name, &r);
    weir__private_record__free_unpacked(r, NULL);
    return rc == 0;
}

static void add_entry(const struct node *node, const char *name)
{
    Weir__PrivateMailbox m = WEIR__PRIVATE_MAILBOX__INIT;
    m.present = true;
    node_submit_detached(node, VIEW_PRIVATE, name, &m.base);
}

static int fill_one(void *data, const Weir__PrivateRecord *record)
{
    struct pass *pass = data;
    char user[NAME_LEN_MAX + 1], name[PRIVATE_NAME_MAX + 1];
    (void)snprintf(user, sizeof(user), "%.*s", (int)strcspn(record->name, "."), record->name);
    if (entry_of(pass->api, user, name) && !has_entry(pass->api->node->views, name)) {
        add_entry(pass->api->node, name);
        pass->n_added++;
    }
    return 0;
}

static int await_views(struct views *views)
{
    while (!views_current(views) || !private_at_level(views, VIEW_RULES_8)) {
        const int rc = fiber_sleep(POLL_US);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* True: the view says that the filling is complete. */
static bool run_pass(struct api *api)
{
    struct views *views = api->node->views;
    struct pass pass = {.api = api};
    struct private_place place = {0};
    while (await_views(views) == 0) {
        if (has_entry(views, COMPLETE)) {
            return true;
        }
        const unsigned n_before = pass.n_added;
        int rc = private_slice(views, PRIVATE_BODY(EMAIL), &place, SLICE_RECORDS, fill_one, &pass);
        if (rc == 0 && pass.n_added == 0) {
            add_entry(api->node, COMPLETE);
        }
        if (rc <= 0 || fiber_sleep(pass.n_added > n_before ? WRITE_PAUSE_US : 0) != 0) {
            return false;
        }
    }
    return false;
}

static void fill(void *filler)
{
    struct mailbox_filler *f = filler;
    if (!run_pass(f->api)) {
        routine_start(&f->routine, POLL_US);
    }
}

int mailbox_filler_new(struct api *api, struct mailbox_filler **ret_filler, struct error *err)
{
    struct mailbox_filler *f = calloc(1, sizeof(*f));
    if (f == NULL || routine_init(api->node->env, &f->routine, "mailboxes", fill, f) != 0) {
        free(f);
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    f->api = api;
    uint64_t rank = homes_rank(api->node->homes, HOMES_DIRECTORY, 0);
    routine_start(&f->routine, POLL_US * (1 + rank));
    *ret_filler = f;
    return 0;
}

void mailbox_filler_free(struct mailbox_filler *f)
{
    if (f != NULL) {
        routine_close(&f->routine, NULL, NULL);
        free(f);
    }
}
