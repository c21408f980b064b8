#include "config/table.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/address.h"
#include "config/origin.h"
#include "config/shard.h"
#include "config/text.h"

#define AT(field) offsetof(struct config, field)

const struct option_spec option_table[] = {
    {"node.name", OPTION_TEXT, AT(node_name), 1, CONFIG_NAME_MAX - 1, NULL,
     "Name of this node; one of the cluster.node lines."},
    {"node.data", OPTION_PATH, AT(data_dir), 1, CONFIG_PATH_MAX - 1, NULL,
     "Folder for this node's data; created if it does not exist."},
    {"node.web", OPTION_PATH, AT(web_dir), 0, CONFIG_PATH_MAX - 1, "",
     "Folder of the web page. Empty: the page installed with the program."},
    {"node.cache_mib", OPTION_U32, AT(views_cache_mib), 1, 1048576, "16",
     "Memory for accounts, chat and playlists that were read from the disk, MiB."},
    {"node.roles", OPTION_ROLES, AT(roles), 0, 0, "log ingest transcode edge chat api",
     "What this node does."},
    {"cluster.secret", OPTION_SECRET, AT(secret), 16, 255, NULL,
     "Secret that all nodes share. It also authorises commands."},
    {"cluster.other_secret", OPTION_SECRET, AT(other_secret), 0, 255, "",
     "A second secret that this node accepts, while cluster.secret is changed. Empty: none."},
    {"tls.ca", OPTION_PATH, AT(tls_ca), 0, CONFIG_PATH_MAX - 1, "",
     "CA certificates used to verify other nodes (PEM). Create them with `weir cluster certs`."},
    {"tls.cert", OPTION_PATH, AT(tls_cert), 0, CONFIG_PATH_MAX - 1, "",
     "Certificate of this node (PEM)."},
    {"tls.key", OPTION_PATH, AT(tls_key), 0, CONFIG_PATH_MAX - 1, "",
     "Private key of this node (PEM)."},
    {"tls.plain", OPTION_YES, AT(tls_plain), 0, 0, "no",
     "Allow unencrypted connections to other machines."},
    {"cluster.node", OPTION_NODE, AT(nodes), 0, 0, "",
     "One line per node, the same on all nodes. public= is the URL for viewers; log=no: a node "
     "without the log role."},
    {"cluster.join", OPTION_YES, AT(cluster_join), 0, 0, "no",
     "Join a running cluster (`weir cluster add`) instead of creating one."},
    {"site.url", OPTION_URL, AT(site_url), 0, 0, "",
     "The site's public address, for links in mails, previews, payments and OpenID. Empty: the "
     "address of each node."},
    {"site.rtmp", OPTION_ADDRESS, AT(site_rtmp), 0, 0, "",
     "RTMP address shown to streamers, if it differs from cluster.node. :PORT uses the site's "
     "host."},
    {"site.rtmps", OPTION_ADDRESS, AT(site_rtmps), 0, 0, "", "The same for RTMPS."},
    {"site.srt", OPTION_ADDRESS, AT(site_srt), 0, 0, "", "The same for SRT."},
    {"https.cert", OPTION_PATH, AT(https_cert), 0, CONFIG_PATH_MAX - 1, "",
     "Certificate for viewers and encoders, with its chain (PEM). Empty: the one of `weir https`, "
     "else a self-signed one."},
    {"https.key", OPTION_PATH, AT(https_key), 0, CONFIG_PATH_MAX - 1, "",
     "Private key of https.cert (PEM)."},
    {"https.redirect", OPTION_YES, AT(https_redirect), 0, 0, "no",
     "Redirect viewers from http to https."},
    {"https.hsts_days", OPTION_U32, AT(https_hsts_days), 0, 3650, "0",
     "Days for which browsers should use https only (HSTS). 0: not sent."},
    {"http.trusted_proxies", OPTION_TEXT, AT(http_proxies), 0, CONFIG_PATH_MAX - 1, "",
     "Addresses or networks of proxies whose X-Forwarded-For and X-Forwarded-Proto are used."},
    {"listen.peer", OPTION_ADDRESS, AT(listen.peer), 0, 0, "",
     "Address to listen on for other nodes, if it differs from cluster.node."},
    {"listen.broker", OPTION_ADDRESS, AT(listen.broker), 0, 0, "",
     "Address to listen on for log clients, if it differs from cluster.node."},
    {"listen.http", OPTION_ADDRESS, AT(listen.http), 0, 0, "",
     "Address to listen on for viewers, if it differs from cluster.node."},
    {"listen.rtmp", OPTION_ADDRESS, AT(listen.rtmp), 0, 0, "",
     "Address to listen on for encoders, if it differs from cluster.node."},
    {"listen.internal", OPTION_ADDRESS, AT(listen.internal), 0, 0, "",
     "Address to listen on for HTTP between nodes, if it differs from cluster.node."},
    {"listen.https", OPTION_ADDRESS, AT(listen.https), 0, 0, "",
     "Address to listen on for viewers with https, if it differs from cluster.node."},
    {"listen.rtmps", OPTION_ADDRESS, AT(listen.rtmps), 0, 0, "",
     "Address to listen on for encoders with rtmps, if it differs from cluster.node."},
    {"listen.srt", OPTION_ADDRESS, AT(listen.srt), 0, 0, "",
     "Address to listen on for encoders with SRT (UDP), if it differs from cluster.node."},
    {"listen.irc", OPTION_ADDRESS, AT(listen_irc), 0, 0, "",
     "Address to listen on for IRC clients, usually with port 6667."},
    {"listen.ircs", OPTION_ADDRESS, AT(listen_ircs), 0, 0, "",
     "Address to listen on for IRC clients with TLS, usually with port 6697."},
    {"log.topic", OPTION_TOPIC, AT(topics), 0, 0, "",
     "A topic in addition to Weir's own. The number of partitions is permanent."},
    {"log.own_topics", OPTION_YES, AT(log_own_topics), 0, 0, "yes",
     "Create Weir's own topics in a new cluster. no: a cluster for records only."},
    {"log.shards", OPTION_U32, AT(log_shards), 1, SHARDS_MAX, "1",
     "Threads of the log role; the same on all nodes and permanent. Shard k uses ports 1000*k "
     "higher."},
    {"log.replicas", OPTION_U32, AT(log_replicas), 1, 7, "3",
     "Replicas of a partition. Permanent."},
    {"log.segment_mib", OPTION_U32, AT(log_segment_mib), 1, 1024, "64",
     "Largest size of a segment file, MiB. A partition starts with 4 MiB."},
    {"log.inflight_mib", OPTION_U32, AT(log_inflight_mib), 1, 1024, "16",
     "Uncommitted data of a partition, MiB; above it producers wait."},
    {"log.node_inflight_mib", OPTION_U32, AT(log_node_inflight_mib), 1, 16384, "256",
     "Uncommitted data of a node, MiB; above it producers wait."},
    {"log.batch_kib_max", OPTION_U32, AT(log_batch_kib_max), 1, 16384, "1024",
     "Largest record batch, KiB."},
    {"log.catchup_mib_s", OPTION_U32, AT(log_catchup_mib_s), 0, 65536, "256",
     "Bandwidth for replicas that catch up on this node, MiB/s. 0: unlimited."},
    {"log.compact_mib_s", OPTION_U32, AT(log_compact_mib_s), 0, 65536, "32",
     "Disk bandwidth for compaction, MiB/s. 0: unlimited."},
    {"log.free_mib_min", OPTION_U32, AT(log_free_mib_min), 1, 1048576, "256",
     "Free disk space below which this node hands over its leaderships and refuses writes, MiB."},
    {"log.scrub_mib_s", OPTION_U32, AT(log_scrub_mib_s), 0, 4096, "8",
     "Disk bandwidth for checking logs in the background, MiB/s. 0: only with `weir log scrub`."},
    {"log.group_retain_ms", OPTION_U32, AT(log_group_retain_ms), 1000, UINT32_MAX, "604800000",
     "How long to keep the offsets of a consumer group without members, ms."},
    {"log.snapshot_ms", OPTION_U32, AT(log_snapshot_ms), 500, UINT32_MAX, "259200000",
     "Time between snapshots of a view, ms. A short retain_ms shortens it."},
    {"log.snapshot_mib", OPTION_U32, AT(log_snapshot_mib), 1, 1048576, "64",
     "New records of a partition that cause an earlier snapshot, MiB; at least the last one's "
     "size."},
    {"raft.heartbeat_ms", OPTION_U32, AT(raft_heartbeat_ms), 5, 10000, "50",
     "Interval of a leader's heartbeats, ms."},
    {"raft.election_ms", OPTION_U32, AT(raft_election_ms), 20, 60000, "500",
     "Silence after which a leader is replaced, ms; at least 4 heartbeats."},
    {"media.part_ms", OPTION_U32, AT(media_part_ms), 100, 2000, "500", "Length of a part, ms."},
    {"media.segment_ms", OPTION_U32, AT(media_segment_ms), 500, 10000, "2000",
     "Length of a segment, ms; at least one part."},
    {"media.window_segments", OPTION_U32, AT(media_window_segments), 3, 1000, "6",
     "Segments in a live playlist."},
    {"media.grace_ms", OPTION_U32, AT(media_grace_ms), 3000, 600000, "30000",
     "How long a broadcast waits for its encoder to reconnect, ms."},
    {"media.replicas", OPTION_U32, AT(media_replicas), 1, CONFIG_NODES_MAX, "2",
     "Nodes that store each part before viewers see it."},
    {"media.rung_height", OPTION_U32, AT(media_low_rendition_height), 0, 2160, "360",
     "Without media.ladder: lines of the one lower rendition, on its shorter side. 0: none."},
    {"media.ladder", OPTION_LADDER, AT(media_ladder), 0, 0, "",
     "Qualities beside the source, for channels without a list of their own."},
    {"media.encoder", OPTION_ENCODER, AT(media_encoder), 0, 0, "auto",
     "H.264 encoder of the qualities. auto: hardware if this machine has it."},
    {"media.instant_max", OPTION_U32, AT(media_instant_max), 0, 1000000, "10000",
     "Viewers of this node in instant mode; others get LL-HLS. 0: no instant mode."},
    {"media.cache_mib", OPTION_U32, AT(media_cache_mib), 1, 1048576, "256",
     "Memory for the video that viewers have asked for most recently, MiB."},
    {"media.repair_mib_s", OPTION_U32, AT(media_repair_mib_s), 0, 65536, "64",
     "Bandwidth for re-replicating media to this node, MiB/s. 0: unlimited."},
    {"media.scrub_mib_s", OPTION_U32, AT(media_scrub_mib_s), 0, 4096, "8",
     "Disk bandwidth for checking media in the background, MiB/s. 0: never."},
    {"media.free_mib_min", OPTION_U32, AT(media_free_mib_min), 0, 1048576, "0",
     "Free disk space below which this node stores no more video, MiB. 0: four times "
     "log.free_mib_min."},
    {"media.retain_days", OPTION_U32, AT(media_retain_days), 0, 36500, "0",
     "Delete recordings this many days after the end of the broadcast. 0: keep them."},
    {"media.retain_gib", OPTION_U32, AT(media_retain_gib), 0, 1048576, "0",
     "Delete the oldest recordings above this total size, GiB, not counting replicas. 0: no "
     "limit."},
    {"media.quota_mib", OPTION_U32, AT(media_quota_mib), 0, UINT32_MAX, "0",
     "Storage of a channel without a quota of its own, MiB. 0: no limit."},
    {"trash.keep_ms", OPTION_U32, AT(trash_keep_ms), 0, 3888000000, "604800000",
     "How long a recording or channel in the trash can be restored, ms; up to 45d. 0: no trash."},
    {"media.lost_ms", OPTION_U32, AT(media_lost_ms), 10000, 86400000, "600000",
     "Re-replicate a node's media after it has been unreachable this long, ms."},
    {"s3.url", OPTION_TEXT, AT(s3_url), 0, CONFIG_URL_MAX - 1, "",
     "Bucket for older recordings, such as https://s3.example.org/video. Empty: they stay on the "
     "nodes."},
    {"s3.folder", OPTION_TEXT, AT(s3_folder), 1, 63, "weir",
     "Start of this cluster's keys in the bucket."},
    {"s3.region", OPTION_TEXT, AT(s3_region), 1, 63, "us-east-1", "Region of the bucket."},
    {"s3.key", OPTION_TEXT, AT(s3_key), 0, 128, "", "Access key id."},
    {"s3.secret", OPTION_SECRET, AT(s3_secret), 0, 255, "", "Secret access key."},
    {"s3.after_ms", OPTION_U32, AT(s3_after_ms), 0, UINT32_MAX, "86400000",
     "Move a recording to the bucket this long after its end, ms."},
    {"s3.timeout_ms", OPTION_U32, AT(s3_timeout_ms), 100, 600000, "10000",
     "Time limit of a request to the bucket, ms, plus a second for each 250 KB."},
    {"backup.public_key", OPTION_PATH, AT(backup_public_key), 0, CONFIG_PATH_MAX - 1, "",
     "File of the key that backups are encrypted to. Empty: backup.pub beside the configuration."},
    {"backup.keep_days", OPTION_U32, AT(backup_keep_days), 1, 36500, "14",
     "Days for which a backup keeps earlier states, and with them erased data."},
    {"backup.interval_ms", OPTION_U32, AT(backup_interval_ms), 100, 3600000, "10000",
     "Time between two passes of `weir backup run`, ms."},
    {"chat.rate_ms", OPTION_U32, AT(chat_rate_ms), 0, 3600000, "1000",
     "Minimum time between two messages of a user, ms."},
    {"chat.sample_per_s", OPTION_U32, AT(chat_sample_per_s), 1, 100000, "20",
     "Messages per second that viewers of a busy room get. Moderators and bots get all."},
    {"chat.address_s", OPTION_U32, AT(chat_address_s), 0, 604800, "21600",
     "How long the address hash of a banned user counts, seconds. 0: none is stored."},
    {"chat.ring_messages", OPTION_U32, AT(chat_ring_messages), 16, 65536, "512",
     "Recent messages of a room in memory."},
    {"chat.ring_kib", OPTION_U32, AT(chat_ring_kib), 16, 65536, "512",
     "Memory for recent messages of a room, KiB."},
    {"chat.connections_max", OPTION_U32, AT(chat_connections_max), 1, 1000000, "20000",
     "Chat connections of this node; more are refused."},
    {"limits.request_ms_per_address", OPTION_U32, AT(limits_request_ms_per_address), 0, 1000, "500",
     "Processing time per address for the page and the public API, ms per second; above it: status "
     "429. 0: unlimited."},
    {"limits.http_per_address", OPTION_U32, AT(limits_http_per_address), 0, 1000000, "32768",
     "HTTP connections per address; above it the oldest idle one is closed. 0: unlimited."},
    {"limits.chat_per_address", OPTION_U32, AT(limits_chat_per_address), 0, 1000000, "0",
     "Chat connections per address; more are refused. 0: unlimited."},
    {"limits.unauthenticated_per_address", OPTION_U32, AT(limits_unauthenticated_per_address), 0,
     1000000, "256",
     "Unauthenticated connections per address and port; above it the oldest is closed. 0: "
     "unlimited."},
    {"limits.http_mib", OPTION_U32, AT(limits_http_mib), 16, 1048576, "256",
     "Memory for HTTP requests and responses, MiB; above it connections that have been receiving "
     "for 10 s are closed."},
    {"limits.chat_mib", OPTION_U32, AT(limits_chat_mib), 16, 1048576, "256",
     "Memory for unread chat events, MiB; above it connections that have read nothing for 10 s are "
     "closed."},
    {"accounts.signup", OPTION_SIGNUP, AT(accounts_signup), 0, 0, "closed",
     "Who may sign up on the page."},
    {"accounts.key", OPTION_SECRET, AT(accounts_key), 0, 255, "",
     "Encrypts personal data and restream targets in the log; the same on all nodes. Empty: "
     "derived from cluster.secret."},
    {"accounts.old_key", OPTION_SECRET, AT(accounts_old_key), 0, 255, "",
     "The former accounts.key, until `weir cluster keys` says that it can be removed."},
    {"accounts.lost_key", OPTION_TEXT, AT(accounts_lost_key), 0, 15, "",
     "Gives up the data of a lost key: the id from the error message. Empty: none."},
    {"oidc.issuer", OPTION_TEXT, AT(oidc_issuer), 0, CONFIG_URL_MAX - 1, "",
     "OpenID provider for log-ins, such as https://id.example.org. Empty: none."},
    {"oidc.client", OPTION_TEXT, AT(oidc_client), 0, CONFIG_URL_MAX - 1, "",
     "This site's client id at the provider."},
    {"oidc.secret", OPTION_SECRET, AT(oidc_secret), 0, CONFIG_URL_MAX - 1, "",
     "Its client secret. Empty: a public client."},
    {"oidc.name", OPTION_TEXT, AT(oidc_name), 0, 63, "OpenID",
     "What people know the provider as: \"Log in with ...\"."},
    {"mail.server", OPTION_TEXT, AT(mail_server), 0, CONFIG_URL_MAX - 1, "",
     "Server for e-mails: smtp://host:port or smtps://user:password@host. Empty: none are sent."},
    {"mail.from", OPTION_TEXT, AT(mail_from), 0, CONFIG_URL_MAX - 1, "",
     "Sender of e-mails, such as weir@example.org or My Site <weir@example.org>."},
    {"mail.ca", OPTION_PATH, AT(mail_ca), 0, CONFIG_PATH_MAX - 1, "",
     "CA certificates used to verify mail.server, or its self-signed certificate (PEM). Empty: "
     "those of the system."},
    {"payments.provider", OPTION_TEXT, AT(payments_provider), 0, 15, "",
     "Who collects money for subscriptions: stripe, or test, which takes none. Empty: only "
     "operators "
     "grant them."},
    {"payments.prices", OPTION_TEXT, AT(payments_prices), 0, 1023, "",
     "Price of each tier per month, in the smallest unit of each currency: eur 499 999 2499, jpy "
     "700 "
     "1400 3500."},
    {"payments.share", OPTION_U32, AT(payments_share), 0, 100, "70",
     "The streamer's share of a payment, per cent."},
    {"payments.key", OPTION_PATH, AT(payments_key), 0, CONFIG_PATH_MAX - 1, "",
     "File with the provider's secret key."},
    {"payments.signing", OPTION_PATH, AT(payments_signing), 0, CONFIG_PATH_MAX - 1, "",
     "File with the secret that signs the provider's reports."},
    {"payments.url", OPTION_TEXT, AT(payments_url), 0, CONFIG_URL_MAX - 1, "https://api.stripe.com",
     "Address of the provider's API, without a path."},
    {"push.hosts", OPTION_TEXT, AT(push_hosts), 0, CONFIG_PATH_MAX - 1, "",
     "Push services in your own network, such as push.lan or 10.0.0.5:8443. Others need a public "
     "address and port 443."},
    {"push.ca", OPTION_PATH, AT(push_ca), 0, CONFIG_PATH_MAX - 1, "",
     "CA certificates used to verify push services (PEM). Empty: those of the system."},
    {"srt.passphrase", OPTION_TEXT, AT(srt_passphrase), 10, 79, "",
     "Encoders must encrypt SRT with it. Owners of channels can read it. Not set: no encryption."},
    {"srt.latency_ms", OPTION_U32, AT(srt_latency_ms), 20, 2000, "200",
     "Time for sending lost SRT packets again, ms. An encoder may ask for more."},
    {"restream.targets_max", OPTION_U32, AT(restream_targets_max), 0, CONFIG_TARGETS_MAX, "3",
     "Other platforms that one channel may send its stream to. 0: no restreaming."},
    {"restream.hosts", OPTION_TEXT, AT(restream_hosts), 0, CONFIG_PATH_MAX - 1, "",
     "Restream targets in your own network, such as video.lan or 10.0.0.5:1936. Others need a "
     "public address."},
    {"restream.ca", OPTION_PATH, AT(restream_ca), 0, CONFIG_PATH_MAX - 1, "",
     "CA certificates used to verify restream targets (PEM). Empty: those of the system."},
    {"relay.cluster", OPTION_TEXT, AT(relay_cluster), 0, 1023, "",
     "For `weir relay`: the address of the site, or the addresses of several nodes."},
    {"relay.token", OPTION_SECRET, AT(relay_token), 0, 255, "",
     "For `weir relay`: its token from `weir relays add`."},
    {"relay.ca", OPTION_PATH, AT(relay_ca), 0, CONFIG_PATH_MAX - 1, "",
     "Authorities with which a relay verifies nodes and other relays (PEM). Empty: the system's."},
    {"logging.level", OPTION_LEVEL, AT(log_level), 0, 0, "info", "Least severe events to log."},
};
const size_t option_table_len = sizeof(option_table) / sizeof(option_table[0]);

