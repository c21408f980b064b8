#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/address.h"
#include "config/config.h"

#define BASE                                                                                       \
    "node.name = n1\n"                                                                             \
    "node.data = /tmp/n1 # where\n"                                                                \
    "cluster.secret = 0123456789abcdef#x\n"
#define NODE1 "cluster.node = n1 id=1 peer=127.0.0.1:1 broker=localhost:2 http=[::1]:3 rtmp=h:4\n"
#define TLS   "tls.ca = ca\ntls.cert = cert\ntls.key = key\n"
#define NODE2 "cluster.node = n2 id=2 peer=127.0.0.1:5 broker=localhost:6 http=h:7 rtmp=h:8\n"

static struct config config;
static struct error err;

static void parse__fills_defaults_and_values(void **state)
{
    (void)state;
    assert_int_equal(config_parse("f",
                                  BASE NODE1 NODE2 "log.topic = chat partitions=3\n"
                                                   "chat.rate_ms=250\r\n"
                                                   "node.roles = log, edge\n"
                                                   "listen.http = 0.0.0.0:80\n",
                                  &config, &err),
                     0);
    assert_string_equal(config.data_dir, "/tmp/n1");
    assert_string_equal(config.secret, "0123456789abcdef#x");
    assert_int_equal(config.roles, CONFIG_ROLE_LOG | CONFIG_ROLE_EDGE);
    assert_int_equal(config.chat_rate_ms, 250);
    assert_int_equal(config.log_segment_mib, 64);
    assert_int_equal(config.log_level, 2);
    assert_int_equal(config.n_topics, 2);
    assert_int_equal(config.topics[0].partitions, 3);
    assert_string_equal(config.topics[1].name, CONFIG_TOPIC_GROUPS);
    assert_int_equal(config.topics[1].partitions, 4);
    assert_int_equal(config_self(&config)->id, 1);
    assert_string_equal(config_self(&config)->http.host, "::1");
    assert_int_equal(config.listen.http.port, 80);
    assert_int_equal(config.listen.broker.port, 2);
    assert_string_equal(config_node_by_id(&config, 2)->name, "n2");
    assert_null(config_node_by_id(&config, 3));
}

static void internal_address__is_configured_or_derived_and_used_with_tls_only(void **state)
{
    (void)state;
    static const char text[] =
        BASE NODE1 "cluster.node = n2 id=2 peer=127.0.0.1:5 broker=localhost:6 http=h:7 rtmp=h:8 "
                   "internal=127.0.0.2:9\n";
    char with_tls[1024];
    assert_int_equal(config_parse("f", text, &config, &err), 0);
    assert_ptr_equal(config_internal(&config, &config.nodes[1]), &config.nodes[1].http);
    (void)snprintf(with_tls, sizeof(with_tls), "%s%s", text, TLS "listen.internal = 0.0.0.0:10\n");
    assert_int_equal(config_parse("f", with_tls, &config, &err), 0);
    const struct config_address *first = config_internal(&config, &config.nodes[0]);
    const struct config_address *second = config_internal(&config, &config.nodes[1]);
    assert_string_equal(first->host, "localhost");
    assert_int_equal(first->port, 102);
    assert_string_equal(second->host, "127.0.0.2");
    assert_int_equal(second->port, 9);
    assert_string_equal(config.listen.internal.host, "0.0.0.0");
    assert_int_equal(config.listen.internal.port, 10);
    assert_int_equal(
        config_parse("f",
                     BASE NODE1 TLS
                     "cluster.node = n2 id=2 peer=h:5 broker=h:65436 http=h:7 rtmp=h:8\n",
                     &config, &err),
        WEIR_ECONFIG);
    assert_string_equal(err.text, "f: cluster.node n2: expected internal=H:P, for there is no port "
                                  "100 above that of broker");
    assert_int_equal(config_parse("f",
                                  BASE NODE1 TLS
                                  "cluster.node = n2 id=2 peer=h:5 broker=h:6 http=h:106 "
                                  "rtmp=h:8\n",
                                  &config, &err),
                     WEIR_ECONFIG);
    assert_string_equal(err.text, "f: cluster.node n2: h:106 is used twice; expected an address of "
                                  "its own for each service");
}

