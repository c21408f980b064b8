/* The settings of Kafka's topics. The ranges are those that a record may have; settings_check.h
 * narrows them for changes. */
#include "nodes/broker/topics/settings.h"

#define HOUR_MS INT64_C(3600000)
#define DAY_MS  (24 * HOUR_MS)

#define LEVEL    "The level for batches that compression.type converts to this codec."
#define THROTTLE "Applies only with a broker's throttled rate. Weir has log.catchup_mib_s instead."
#define FLUSH    "Always met: each batch is fsynced before it is acknowledged."
#define REMOTE   "Applies only with remote.storage.enable."
#define FILES    "Tunes Kafka's own files. Weir only stores it."

static const char *const booleans[] = {"false", "true", NULL};
static const char *const policies[] = {"delete", "compact", NULL};
static const char *const timestamps[] = {"CreateTime", "LogAppendTime", NULL};
static const char *const compressions[] = {"producer", "uncompressed", "gzip", "snappy",
                                           "lz4",      "zstd",         NULL};

const struct topic_setting topic_setting_table[TOPIC_SETTINGS] = {
    [TOPIC_CLEANUP_POLICY] =
        {"cleanup.policy", TOPIC_TYPE_LIST, TOPIC_CLEANUP_DELETE, 0, policies,
         .help = "delete applies the retention; compact keeps the newest record of each "
                 "key.",
         .broker_name = "log.cleanup.policy"},
    [TOPIC_RETENTION_MS] = {"retention.ms", TOPIC_TYPE_LONG, 7 * DAY_MS, -1,
                            .help = "Records that were appended earlier are deleted; -1: never.",
                            .broker_name = "log.retention.ms"},
    [TOPIC_RETENTION_BYTES] =
        {"retention.bytes", TOPIC_TYPE_LONG, -1, INT64_MIN,
         .help = "Size of a partition above which its oldest records are deleted; -1: "
                 "none.",
         .broker_name = "log.retention.bytes"},
    [TOPIC_DELETE_RETENTION_MS] = {"delete.retention.ms", TOPIC_TYPE_LONG, DAY_MS, 0,
                                   .help = "Compaction keeps a null value at least this long.",
                                   .broker_name = "log.cleaner.delete.retention.ms"},
    [TOPIC_MIN_COMPACTION_LAG_MS] = {"min.compaction.lag.ms", TOPIC_TYPE_LONG, 0, 0,
                                     .help = "Compaction keeps every record at least this long.",
                                     .broker_name = "log.cleaner.min.compaction.lag.ms"},
    [TOPIC_MAX_COMPACTION_LAG_MS] = {"max.compaction.lag.ms", TOPIC_TYPE_LONG, INT64_MAX, 1,
                                     .help =
                                         "Compaction starts when a record has waited this long.",
                                     .broker_name = "log.cleaner.max.compaction.lag.ms"},
    [TOPIC_SEGMENT_MS] = {"segment.ms", TOPIC_TYPE_LONG, 7 * DAY_MS, 1,
                          .help = "Longest time between the first and the last record of a file.",
                          .broker_name = "log.roll.ms"},
    [TOPIC_TIMESTAMP_TYPE] = {"message.timestamp.type", TOPIC_TYPE_STRING, TOPIC_CREATE_TIME, 0,
                              timestamps,
                              .help = "Whether a record has its producer's time or the log's.",
                              .broker_name = "log.message.timestamp.type"},
    [TOPIC_TIMESTAMP_BEFORE_MAX_MS] = {"message.timestamp.before.max.ms", TOPIC_TYPE_LONG,
                                       INT64_MAX, 0,
                                       .help = "How far a producer's time may be in the past.",
                                       .broker_name = "log.message.timestamp.before.max.ms"},
    [TOPIC_TIMESTAMP_AFTER_MAX_MS] = {"message.timestamp.after.max.ms", TOPIC_TYPE_LONG, HOUR_MS, 0,
                                      .help = "How far a producer's time may be in the future.",
                                      .broker_name = "log.message.timestamp.after.max.ms"},
    [TOPIC_MAX_MESSAGE_BYTES] = {"max.message.bytes", TOPIC_TYPE_INT, 1048588, 0,
                                 .help =
                                     "The largest batch. The default follows log.batch_kib_max.",
                                 .broker_name = "message.max.bytes"},
    [TOPIC_COMPRESSION_TYPE] = {"compression.type", TOPIC_TYPE_STRING, 0, 0, compressions,
                                .help = "The codec that batches are stored with.",
                                .broker_name = "compression.type"},
    [TOPIC_GZIP_LEVEL] = {"compression.gzip.level", TOPIC_TYPE_INT, -1, -1, .help = LEVEL,
                          .broker_name = "compression.gzip.level", .max = 9, .needs_level_2 = true},
    [TOPIC_LZ4_LEVEL] = {"compression.lz4.level", TOPIC_TYPE_INT, 9, 1, .help = LEVEL,
                         .broker_name = "compression.lz4.level", .max = 17, .needs_level_2 = true},
    [TOPIC_ZSTD_LEVEL] = {"compression.zstd.level", TOPIC_TYPE_INT, 3, -131072, .help = LEVEL,
                          .broker_name = "compression.zstd.level", .max = 22,
                          .needs_level_2 = true},
    [TOPIC_DIRTY_RATIO] = {"min.cleanable.dirty.ratio", TOPIC_TYPE_DOUBLE, TOPIC_RATIO_UNIT / 2, 0,
                           .help = "Compaction starts when this share of a partition is new.",
                           .broker_name = "log.cleaner.min.cleanable.ratio"},
    [TOPIC_MIN_INSYNC_REPLICAS] = {"min.insync.replicas", TOPIC_TYPE_INT, 1, 1,
                                   .help =
                                       "A majority of the replicas has each acknowledged batch.",
                                   .broker_name = "min.insync.replicas"},
    [TOPIC_SEGMENT_BYTES] = {"segment.bytes", TOPIC_TYPE_INT, 1073741824, 14,
                             .help =
                                 "The largest file, at least 1 MiB. log.segment_mib limits it too.",
                             .broker_name = "log.segment.bytes"},
    [TOPIC_SEGMENT_JITTER_MS] = {"segment.jitter.ms", TOPIC_TYPE_LONG, 0, 0,
                                 .help = "Each partition shortens segment.ms by up to this much.",
                                 .broker_name = "log.roll.jitter.ms"},
    [TOPIC_UNCLEAN_ELECTION] = {"unclean.leader.election.enable", TOPIC_TYPE_BOOLEAN, 0, 0,
                                booleans,
                                .help = "Only a replica with all acknowledged records can lead.",
                                .broker_name = "unclean.leader.election.enable"},
    [TOPIC_REMOTE_STORAGE] = {"remote.storage.enable", TOPIC_TYPE_BOOLEAN, 0, 0, booleans,
                              .help = "Weir has no remote storage for topics.",
                              .needs_level_2 = true},
    [TOPIC_LEADER_THROTTLED] = {"leader.replication.throttled.replicas", TOPIC_TYPE_LIST, 0, 0,
                                .help = THROTTLE},
    [TOPIC_FOLLOWER_THROTTLED] = {"follower.replication.throttled.replicas", TOPIC_TYPE_LIST, 0, 0,
                                  .help = THROTTLE},
    {"flush.messages", TOPIC_TYPE_LONG, INT64_MAX, 1, .help = FLUSH,
     .broker_name = "log.flush.interval.messages"},
    {"flush.ms", TOPIC_TYPE_LONG, INT64_MAX, 0, .help = FLUSH,
     .broker_name = "log.flush.interval.ms"},
    {"local.retention.bytes", TOPIC_TYPE_LONG, -2, -2, .help = REMOTE,
     .broker_name = "log.local.retention.bytes"},
    {"local.retention.ms", TOPIC_TYPE_LONG, -2, -2, .help = REMOTE,
     .broker_name = "log.local.retention.ms"},
    {"remote.log.copy.disable", TOPIC_TYPE_BOOLEAN, 0, 0, booleans, .help = REMOTE,
     .needs_level_2 = true},
    {"remote.log.delete.on.disable", TOPIC_TYPE_BOOLEAN, 0, 0, booleans, .help = REMOTE,
     .needs_level_2 = true},
    {"file.delete.delay.ms", TOPIC_TYPE_LONG, 60000, 0, .help = FILES,
     .broker_name = "log.segment.delete.delay.ms"},
    {"index.interval.bytes", TOPIC_TYPE_INT, 4096, 0, .help = FILES,
     .broker_name = "log.index.interval.bytes"},
    {"preallocate", TOPIC_TYPE_BOOLEAN, 0, 0, booleans, .help = FILES,
     .broker_name = "log.preallocate"},
    {"segment.index.bytes", TOPIC_TYPE_INT, 10485760, 4, .help = FILES,
     .broker_name = "log.index.size.max.bytes"},
    {"message.downconversion.enable", TOPIC_TYPE_BOOLEAN, 1, 0, booleans,
     .help = "Obsolete: as in Kafka 4, the old message formats are not served."},
};