const struct option_spec *option_find(const char *name)
{
    for (size_t i = 0; i < option_table_len; i++) {
        if (strcmp(option_table[i].name, name) == 0) {
            return &option_table[i];
        }
    }
    return NULL;
}

const struct role_name role_names[] = {
    {"log", CONFIG_ROLE_LOG},
    {"ingest", CONFIG_ROLE_INGEST},
    {"transcode", CONFIG_ROLE_TRANSCODE},
    {"edge", CONFIG_ROLE_EDGE},
    {"chat", CONFIG_ROLE_CHAT},
    {"api", CONFIG_ROLE_API},
};
const size_t role_names_len = sizeof(role_names) / sizeof(role_names[0]);

static const char *const level_names[] = {"error", "warn", "info", "debug"};

/* Decimal digits only. */
static int parse_u64(const char *text, uint64_t min, uint64_t max, uint64_t *ret_value,
                     struct error *err)
{
    char *end;
    errno = 0;
    unsigned long long v = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0') {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is not a whole number", text);
    }
    if (errno != 0 || v < min || v > max) {
        return error_set(err, WEIR_ECONFIG, "%.40s is out of range", text);
    }
    *ret_value = v;
    return 0;
}

static int parse_u32(const char *text, uint32_t min, uint32_t max, uint32_t *ret_value,
                     struct error *err)
{
    uint64_t v = 0;
    int rc = parse_u64(text, min, max, &v, err);
    if (rc == 0) {
        *ret_value = (uint32_t)v;
    }
    return rc;
}

