/* weir access add, password, remove and quota */
#include <math.h>
#include <string.h>
#include <strings.h>

#include "clients/cli/access/access.h"
#include "clients/cli/json.h"
#include "clients/cli/login.h"
#include "clients/cli/plan/amount.h"
#include "proto/scram.h"

#define RANDOM_PASSWORD_BYTES 20
#define RATE_TEXT_SIZE        32

struct arguments {
    struct cli_cluster cluster;
    const char *new_password_path;
    Weir__AccessUserChange change;
};

/* As in 1500, 500k and 10 MB/s. */
static bool parse_rate(const char *text, double *ret_bytes_per_s)
{
    char amount[RATE_TEXT_SIZE];
    double kilobytes = 0;
    size_t len = strcspn(text, "/");
    if (len >= sizeof(amount) || (text[len] != '\0' && strcasecmp(text + len, "/s") != 0)) {
        return false;
    }
    (void)snprintf(amount, sizeof(amount), "%.*s", (int)len, text);
    if (amount_parse(amount, "B", ret_bytes_per_s)) {
        return true;
    }
    bool is_valid = amount_parse(amount, "kB", &kilobytes);
    *ret_bytes_per_s = kilobytes * 1000;
    return is_valid;
}

static uint64_t rate_of(const struct cli_parser *p, const char *text)
{
    double rate = 0;
    if (strcasecmp(text, "none") == 0) {
        return 0;
    }
    if (!parse_rate(text, &rate) || rate < 1 || rate > ACCESS_QUOTA_MAX) {
        cli_refuse(p, "%s: expected bytes per second, such as 500k or 10M, or none; not '%s'",
                   p->row->name, text);
    }
    return (uint64_t)llround(rate);
}

static void take_produce(struct cli_parser *p, char *text)
{
    struct arguments *a = p->args;
    a->change.sets_produced = true;
    a->change.produced_bytes_per_s = rate_of(p, text);
}

static void take_fetch(struct cli_parser *p, char *text)
{
    struct arguments *a = p->args;
    a->change.sets_fetched = true;
    a->change.fetched_bytes_per_s = rate_of(p, text);
}

static void check_quota(struct cli_parser *p)
{
    const struct arguments *a = p->args;
    if (!a->change.sets_produced && !a->change.sets_fetched) {
        cli_refuse(p, "--produce or --fetch is missing");
    }
}

static void init_arguments(const struct cli_call *call)
{
    struct arguments *a = call->args;
    weir__access_user_change__init(&a->change);
}

