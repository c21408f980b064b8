#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "config/environment.h"
#include "config/table.h"

#define SECRET "0123456789abcdef-secret"
#define NODE1  "n1 id=1 peer=localhost:1 broker=localhost:2 http=h:3 rtmp=h:4"
#define NODE2  "n2 id=2 peer=localhost:5 broker=localhost:6 http=h:7 rtmp=h:8"
#define FILE_TEXT                                                                                  \
    "node.name = n1\nnode.data = /data\ncluster.secret = the-secret-of-the-file\n"                 \
    "chat.rate_ms = 5\noidc.name = File\ncluster.node = " NODE1 "\nlog.topic = old partitions=1"

static struct config config;
static struct error err;

static void set(const char *name, const char *value)
{
    assert_int_equal(setenv(name, value, 1), 0);
}

static int clear(void **state)
{
    (void)state;
    return clearenv();
}

/* The path is valid until the next call. */
static const char *file_of(const char *data, size_t len)
{
    static char path[40];
    int fd = memfd_create("value", 0);
    assert_int_equal(write(fd, data, len), len);
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    return path;
}
#define FILE_OF(text) file_of(text, sizeof(text) - 1)

static int load(void)
{
    return config_load(FILE_OF(FILE_TEXT), &config, &err);
}

static void expect_error(const char *part)
{
    assert_int_equal(load(), WEIR_ECONFIG);
    if (strstr(err.text, part) == NULL || strstr(err.text, SECRET) != NULL) {
        fail_msg("expected '%s' and no secret in '%s'", part, err.text);
    }
    assert_int_equal(clearenv(), 0);
}

static void variables__replace_lines_of_the_file(void **state)
{
    (void)state;
    set("WEIR_CHAT_RATE_MS", "2s\n");
    set("WEIR_OIDC_NAME", "");
    set("WEIR_CLUSTER_NODE", NODE2 "; " NODE1 ";");
    set("WEIR_LOG_TOPIC", "a partitions=2\r\n# none\r\nb partitions=3\r\n");
    set("WEIR_MAIL_FROM", "Site #1 <a@example.org>");
    assert_int_equal(load(), 0);
    assert_int_equal(config.chat_rate_ms, 2000);
    assert_string_equal(config.oidc_name, "File");
    assert_int_equal(config.n_nodes, 2);
    assert_string_equal(config.nodes[0].name, "n2");
    assert_null(config_topic_named(&config, "old"));
    assert_int_equal(config_topic_named(&config, "b")->partitions, 3);
    assert_string_equal(config.mail_from, "Site #1 <a@example.org>");
    assert_int_equal(config.n_warnings, 0);
    set("WEIR_OIDC_NAME", "\"\"");
    assert_int_equal(load(), 0);
    assert_string_equal(config.oidc_name, "");
}

static void variables__have_one_option_each(void **state)
{
    (void)state;
    for (size_t i = 0; i < option_table_len; i++) {
        char name[80];
        int len = snprintf(name, sizeof(name), "WEIR_%s", option_table[i].name);
        for (char *p = name; p < name + len; p++) {
            if (*p >= 'a' && *p <= 'z') {
                *p = (char)(*p - 'a' + 'A');
            } else if (*p == '.') {
                *p = '_';
            }
        }
        set(name, "1");
        for (size_t k = 0; k < option_table_len; k++) {
            assert_int_equal(config_environment_has(option_table[k].name), i == k);
        }
        assert_int_equal(clearenv(), 0);
    }
}

static void files__are_read_as_editors_save_them(void **state)
{
    (void)state;
    set("WEIR_CLUSTER_SECRET_FILE", FILE_OF("\xef\xbb\xbf#" SECRET " \r\n\r\n"));
    set("WEIR_S3_SECRET_FILE", FILE_OF("\xff\xfex\0y\0\r\0\n\0"));
    set("WEIR_PAYMENTS_KEY_FILE", "/run/secrets/stripe");
    assert_int_equal(load(), 0);
    assert_string_equal(config.secret, "#" SECRET);
    assert_string_equal(config.s3_secret, "xy");
    assert_string_equal(config.payments_key, "/run/secrets/stripe");
    assert_int_equal(config.n_warnings, 0);
}