/* Copies host:port of "http://host:port/" to `out`. */
static int strip_scheme(const char *text, char out[ADDRESS_TEXT_MAX], struct error *err)
{
    static const char *const schemes[] = {"http://", "rtmp://", "srt://"};
    const char *p = text;
    for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++) {
        size_t n = strlen(schemes[i]);
        p += p == text && strncasecmp(text, schemes[i], n) == 0 ? n : 0;
    }
    size_t n = strlen(p);
    n -= p != text && n > 0 && p[n - 1] == '/';
    if (strstr(p, "://") != NULL || (p != text && memchr(p, '/', n) != NULL)) {
        return error_set(err, WEIR_ECONFIG, "'%.80s' is a URL; write only its host:port", text);
    }
    if (n >= ADDRESS_TEXT_MAX) {
        return error_set(err, WEIR_ECONFIG, "'%.80s...' is too long", text);
    }
    memcpy(out, p, n);
    out[n] = '\0';
    return 0;
}

int config_address_parse(const char *given, struct config_address *ret_address, struct error *err)
{
    struct config_address a = {0};
    char text[ADDRESS_TEXT_MAX];
    int rc = strip_scheme(given, text, err);
    if (rc != 0) {
        return rc;
    }
    const char *colon = strrchr(text, ':');
    if (colon == NULL || colon == text || (text[0] == '[' && text[strlen(text) - 1] == ']')) {
        return error_set(err, WEIR_ECONFIG, "'%.80s' is not host:port", text);
    }
    const char *host = text;
    size_t n = (size_t)(colon - text);
    if (host[0] == '[' && n > 2 && host[n - 1] == ']') { /* [::1]:80 */
        host++;
        n -= 2;
    } else if (memchr(host, ':', n) != NULL) {
        return error_set(err, WEIR_ECONFIG, "'%.80s': an IPv6 host is written [host]:port", text);
    }
    if (n >= sizeof(a.host) || strcspn(host, " \t,/") < n) {
        return error_set(err, WEIR_ECONFIG, "'%.80s': not a host name", text);
    }
    memcpy(a.host, host, n);
    uint32_t port = 0;
    if (parse_u32(colon + 1, 1, UINT16_MAX, &port, NULL) != 0) {
        return error_set(err, WEIR_ECONFIG, "'%.80s': the port must be 1 to 65535", text);
    }
    a.port = (uint16_t)port;
    *ret_address = a;
    return 0;
}