static void public_url__is_scheme_host_and_port(void **state)
{
    (void)state;
    static const struct {
        const char *given, *kept;
    } cases[] = {
        {"https://n1.example.org", "https://n1.example.org"},
        {"https://n1.example.org/", "https://n1.example.org"},
        {"http://[fd00::1]:8443/", "http://[fd00::1]:8443"},
        {"https://", NULL},
        {"https:///", NULL},
        {"https://n1.example.org/live", NULL},
        {"https://n1.example.org//", NULL},
        {"https://user@n1.example.org", NULL},
        {"n1.example.org:443", NULL},
        {"ftp://n1.example.org", NULL},
        {"", NULL},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[1024];
        (void)snprintf(text, sizeof(text),
                       BASE "cluster.node = n1 id=1 peer=127.0.0.1:1 broker=localhost:2 "
                            "http=127.0.0.1:3 rtmp=127.0.0.1:4 public=%s\n",
                       cases[i].given);
        int rc = config_parse("f", text, &config, &err);
        if (cases[i].kept == NULL) {
            assert_int_equal(rc, WEIR_ECONFIG);
            assert_non_null(strstr(err.text, "expected a URL without a path"));
        } else {
            assert_int_equal(rc, 0);
            assert_string_equal(config.nodes[0].public_url, cases[i].kept);
        }
    }
}

#define TOPIC_FORM                                                                                 \
    "NAME partitions=1..1024 [retain_ms=N] [retain_mib=N] [compact=yes|no] [tombstone_ms=N]"