static void errors__name_the_variable_and_hide_secrets(void **state)
{
    static const char *const cases[][3] = {
        {"WEIR_LOG_SHARDS", "99", "WEIR_LOG_SHARDS: log.shards: 99 is out of range; expected 1"},
        {"WEIR_CLUSTER_SECRET", SECRET "\nmore", "WEIR_CLUSTER_SECRET: the value has several"},
        {"WEIR_CLUSTER_SECRET", "x #" SECRET, "WEIR_CLUSTER_SECRET: a secret can't contain"},
        {"WEIR_CLUSTER_SECRET_FILE", SECRET, "WEIR_CLUSTER_SECRET_FILE: no such file"},
        {"WEIR_CLUSTER_SECRET_FILE", "/no/file", "WEIR_CLUSTER_SECRET_FILE: open /no/file"},
        {"WEIR_CLUSTER_SECRET_FILE", "/", "WEIR_CLUSTER_SECRET_FILE: read /"},
        {"WEIR_ACCOUNTS_KEY_FILE", "/dev/null", "WEIR_ACCOUNTS_KEY_FILE: the value is empty"},
        {"WEIR_ACCOUNTS_KEY_FILE", "/dev/zero", "WEIR_ACCOUNTS_KEY_FILE: /dev/zero: larger than"},
        {"WEIR_PAYMENTS_KEY", "sk_live_" SECRET, "WEIR_PAYMENTS_KEY holds a key"},
        {"WEIR_NODE_NAME", "n9", "with WEIR_* variables: node.name: no cluster.node line"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        set(cases[i][0], cases[i][1]);
        expect_error(cases[i][2]);
    }
    set("WEIR_CLUSTER_SECRET", SECRET);
    set("WEIR_CLUSTER_SECRET_FILE", FILE_OF(SECRET));
    expect_error("WEIR_CLUSTER_SECRET and WEIR_CLUSTER_SECRET_FILE are both set");
}

static void warnings__name_misspelt_variables_only(void **state)
{
    (void)state;
    set("WEIR_SERVICE_HOST", "10.0.0.1");
    set("WEIR_PORT", "tcp://10.0.0.1:80");
    set("WEIR_HTTP_SERVICE_PORT_WEB", "80");
    set("WEIR_HTTP_PORT", "tcp://10.0.0.1:80");
    set("WEIR_SRT_PORT_1935_UDP_PROTO", "udp");
    set("WEIR_BACKUP_KEY", "/key");
    set("WEIR_E2E_DIR", "/tmp");
    set("WEIR_SIET_URL", "https://example.org");
    set("WEIR_MAIL_PASSWORD", SECRET);
    set("weir_logging_level", "debug");
    set("WEIR_S3_SECRET", "/dev/null");
    assert_int_equal(load(), 0);
    assert_int_equal(config.n_warnings, 4);
    assert_string_equal(config.warnings[0],
                        "WEIR_SIET_URL is ignored: no such option; expected WEIR_SITE_URL");
    assert_string_equal(config.warnings[1], "WEIR_MAIL_PASSWORD is ignored: no such option");
    assert_non_null(strstr(config.warnings[2], "expected WEIR_LOGGING_LEVEL"));
    assert_non_null(strstr(config.warnings[3], "expected WEIR_S3_SECRET_FILE"));
}

static void variables__are_a_whole_configuration(void **state)
{
    (void)state;
    set("WEIR_NODE_NAME", "n1");
    set("WEIR_NODE_DATA", "/data");
    set("WEIR_CLUSTER_NODE", NODE1);
    set("WEIR_CLUSTER_SECRT", SECRET);
    assert_int_equal(config_load("/dev/null", &config, &err), WEIR_ECONFIG);
    assert_non_null(strstr(err.text, "cluster.secret must be given"));
    assert_non_null(strstr(err.text, "WEIR_CLUSTER_SECRT is ignored"));
    set("WEIR_CLUSTER_SECRET", SECRET);
    assert_int_equal(config_load("/dev/null", &config, &err), 0);
    assert_int_not_equal(config_load("/no/weir.conf", &config, &err), 0);
}

static void read__gives_a_file_with_the_same_meaning(void **state)
{
    static struct config parsed;
    char *text = NULL;
    (void)state;
    set("WEIR_CLUSTER_SECRET_FILE", FILE_OF("#" SECRET "\n"));
    set("WEIR_CLUSTER_NODE", NODE1 "\n" NODE2);
    set("WEIR_OIDC_NAME", "\"A\" #1");
    assert_int_equal(load(), 0);
    assert_int_equal(config_read_merged(FILE_OF(FILE_TEXT), &text, &err), 0);
    set("WEIR_CHAT_RATE_MS", "7");
    assert_int_equal(config_parse("merged", text, &parsed, &err), 0);
    free(text);
    assert_string_equal(parsed.secret, config.secret);
    assert_string_equal(parsed.oidc_name, "\"A\" #1");
    assert_int_equal(parsed.n_nodes, 2);
    assert_int_equal(parsed.chat_rate_ms, 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(variables__replace_lines_of_the_file, clear),
        cmocka_unit_test_setup(variables__have_one_option_each, clear),
        cmocka_unit_test_setup(files__are_read_as_editors_save_them, clear),
        cmocka_unit_test_setup(errors__name_the_variable_and_hide_secrets, clear),
        cmocka_unit_test_setup(warnings__name_misspelt_variables_only, clear),
        cmocka_unit_test_setup(variables__are_a_whole_configuration, clear),
        cmocka_unit_test_setup(read__gives_a_file_with_the_same_meaning, clear),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