/* Cuts the next word off *text; NULL at the end. */
static char *next_word(char **text)
{
    char *p = *text + strspn(*text, " \t,");
    if (*p == '\0') {
        return NULL;
    }
    size_t n = strcspn(p, " \t,");
    *text = p[n] != '\0' ? p + n + 1 : p + n;
    p[n] = '\0';
    return p;
}

/* Names become file names and metric labels. */
static int copy_name(const char *word, char out[CONFIG_NAME_MAX], struct error *err)
{
    size_t n = strlen(word);
    if (n == 0 || n >= CONFIG_NAME_MAX ||
        strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") != n) {
        return error_set(err, WEIR_ECONFIG,
                         "'%.80s' is not a name (letters, digits, _ and -, at most %d)", word,
                         CONFIG_NAME_MAX - 1);
    }
    memcpy(out, word, n + 1);
    return 0;
}

/* A value of a cluster.node or log.topic line, without quotes. */
static char *unquoted(char *value)
{
    char *inner = config_text_unquote(value);
    return inner != NULL ? inner : value;
}

static int set_text(const struct option_spec *spec, const char *value, char *out, struct error *err)
{
    size_t n = strlen(value);
    if (n < spec->min || n > spec->max) {
        return error_set(err, WEIR_ECONFIG, "it has %zu characters", n);
    }
    memcpy(out, value, n + 1);
    return 0;
}