#define CLI_ARGS struct arguments
static const struct cli_option user_options[] = {
    {"USER", CLI_TEXT(change.name), .take = access_take_user},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

static const struct cli_option password_options[] = {
    {"--new-password-file", "FILE",
     "Holds the password; - is standard input (default: a random one, which is printed)",
     CLI_TEXT(new_password_path)},
    {.table = user_options},
    {0},
};

static const struct cli_option quota_options[] = {
    {"--produce", "RATE", "Bytes per second, such as 500k or 10M; or none", .take = take_produce},
    {"--fetch", "RATE", "Bytes per second that the user may read, or none", .take = take_fetch},
    {.check = check_quota},
    {.table = user_options},
    {0},
};

static enum cli_exit send_user(struct ask *ask, Weir__AccessUserChange *user)
{
    Weir__AccessChange m = WEIR__ACCESS_CHANGE__INIT;
    m.users = &user;
    m.n_users = 1;
    return access_send_change(ask, &m, NULL);
}

/* --- Passwords --- */

/* The password itself never leaves this process. */
static enum cli_exit send_keys(struct ask *ask, Weir__AccessUserChange change, const char *password)
{
    struct scram_keys keys[SCRAM_HASHES];
    Weir__AccessKeys messages[SCRAM_HASHES], *list[SCRAM_HASHES];
    for (enum scram_hash hash = SCRAM_SHA256; hash <= SCRAM_SHA512; hash++) {
        struct scram_keys *k = &keys[hash - 1];
        *k = (struct scram_keys){.iterations = SCRAM_ITERATIONS_MIN, .salt_len = SCRAM_SALT_SIZE};
        env_random(blocking_env(), k->salt, k->salt_len);
        scram_keys_from_password(hash, password, k);
        list[hash - 1] = &messages[hash - 1];
        access_keys_to_message(hash, k, list[hash - 1]);
    }
    change.keys = list;
    change.n_keys = SCRAM_HASHES;
    return send_user(ask, &change);
}

static enum cli_exit set_random_password(struct ask *ask, const struct arguments *a)
{
    uint8_t random[RANDOM_PASSWORD_BYTES];
    char password[2 * sizeof(random) + 1];
    if (!cli_output_ready()) {
        return CLI_FAILED;
    }
    env_random(blocking_env(), random, sizeof(random));
    (void)sodium_bin2hex(password, sizeof(password), random, sizeof(random));
    enum cli_exit rv = send_keys(ask, a->change, password);
    if (rv != CLI_OK) {
        return rv;
    }
    if (a->cluster.json) {
        return cli_print_json(
            json_pack("{s:s, s:s}", "user", a->change.name, "password", password));
    }
    printf("%s\n", password);
    return CLI_OK;
}

static enum cli_exit set_given_password(struct ask *ask, const struct arguments *a,
                                        const char *password)
{
    enum cli_exit rv = send_keys(ask, a->change, password);
    return rv == CLI_OK ? access_print_done(&a->cluster, a->change.name, "password set") : rv;
}

static int set_password(struct arguments *a, Weir__AccessUserChange__Expect expect)
{
    char given[CLI_PASSWORD_SIZE] = "";
    struct ask ask;
    a->change.expect = expect;
    enum cli_exit rv = cli_cluster_resolve(&a->cluster);
    if (rv == CLI_OK && a->new_password_path != NULL) {
        rv = cli_password_of_file(a->new_password_path, given);
    }
    rv = rv == CLI_OK ? ask_open(&ask, &a->cluster) : rv;
    if (rv == CLI_OK) {
        rv = given[0] != '\0' ? set_given_password(&ask, a, given) : set_random_password(&ask, a);
        ask_close(&ask);
    }
    return (int)rv;
}

static int run_add(const struct cli_call *call)
{
    return set_password(call->args, WEIR__ACCESS_USER_CHANGE__EXPECT__NEW);
}

const struct cli_command access_add_command = {
    .name = "add",
    .summary = "create a user of the log, and print its password",
    .doc = "Create a user of the log, for Kafka's clients and Weir's. It has no rights yet. The "
           "password is shown only once.",
    CLI_OPTIONS(password_options),
    .hides_arguments = true,
    .init = init_arguments,
    .run = run_add,
};

static int run_password(const struct cli_call *call)
{
    return set_password(call->args, WEIR__ACCESS_USER_CHANGE__EXPECT__EXISTING);
}

const struct cli_command access_password_command = {
    .name = "password",
    .summary = "give a user another password",
    .doc = "Give a user of the log another password. Its connections are closed.",
    CLI_OPTIONS(password_options),
    .hides_arguments = true,
    .init = init_arguments,
    .run = run_password,
};

/* --- The others --- */

static enum cli_exit finish(struct ask *ask, struct arguments *a, const char *done)
{
    enum cli_exit rv = send_user(ask, &a->change);
    return rv == CLI_OK ? access_print_done(&a->cluster, a->change.name, done) : rv;
}

static enum cli_exit run_remove(struct ask *ask, void *args)
{
    struct arguments *a = args;
    a->change.remove = true;
    return finish(ask, a, "removed");
}

const struct cli_command access_remove_command = {
    .name = "remove",
    .summary = "remove a user with its rights",
    .doc = "Remove a user of the log, with its rights and quotas. Its connections are closed.",
    CLI_OPTIONS(user_options),
    .hides_arguments = true,
    .init = init_arguments,
    ASK_RUN(run_remove),
};

static enum cli_exit run_quota(struct ask *ask, void *args)
{
    struct arguments *a = args;
    if (strcmp(a->change.name, ACCESS_EVERY) != 0) {
        a->change.expect = WEIR__ACCESS_USER_CHANGE__EXPECT__EXISTING;
    }
    return finish(ask, a, "quota set");
}

const struct cli_command access_quota_command = {
    .name = "quota",
    .summary = "limit the bytes that a user produces or fetches",
    .doc = "Limit the bytes of a user on each shard of each node. The quotas of '*' apply to each "
           "user without its own.",
    CLI_OPTIONS(quota_options),
    .hides_arguments = true,
    .init = init_arguments,
    ASK_RUN(run_quota),
};