static void parse__wrong_input_names_line_option_and_what_was_expected(void **state)
{
    (void)state;
    static const struct {
        const char *text, *error;
    } cases[] = {
        {BASE NODE1 "log.segment_mib = 0\n",
         "f:5: log.segment_mib: 0 is out of range; expected 1 to 1024"},
        {BASE NODE1 "log.segment_mib = 64k\n",
         "f:5: log.segment_mib: '64k' is not a whole number of MiB; expected 1 to 1024"},
        {BASE NODE1 "log.segment_mib = -1\n",
         "f:5: log.segment_mib: '-1' is not a whole number; expected 1 to 1024"},
        {BASE NODE1 "log.segment_mib = 99999999999999999999999\n",
         "f:5: log.segment_mib: 99999999999999999999999 is out of range; expected 1 to 1024"},
        {BASE NODE1 "log.sgment_mib = 1\n", "f:5: log.sgment_mib: no such option"},
        {BASE NODE1 "hello\n", "f:5: 'hello': expected name = value"},
        {BASE NODE1 "chat.rate_ms=1\nchat.rate_ms=1\n",
         "f:6: chat.rate_ms: already given on line 5"},
        {BASE NODE1 "node.roles = log cook\n",
         "f:5: node.roles: 'cook' is not a role; expected some of log ingest transcode edge "
         "chat api"},
        {BASE NODE1 "logging.level = loud\n",
         "f:5: logging.level: 'loud' is not a level; expected error, warn, info or debug"},
        {BASE NODE1 "listen.http = 80\n",
         "f:5: listen.http: '80' is not host:port; expected host:port"},
        {BASE NODE1 "listen.http = h:0\n",
         "f:5: listen.http: 'h:0': the port must be 1 to 65535; expected host:port"},
        {BASE NODE1 "log.topic = a partitions=1 retain_ms=0\n",
         "f:5: log.topic: 0 is out of range; expected " TOPIC_FORM},
        {BASE NODE1 "log.topic = a partitions=1 compact=perhaps\n",
         "f:5: log.topic: 'perhaps' is neither yes nor no; expected " TOPIC_FORM},
        {BASE NODE1 "log.topic = ledger partitions=4 compact=yes\n",
         "f:5: log.topic: ledger holds events and can't be compacted; expected " TOPIC_FORM},
        {BASE NODE1 "log.topic = a/b partitions=1\n",
         "f:5: log.topic: 'a/b' is not a name (letters, digits, _ and -, at most 63); "
         "expected " TOPIC_FORM},
        {BASE NODE1 "cluster.node = n2 id=1 peer=h:11 broker=h:12 http=h:13 rtmp=h:14\n",
         "f:5: cluster.node: id=1 is already that of node n1; expected NAME id=1..2147483648 "
         "peer=H:P broker=H:P http=H:P rtmp=H:P [https=H:P] [rtmps=H:P] [srt=H:P] "
         "[internal=H:P] [kafka=H:P] [whip=H:P] [log=no] [public=URL]"},
        {BASE NODE1
         "cluster.node = n2 id=2 peer=localhost:2 broker=localhost:12 http=h:13 rtmp=h:14\n",
         "f: cluster.node n2: localhost:2 is used twice; expected an address of its own for each "
         "service"},
        {BASE NODE1 "cluster.node = n2 id=2 peer=10.0.0.2:1 broker=10.0.0.2:2 http=h:3 rtmp=h:5\n",
         "f: cluster.node n2 is on another machine; expected tls.ca, tls.cert and tls.key (weir "
         "cluster certs makes them), or tls.plain = yes"},
        {BASE NODE1 "tls.ca = ca.pem\n",
         "f: tls.ca, tls.cert and tls.key: some are missing; expected all or none"},
        {BASE NODE1 "tls.plain = perhaps\n",
         "f:5: tls.plain: 'perhaps' is neither yes nor no; expected yes or no"},
        {BASE NODE2, "f: node.name: no cluster.node line is named n1; expected one of them"},
        {BASE, "f: no cluster.node line; expected one per node"},
        {"node.name=n1\nnode.data=/x\n" NODE1,
         "f: cluster.secret must be given; expected 16 to 255 characters"},
        {"cluster.secret = short\n",
         "f:1: cluster.secret: it has 5 characters; expected 16 to 255 characters"},
        {BASE NODE1 "raft.heartbeat_ms = 200\n",
         "f: raft.election_ms: 500 is too short for raft.heartbeat_ms 200; expected at least "
         "800"},
        {BASE NODE1 "media.replicas = 2\n",
         "f: media.replicas: 2 is more than there are nodes; expected 1 to 1"},
        {BASE NODE1 "media.replicas = 4\nhomes.divide = yes\n",
         "f: media.replicas: 4 is more than there are nodes; expected 1 to 3"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(config_parse("f", cases[i].text, &config, &err), WEIR_ECONFIG);
        assert_string_equal(err.text, cases[i].error);
    }
}

#define SHARDS2 "log.shards = 2\n"

static void log_shards__need_ports_of_their_own(void **state)
{
    (void)state;
    static const struct {
        const char *text, *error;
    } cases[] = {
        {BASE SHARDS2 "cluster.node = n1 id=1 peer=h:1000 broker=h:2000 http=h:3 rtmp=h:4\n"
                      "tls.plain = yes\n",
         "f: log.shards: h:2000 would be peer of n1, shard 1, and broker of n1, shard 0; expected "
         "ports that leave room for 2 shards, 1000 apart"},
        {BASE SHARDS2 "cluster.node = n1 id=1 peer=h:1 broker=h:2 http=h:3 rtmp=h:4\n"
                      "cluster.node = n2 id=2 peer=h:5 broker=h:1002 http=h:7 rtmp=h:8\n"
                      "tls.plain = yes\n",
         "f: log.shards: h:1002 would be broker of n1, shard 1, and broker of n2, shard 0; "
         "expected ports that leave room for 2 shards, 1000 apart"},
        {BASE SHARDS2 "cluster.node = n1 id=1 peer=h:65000 broker=h:2 http=h:3 rtmp=h:4\n"
                      "tls.plain = yes\n",
         "f: cluster.node n1: no room above port peer for log.shards 2; expected ports of at most "
         "64535"},
        {BASE NODE1 SHARDS2 "listen.broker = 0.0.0.0:1001\n",
         "f: log.shards: port 1001 would be listen.peer of shard 1 and listen.broker of shard 0; "
         "expected ports that leave room for 2 shards, 1000 apart"},
        {BASE NODE1 "log.shards = 16\nlog.node_inflight_mib = 8\n",
         "f: log.node_inflight_mib: a share of 8 MiB for each of 16 log.shards is less than one "
         "batch of log.batch_kib_max 1024 KiB"},
        {BASE NODE1 "log.shards = 17\n", "f:5: log.shards: 17 is out of range; expected 1 to 16"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(config_parse("f", cases[i].text, &config, &err), WEIR_ECONFIG);
        assert_string_equal(err.text, cases[i].error);
    }
    assert_int_equal(config_parse("f", BASE NODE1 NODE2 SHARDS2, &config, &err), 0);
    assert_int_equal(config.log_shards, 2);
}

static void parse__accepts_quotes_units_and_common_words(void **state)
{
    (void)state;
    static const char text[] =
        "node.name = \"n1\"\nnode.data='/srv/my #1 disk'  # where\n\xc2\xa0node.web = "
        "\xe2\x80\x9c/srv/web\xe2\x80\x9d\ncluster.secret = 0123456789abcdef\n" TLS
        "cluster.node = n1 id=1 peer=\"[::1]:1\" broker=localhost:2 http=http://h:3/ "
        "rtmp=rtmp://h:4\n"
        "log.segment_mib = 0.25 GiB\nlog.batch_kib_max = 2M\nlog.scrub_mib_s = 16\n"
        "raft.election_ms = 1.5s\nmedia.lost_ms = \"1h\"\nchat.rate_ms = 250ms #fast\n"
        "media.retain_days = 2 weeks\nmedia.retain_gib = 1.5 TB\nmedia.segment_ms = 2 seconds\n"
        "cluster.join = True\nlogging.level = WARNING\nlisten.http = *:80\n"
        "log.topic = 'a' partitions=\"2\" retain_ms=7d retain_mib=10G\n";
    assert_int_equal(config_parse("f", text, &config, &err), 0);
    assert_string_equal(config.node_name, "n1");
    assert_string_equal(config.data_dir, "/srv/my #1 disk");
    assert_string_equal(config.web_dir, "/srv/web");
    assert_string_equal(config.nodes[0].peer.host, "::1");
    assert_string_equal(config.nodes[0].http.host, "h");
    assert_int_equal(config.nodes[0].http.port, 3);
    assert_int_equal(config.nodes[0].rtmp.port, 4);
    assert_int_equal(config.log_segment_mib, 256);
    assert_int_equal(config.log_batch_kib_max, 2048);
    assert_int_equal(config.log_scrub_mib_s, 16);
    assert_int_equal(config.raft_election_ms, 1500);
    assert_int_equal(config.media_lost_ms, 3600000);
    assert_int_equal(config.chat_rate_ms, 250);
    assert_int_equal(config.media_retain_days, 14);
    assert_int_equal(config.media_retain_gib, 1536);
    assert_int_equal(config.media_segment_ms, 2000);
    assert_int_equal(config.cluster_join, 1);
    assert_int_equal(config.log_level, 1);
    assert_string_equal(config.listen.http.host, "");
    assert_int_equal(config.listen.http.port, 80);
    assert_int_equal(config.topics[0].retain_ms, 604800000);
    assert_int_equal(config.topics[0].retain_mib, 10240);
}

static void parse__keeps_the_secret_that_was_read_before(void **state)
{
    (void)state;
    static const struct {
        const char *line, *secret, *warning;
    } cases[] = {
        {"0123456789abcdef", "0123456789abcdef", NULL},
        {"0123456789abcdef # shared", "0123456789abcdef", NULL},
        {"\"0123456789abcdef\"", "\"0123456789abcdef\"",
         "f:1: cluster.secret: the quotes are part of the secret"},
        {"0123456789abcdef #1", "0123456789abcdef",
         "f:1: cluster.secret: '#1' is read as a comment, not as a part of the secret"},
        {"correct horse battery # staple", "correct horse battery",
         "f:1: cluster.secret: it ends before the #: 21 characters"},
        {"0123456789abcdef\xc2\xa0", "0123456789abcdef\xc2\xa0",
         "f:1: cluster.secret: the invisible characters around it are part of the secret"},
        /* Too short for an earlier version, so it has no old meaning. */
        {"\"correct horse #1 battery\"", "correct horse #1 battery", NULL},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[512];
        (void)snprintf(text, sizeof(text), "cluster.secret = %s\nnode.name=n1\nnode.data=/x\n%s",
                       cases[i].line, NODE1);
        assert_int_equal(config_parse("f", text, &config, &err), 0);
        assert_string_equal(config.secret, cases[i].secret);
        assert_int_equal(config.n_warnings, cases[i].warning != NULL);
        assert_string_equal(config.warnings[0], cases[i].warning != NULL ? cases[i].warning : "");
    }
}

/* Runs in its own folder, named `dir`. */
static int in_folder(void **state)
{
    static char dir[] = "/tmp/weir-config-XXXXXX";
    memcpy(dir + sizeof(dir) - 7, "XXXXXX", 6);
    *state = mkdtemp(dir);
    return *state == NULL || chdir(dir) != 0 || setenv("HOME", "/home/me", 1) != 0;
}

static void load(const char *data_dir)
{
    FILE *f = fopen("etc/weir.conf", "w");
    assert_non_null(f);
    fprintf(f, "node.name=n1\ncluster.secret=0123456789abcdef\nnode.data = %s\n%s", data_dir,
            NODE1);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(config_load("etc/weir.conf", &config, &err), 0);
}

static void load__uses_the_folder_that_an_earlier_version_made(void **state)
{
    (void)state;
    assert_int_equal(mkdir("etc", 0700), 0);
    load("~root/data");
    assert_string_equal(config.data_dir, "/root/data");
    load("~/data");
    assert_string_equal(config.data_dir, "/home/me/data");
    load("\"/srv/data\"");
    assert_string_equal(config.data_dir, "/srv/data");
    assert_int_equal(config.n_warnings, 0);

    assert_int_equal(mkdir("~", 0700) | mkdir("~/data", 0700), 0);
    load("~/data");
    assert_string_equal(config.data_dir, "~/data");
    assert_non_null(
        strstr(config.warnings[0], "etc/weir.conf:3: node.data: '~/data' is taken as "));
    assert_int_equal(mkdir("\"", 0700) | mkdir("\"/data\"", 0700), 0);
    load("\"/data\"");
    assert_string_equal(config.data_dir, "\"/data\"");

    load("data");
    assert_string_equal(config.data_dir, "data");
    assert_non_null(strstr(config.warnings[0], "'data' is relative to the folder"));
    assert_int_equal(mkdir("etc/data", 0700), 0);
    load("data");
    assert_string_equal(config.data_dir, "etc/data");
    assert_int_equal(mkdir("data", 0700), 0);
    load("data");
    assert_string_equal(config.data_dir, "data");
    assert_int_equal(config.n_warnings, 0);
}

static int remove_folder(void **state)
{
    char command[128];
    (void)snprintf(command, sizeof(command), "rm -rf %s", (const char *)*state);
    return chdir("/") != 0 || system(command) != 0;
}

static void load_bytes(const void *bytes, size_t n, int expected)
{
    char path[] = "/tmp/weir-config-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0 && write(fd, bytes, n) == (ssize_t)n && close(fd) == 0);
    assert_int_equal(config_load(path, &config, &err), expected);
    assert_int_equal(unlink(path), 0);
}

static void load__reads_files_as_editors_save_them(void **state)
{
    (void)state;
    static const char marked[] = "\xef\xbb\xbf" BASE NODE1;
    static const char old_mac[] =
        "node.name=n1\rnode.data=/x\rcluster.secret=0123456789abcdef\r"
        "cluster.node=n1 id=1 peer=[::1]:1 broker=[::1]:2 http=h:3 rtmp=h:4\r";
    static const char latin1[] = "# caf\xe9\n" BASE NODE1;
    load_bytes(marked, sizeof(marked) - 1, 0);
    load_bytes(old_mac, sizeof(old_mac) - 1, 0);
    load_bytes(latin1, sizeof(latin1) - 1, 0);
    for (unsigned big = 0; big < 2; big++) {
        char wide[2 * sizeof(marked)] = {0};
        size_t n = 0;
        wide[n + big] = '\xff';
        wide[n + 1 - big] = '\xfe';
        for (const char *p = marked + 3; *p != '\0'; p++) {
            n += 2;
            wide[n + big] = *p;
        }
        load_bytes(wide, n + 2, 0);
        load_bytes(wide + 2, n, 0);
    }
    load_bytes("\xff\xfe\0\0n\0\0\0", 8, WEIR_ECONFIG); /* UTF-32 */
    load_bytes("\xff\xfe\0\xd8", 4, WEIR_ECONFIG);
    assert_non_null(strstr(err.text, ": neither UTF-8 nor UTF-16; save it as UTF-8"));
    load_bytes("node\0name = 1\n", 14, WEIR_ECONFIG);
    assert_non_null(strstr(err.text, ": not a text file: byte 5 is zero"));
}

static void parse__does_not_quote_a_secret_in_the_wrong_place(void **state)
{
    (void)state;
    static const struct {
        const char *line, *message;
    } cases[] = {
        {"0f3a9c41d07e5b68", "f:5: '...': expected name = value"},
        {"the-secret-of-the-cluster", "f:5: '...': expected name = value"},
        {"accounts.key open sesame", "f:5: 'accounts.key ...': expected name = value"},
        {"q83vEjRWeJCrze8SNFZ4kA==", "f:5: ...: no such option"},
        {"s3.secret: q83vEjRWeJCrze8SNFZ4kA==", "f:5: s3.secret: ...: no such option"},
        {"limtis.chat_per_address = 1", "f:5: limtis.chat_per_address: no such option"},
        {"site.url = https://ann:p@ss@b/c", "f:5: site.url: 'https://...@b/c' is not like https:"},
        {"site.url = https://ann:0123456789abcdefghijklmnopqrstuvwxyz0123456789abcdefghijklmnopqrst"
         "uvwxyz@b/c",
         "f:5: site.url: 'https://...'"},
        {"listen.http = ann:sesame@b", "f:5: listen.http: '...'"},
        {"node.web = q83vEjRWeJCrze8SNFZ4kA==", "f:5: node.web: '...' is relative"},
        {"node.web = wt_ann_q83vEjRWeJCrze8SNFZ4kAq83vEjRWeJ", "f:5: node.web: 'wt_...'"},
        {"backup.public_key = weir-backup-private-1:0f3a",
         "f:5: backup.public_key: 'weir-backup-private-1:...'"},
        {"https.key = -----BEGIN PRIVATE KEY----- MIGH", "f:5: https.key: it is a key"},
        {"s3.secret = #open-sesame", "f:5: s3.secret: '#...' is read as a comment"},
        {"payments.key = sk_live_123456", "f:5: payments.key: 'sk_live_...' is relative"},
        {"tls.ca = disk_test_1/ca.pem\ntls.cert = /c\ntls.key = /k",
         "f:5: tls.ca: 'disk_test_1/ca"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[512];
        (void)snprintf(text, sizeof(text), BASE NODE1 "%s\n", cases[i].line);
        int rc = config_parse("f", text, &config, &err);
        const char *message = rc != 0 ? err.text : config.warnings[0];
        if (strstr(message, cases[i].message) != message) {
            fail_msg("expected '%s' in '%s'", cases[i].message, message);
        }
    }
}

static void parse__explains_near_misses(void **state)
{
    (void)state;
    static const struct {
        const char *line, *error;
    } cases[] = {
        {"Node-Data = /x", "f:1: Node-Data: no such option; expected node.data"},
        {"listen.http = https://h:443", "f:1: listen.http: 'https://h:443' is a URL; write only "
                                        "its host:port; expected host:port"},
        {"listen.http = [::1]", "f:1: listen.http: '[::1]' is not host:port; expected host:port"},
        {"chat.rate_ms = 2 fortnights", "f:1: chat.rate_ms: '2 fortnights' is not a whole number "
                                        "of milliseconds; expected 0 to 3600000"},
        {"log.segment_mib = 1,5", "f:1: log.segment_mib: '1,5' is not a whole number of MiB; "
                                  "expected 1 to 1024"},
        {"log.segment_mib = 2T", "f:1: log.segment_mib: 2T is out of range; expected 1 to 1024"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(config_parse("f", cases[i].line, &config, &err), WEIR_ECONFIG);
        assert_string_equal(err.text, cases[i].error);
    }
}

static void own_topics__are_added_to_configured_ones(void **state)
{
    (void)state;
    static const char text[] = BASE NODE1 "log.topic = orders partitions=2\n"
                                          "log.topic = chat partitions=3\n";
    assert_int_equal(config_parse("f", text, &config, &err), 0);
    assert_int_equal(config.n_topics, 3);
    config_add_own_topics(&config);
    assert_int_equal(config.n_topics, 9);
    assert_int_equal(config.topics[1].partitions, 3);
    assert_false(config.topics[1].implicit);
    assert_true(config.topics[6].implicit);
}

static void address__is_read_as_it_was_written(void **state)
{
    (void)state;
    static const struct {
        const char *host, *text;
    } cases[] = {{"10.0.0.1", "10.0.0.1:80"},
                 {"node-1.example", "node-1.example:80"},
                 {"::1", "[::1]:80"},
                 {"fe80::1%eth0", "[fe80::1%eth0]:80"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct config_address back;
        const char *text = ADDRESS_TEXT(cases[i].host, 80);
        assert_string_equal(text, cases[i].text);
        assert_int_equal(config_address_parse(text, &back, &err), 0);
        assert_string_equal(back.host, cases[i].host);
        assert_int_equal(back.port, 80);
    }
}

static void load__missing_file_is_named(void **state)
{
    (void)state;
    assert_true(config_load("/nowhere/weir.conf", &config, &err) < 0);
    assert_string_equal(err.text, "open /nowhere/weir.conf: No such file or directory");
}

static void help__names_every_option(void **state)
{
    (void)state;
    char *text = NULL;
    size_t n = 0;
    FILE *f = open_memstream(&text, &n);
    assert_non_null(f);
    config_print_help(f);
    assert_int_equal(fclose(f), 0);
    assert_non_null(strstr(text, "log.segment_mib\n    Largest size of a segment"));
    assert_non_null(strstr(text, "takes 1 to 1024; default 64"));
    free(text);
}

static void config_parse__keeps_the_ledger_and_states_permanently(void **state)
{
    static const char *const names[] = {"groups", "ledger", "meta", "private"};
    (void)state;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        for (unsigned k = 0; k < 2; k++) {
            char text[512], expected[64];
            (void)snprintf(text, sizeof(text), BASE NODE1 "log.topic = %s partitions=1 %s=100\n",
                           names[i], k == 0 ? "retain_ms" : "retain_mib");
            (void)snprintf(expected, sizeof(expected), "%s is kept permanently", names[i]);
            assert_int_equal(config_parse("f", text, &config, &err), WEIR_ECONFIG);
            assert_non_null(strstr(err.text, expected));
        }
    }
}

static void config_parse__trims_folded_topics_by_age_only(void **state)
{
    (void)state;
    assert_int_equal(config_parse("f", BASE NODE1, &config, &err), 0);
    assert_int_equal(config_retain_ms_min(&config), CONFIG_RETAIN_MS);
    assert_int_equal(config_parse("f",
                                  BASE NODE1 "log.topic = chat partitions=1 retain_ms=2h\n"
                                             "log.topic = accounts partitions=1 retain_ms=Forever\n"
                                             "log.topic = orders partitions=1 retain_ms=5\n",
                                  &config, &err),
                     0);
    assert_int_equal(config_retain_ms_min(&config), 7200000);
    assert_true(config_topic_named(&config, "accounts")->retain_ms > 1000 * CONFIG_RETAIN_MS);
    assert_int_equal(config_parse("f",
                                  BASE NODE1 "log.topic = lifecycle partitions=1 retain_mib=9\n",
                                  &config, &err),
                     WEIR_ECONFIG);
    assert_non_null(strstr(err.text, "write retain_ms="));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(config_parse__keeps_the_ledger_and_states_permanently),
        cmocka_unit_test(config_parse__trims_folded_topics_by_age_only),
        cmocka_unit_test(parse__fills_defaults_and_values),
        cmocka_unit_test(public_url__is_scheme_host_and_port),
        cmocka_unit_test(internal_address__is_configured_or_derived_and_used_with_tls_only),
        cmocka_unit_test(parse__wrong_input_names_line_option_and_what_was_expected),
        cmocka_unit_test(log_shards__need_ports_of_their_own),
        cmocka_unit_test(parse__accepts_quotes_units_and_common_words),
        cmocka_unit_test(parse__keeps_the_secret_that_was_read_before),
        cmocka_unit_test(parse__explains_near_misses),
        cmocka_unit_test(parse__does_not_quote_a_secret_in_the_wrong_place),
        cmocka_unit_test_setup_teardown(load__uses_the_folder_that_an_earlier_version_made,
                                        in_folder, remove_folder),
        cmocka_unit_test(load__reads_files_as_editors_save_them),
        cmocka_unit_test(own_topics__are_added_to_configured_ones),
        cmocka_unit_test(address__is_read_as_it_was_written),
        cmocka_unit_test(load__missing_file_is_named),
        cmocka_unit_test(help__names_every_option),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