static int set_roles(char *value, uint32_t *ret_roles, struct error *err)
{
    uint32_t roles = 0;
    for (char *word; (word = next_word(&value)) != NULL;) {
        size_t i = 0;
        while (i < role_names_len && strcmp(role_names[i].name, word) != 0) {
            i++;
        }
        if (i == role_names_len) {
            return error_set(err, WEIR_ECONFIG, "'%.40s' is not a role", word);
        }
        roles |= role_names[i].bit;
    }
    if (roles == 0) {
        return error_set(err, WEIR_ECONFIG, "no role is named");
    }
    *ret_roles = roles;
    return 0;
}

bool config_flag_parse(const char *text, bool *ret_on)
{
    static const char *const words[][2] = {
        {"no", "yes"}, {"false", "true"}, {"off", "on"}, {"0", "1"}};
    for (size_t i = 0; i < 2 * sizeof(words) / sizeof(words[0]); i++) {
        if (strcasecmp(text, words[i / 2][i % 2]) == 0) {
            *ret_on = i % 2 == 1;
            return true;
        }
    }
    return false;
}

static int set_yes(const char *value, uint32_t *ret_yes, struct error *err)
{
    bool on = false;
    if (!config_flag_parse(value, &on)) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is neither yes nor no", value);
    }
    *ret_yes = on;
    return 0;
}

