// The settings of topics in Kafka 4, with its defaults and ranges. `valid` values read back as
// written. Kafka refuses the `invalid` ones. Weir can't honour the `refused` ones. `capped` maps
// values that only permit something to those in effect.
const INT_MAX = 2n ** 31n - 1n;
const LONG_MAX = 2n ** 63n - 1n;

const range = (initial, min, max) => ({
  initial: `${initial}`,
  valid: [`${min}`, `${max}`],
  invalid: [`${BigInt(min) - 1n}`, `${BigInt(max) + 1n}`, '', '1.5', '10s'],
});
const int = (initial, min) => range(initial, min, INT_MAX);
const long = (initial, min) => range(initial, min, LONG_MAX);
const choice = (...valid) => ({ initial: valid[0], valid, invalid: ['', 'other', valid.join()] });
const flag = choice('false', 'true');
const onlyFalse = { ...flag, valid: ['false'], capped: { true: 'false' } };
const replicas = {
  initial: '',
  valid: ['', '*', '0:16', '1:32,0:16'],
  invalid: ['0', '0:x', '*,0:16'],
  capped: { [Array.from({ length: 99 }, (_, i) => `${i}:16`).join()]: '' },
};

export const SETTINGS = {
  'cleanup.policy': {
    initial: 'delete',
    valid: ['delete', 'compact', 'compact,delete', 'delete,compact', ''],
    invalid: ['keep', 'compact,keep'],
  },
  'compression.gzip.level': { initial: '-1', valid: ['-1', '1', '9'], invalid: ['-2', '0', '10'] },
  'compression.lz4.level': range(9, 1, 17),
  'compression.type': choice('producer', 'uncompressed', 'zstd', 'lz4', 'snappy', 'gzip'),
  'compression.zstd.level': range(3, -131072, 22),
  'delete.retention.ms': long(86400000, 0),
  'file.delete.delay.ms': long(60000, 0),
  'flush.messages': long(LONG_MAX, 1),
  'flush.ms': long(LONG_MAX, 0),
  'follower.replication.throttled.replicas': replicas,
  'index.interval.bytes': int(4096, 0),
  'leader.replication.throttled.replicas': replicas,
  'local.retention.bytes': long(-2, -2),
  'local.retention.ms': long(-2, -2),
  'max.compaction.lag.ms': long(LONG_MAX, 1),
  'max.message.bytes': {
    ...int(1048588, 0),
    initial: /^1048[67]\d\d$/, // Weir allows for a record of 1 MiB with its batch
    valid: ['0', '16777216'],
    capped: { 16777217: '16777216', [INT_MAX]: '16777216' },
  },
  'message.timestamp.after.max.ms': long(3600000, 0),
  'message.timestamp.before.max.ms': long(LONG_MAX, 0),
  'message.timestamp.type': choice('CreateTime', 'LogAppendTime'),
  'min.cleanable.dirty.ratio': {
    initial: '0.5',
    valid: ['0.0', '0.01', '1.0'],
    invalid: ['-0.1', '1.1', '', 'half'],
  },
  'min.compaction.lag.ms': long(0, 0),
  'min.insync.replicas': { ...int(1, 1), valid: ['1', '2'], refused: { 3: /majority of 3/ } },
  preallocate: flag,
  'remote.log.copy.disable': flag,
  'remote.log.delete.on.disable': flag,
  'remote.storage.enable': onlyFalse,
  'retention.bytes': long(-1, -LONG_MAX - 1n),
  'retention.ms': long(604800000, -1),
  'segment.bytes': { ...int(1073741824, 14), valid: ['1048576', `${INT_MAX}`] }, // 14 as in Kafka 3
  'segment.index.bytes': int(10485760, 4),
  'segment.jitter.ms': long(0, 0),
  'segment.ms': long(604800000, 1),
  'unclean.leader.election.enable': onlyFalse,
};