static int set_level(const char *value, uint32_t *ret_level, struct error *err)
{
    for (uint32_t i = 0; i < sizeof(level_names) / sizeof(level_names[0]); i++) {
        if (strcasecmp(level_names[i], value) == 0 ||
            (i == 1 && strcasecmp(value, "warning") == 0)) {
            *ret_level = i;
            return 0;
        }
    }
    return error_set(err, WEIR_ECONFIG, "'%.40s' is not a level", value);
}

static int set_encoder(const char *value, char *ret_name, struct error *err)
{
    static const char *const names[] = {"auto", "libx264", "h264_vaapi", "h264_nvenc", "h264_qsv"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcasecmp(names[i], value) == 0) {
            memcpy(ret_name, names[i], strlen(names[i]) + 1);
            return 0;
        }
    }
    return error_set(err, WEIR_ECONFIG, "'%.40s' is not an encoder", value);
}

static int set_signup(const char *value, uint32_t *ret_signup, struct error *err)
{
    static const char *const words[] = {[CONFIG_SIGNUP_CLOSED] = "closed",
                                        [CONFIG_SIGNUP_INVITATION] = "invitation",
                                        [CONFIG_SIGNUP_OPEN] = "open",
                                        [CONFIG_SIGNUP_PROVIDER] = "provider"};
    for (uint32_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcasecmp(words[i], value) == 0) {
            *ret_signup = i;
            return 0;
        }
    }
    return error_set(err, WEIR_ECONFIG, "'%.40s' is none of them", value);
}

static int set_public_url(const char *value, char out[CONFIG_URL_MAX], struct error *err)
{
    if (!config_origin_copy(value, out)) {
        return error_set(err, WEIR_ECONFIG,
                         "public=%.80s: expected a URL without a path, such as "
                         "https://n1.example.org",
                         value);
    }
    return 0;
}

static int set_site_url(const char *value, char out[CONFIG_URL_MAX], struct error *err)
{
    out[0] = '\0';
    if (value[0] != '\0' && !config_origin_copy(value, out)) {
        return error_set(err, WEIR_ECONFIG, "'%.80s' is not like https://live.example.org", value);
    }
    return out[0] != '\0' ? config_origin_check(out, err) : 0;
}

/* One `key=value` word of a cluster.node line. */
static int set_node_field(struct config_node *node, char *word, uint32_t *seen, struct error *err)
{
    static const char *const others[] = {"id", "log", "public"};
    enum { ID, LOG, PUBLIC, OTHERS };
    char *value = strchr(word, '=');
    if (value == NULL) {
        return error_set(err, WEIR_ECONFIG, "'%.80s' has no =", word);
    }
    *value++ = '\0';
    value = unquoted(value);
    for (unsigned i = 0; i < OTHERS + NODE_ADDRESSES; i++) {
        if (strcmp(i < OTHERS ? others[i] : node_addresses[i - OTHERS].name, word) != 0) {
            continue;
        }
        if ((*seen & 1U << i) != 0) {
            return error_set(err, WEIR_ECONFIG, "%s= is given twice", word);
        }
        *seen |= 1U << i;
        if (i == ID) {
            return parse_u32(value, 1, 0x80000000U, &node->id, err);
        }
        if (i == PUBLIC) {
            return set_public_url(value, node->public_url, err);
        }
        if (i >= OTHERS) {
            return config_address_parse(value, node_address_at(node, i - OTHERS), err);
        }
        uint32_t log = 1;
        int rc = set_yes(value, &log, err);
        node->no_log = log == 0;
        return rc;
    }
    return error_set(err, WEIR_ECONFIG, "%.40s= is unknown", word);
}

static int add_node(char *value, struct config *config, struct error *err)
{
    struct config_node node = {0};
    uint32_t seen = 0;
    if (config->n_nodes == CONFIG_NODES_MAX) {
        return error_set(err, WEIR_ECONFIG, "more than %d nodes", CONFIG_NODES_MAX);
    }
    char *word = next_word(&value);
    int rc = copy_name(word != NULL ? unquoted(word) : "", node.name, err);
    while (rc == 0 && (word = next_word(&value)) != NULL) {
        rc = set_node_field(&node, word, &seen, err);
    }
    if (rc == 0 && node.id == 0) {
        rc = error_set(err, WEIR_ECONFIG, "id= is missing");
    }
    for (unsigned i = 0; i < NODE_ADDRESSES && rc == 0; i++) {
        if (node_addresses[i].use == ADDRESS_REQUIRED && node_address(&node, i)->port == 0) {
            rc = error_set(err, WEIR_ECONFIG, "%s= is missing", node_addresses[i].name);
        }
    }
    for (uint32_t i = 0; rc == 0 && i < config->n_nodes; i++) {
        if (strcmp(config->nodes[i].name, node.name) == 0) {
            rc = error_set(err, WEIR_ECONFIG, "node %s is given twice", node.name);
        } else if (config->nodes[i].id == node.id) {
            rc = error_set(err, WEIR_ECONFIG, "id=%u is already that of node %s", node.id,
                           config->nodes[i].name);
        }
    }
    if (rc == 0) {
        config_default_internal(&node);
        config->nodes[config->n_nodes++] = node;
    }
    return rc;
}

/* A hundred years. */
#define RETAIN_MS_MAX 3155760000000ULL

static bool is_among(const char *name, const char *const *names, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Weir's own topics whose records are events: every record counts. */
static bool is_of_events(const char *name)
{
    static const char *const names[] = {"accounts", "chat", "ledger", "lifecycle"};
    return is_among(name, names, sizeof(names) / sizeof(names[0]));
}

/* Weir's own topics that need the newest record of each key, however old it is. */
static bool is_of_state(const char *name)
{
    static const char *const names[] = {"meta", CONFIG_TOPIC_GROUPS, CONFIG_TOPIC_PRIVATE};
    return is_among(name, names, sizeof(names) / sizeof(names[0]));
}

/* A node that starts empty needs all records, or a snapshot of those that are gone. */
static int check_retention(const struct config_topic *topic, struct error *err)
{
    if (config_is_trimmed(topic->name) && topic->retain_mib != 0) {
        return error_set(err, WEIR_ECONFIG,
                         "%s is trimmed by age: write retain_ms=, not retain_mib=", topic->name);
    }
    if (!config_is_trimmed(topic->name) &&
        (is_of_events(topic->name) || is_of_state(topic->name))) {
        return error_set(err, WEIR_ECONFIG,
                         "%s is kept permanently: no retain_ms= or retain_mib=", topic->name);
    }
    return 0;
}

/* "retain_ms=5" and the like. */
static int set_topic_field(struct config_topic *topic, char *word, struct error *err)
{
    char *value = strchr(word, '=');
    if (value == NULL) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is unexpected", word);
    }
    *value++ = '\0';
    value = unquoted(value);
    if (strcmp(word, "retain_ms") == 0 && strcasecmp(value, "forever") == 0) {
        topic->retain_ms = config_is_trimmed(topic->name) ? RETAIN_MS_MAX : 0;
        return 0;
    }
    if (strcmp(word, "retain_ms") == 0) {
        int rc =
            config_text_number(value, CONFIG_UNIT_MS, 1, RETAIN_MS_MAX, &topic->retain_ms, err);
        return rc == 0 ? check_retention(topic, err) : rc;
    }
    if (strcmp(word, "retain_mib") == 0) {
        int rc = config_text_number(value, CONFIG_UNIT_MIB, 1, UINT32_MAX, &topic->retain_mib, err);
        return rc == 0 ? check_retention(topic, err) : rc;
    }
    if (strcmp(word, "tombstone_ms") == 0) {
        return config_text_number(value, CONFIG_UNIT_MS, 1, RETAIN_MS_MAX, &topic->tombstone_ms,
                                  err);
    }
    if (strcmp(word, "compact") == 0) {
        if (strcmp(value, "yes") == 0 && is_of_events(topic->name)) {
            return error_set(err, WEIR_ECONFIG, "%s holds events and can't be compacted",
                             topic->name);
        }
        return set_yes(value, &topic->compact, err);
    }
    return error_set(err, WEIR_ECONFIG, "%.40s= is unknown", word);
}

static int add_topic(char *value, struct config *config, struct error *err)
{
    static const char key[] = "partitions=";
    struct config_topic topic = {0};
    if (config->n_topics == CONFIG_LINES_MAX) {
        return error_set(err, WEIR_ECONFIG, "more than %d topics", CONFIG_LINES_MAX);
    }
    char *word = next_word(&value);
    int rc = copy_name(word != NULL ? unquoted(word) : "", topic.name, err);
    if (rc != 0) {
        return rc;
    }
    topic.compact = is_of_state(topic.name);
    word = next_word(&value);
    if (word == NULL || strncmp(word, key, sizeof(key) - 1) != 0) {
        return error_set(err, WEIR_ECONFIG, "partitions= is missing");
    }
    rc = parse_u32(unquoted(word + sizeof(key) - 1), 1, 1024, &topic.partitions, err);
    while (rc == 0 && (word = next_word(&value)) != NULL) {
        rc = set_topic_field(&topic, word, err);
    }
    for (uint32_t i = 0; rc == 0 && i < config->n_topics; i++) {
        if (strcmp(config->topics[i].name, topic.name) == 0) {
            rc = error_set(err, WEIR_ECONFIG, "topic %s is given twice", topic.name);
        }
    }
    if (rc == 0) {
        config->topics[config->n_topics++] = topic;
    }
    return rc;
}

static int set_u32(const struct option_spec *spec, const char *value, uint32_t *out,
                   struct error *err)
{
    uint64_t v = 0;
    int rc = config_text_number(value, config_unit_of(spec->name), spec->min, spec->max, &v, err);
    *out = rc == 0 ? (uint32_t)v : *out;
    return rc;
}

/* The address to listen on may be every address: "*:80", ":80". */
static int set_address(const char *value, struct config_address *out, struct error *err)
{
    uint32_t port = 0;
    const char *digits = value + (value[0] == '*');
    if (digits[0] == ':' && parse_u32(digits + 1, 1, UINT16_MAX, &port, NULL) == 0) {
        *out = (struct config_address){.port = (uint16_t)port};
        return 0;
    }
    return config_address_parse(value, out, err);
}

int option_set(const struct option_spec *spec, char *value, struct config *config,
               struct error *err)
{
    void *at = (char *)config + spec->at;
    switch (spec->type) {
    case OPTION_TEXT:
    case OPTION_PATH:
    case OPTION_SECRET:
        return set_text(spec, value, at, err);
    case OPTION_U32:
        return set_u32(spec, value, at, err);
    case OPTION_ADDRESS:
        return set_address(value, at, err);
    case OPTION_ROLES:
        return set_roles(value, at, err);
    case OPTION_YES:
        return set_yes(value, at, err);
    case OPTION_LEVEL:
        return set_level(value, at, err);
    case OPTION_LADDER:
        return config_ladder_parse(value, at, err);
    case OPTION_ENCODER:
        return set_encoder(value, at, err);
    case OPTION_SIGNUP:
        return set_signup(value, at, err);
    case OPTION_URL:
        return set_site_url(value, at, err);
    case OPTION_NODE:
        return add_node(value, config, err);
    case OPTION_TOPIC:
        return add_topic(value, config, err);
    }
    return WEIR_EINVAL;
}

void option_expects(const struct option_spec *spec, char *out, size_t out_size)
{
    switch (spec->type) {
    case OPTION_TEXT:
    case OPTION_PATH:
    case OPTION_SECRET:
        (void)snprintf(out, out_size, "%u to %u characters", spec->min, spec->max);
        break;
    case OPTION_U32:
        (void)snprintf(out, out_size, "%u to %u", spec->min, spec->max);
        break;
    case OPTION_ADDRESS:
        (void)snprintf(out, out_size, "host:port");
        break;
    case OPTION_ROLES:
        (void)snprintf(out, out_size, "some of log ingest transcode edge chat api");
        break;
    case OPTION_YES:
        (void)snprintf(out, out_size, "yes or no");
        break;
    case OPTION_LEVEL:
        (void)snprintf(out, out_size, "error, warn, info or debug");
        break;
    case OPTION_LADDER:
        (void)snprintf(out, out_size, "all, none, or a list such as 720p60 480p30 audio");
        break;
    case OPTION_ENCODER:
        (void)snprintf(out, out_size, "auto, libx264, h264_vaapi, h264_nvenc or h264_qsv");
        break;
    case OPTION_SIGNUP:
        (void)snprintf(out, out_size, "closed, invitation, provider or open");
        break;
    case OPTION_URL:
        (void)snprintf(out, out_size, "a URL without a path");
        break;
    case OPTION_NODE:
        (void)snprintf(out, out_size,
                       "NAME id=1..2147483648 peer=H:P broker=H:P http=H:P rtmp=H:P [https=H:P] "
                       "[rtmps=H:P] [srt=H:P] [internal=H:P] [log=no] [public=URL]");
        break;
    case OPTION_TOPIC:
        (void)snprintf(out, out_size,
                       "NAME partitions=1..1024 [retain_ms=N] [retain_mib=N] [compact=yes|no] "
                       "[tombstone_ms=N]");
        break;
    }
}
