// The partition of a channel.

/** Kafka's hash of a key, as in base/murmur2.c. */
export function partitionOf(name, partitions) {
  const FACTOR = 0x5bd1e995;
  const bytes = Buffer.from(name);
  let hash = 0x9747b28c ^ bytes.length;
  const rest = bytes.length % 4;
  for (let at = 0; at < bytes.length - rest; at += 4) {
    const word = Math.imul(bytes.readInt32LE(at), FACTOR);
    hash = Math.imul(hash, FACTOR) ^ Math.imul(word ^ (word >>> 24), FACTOR);
  }
  if (rest > 0) hash = Math.imul(hash ^ bytes.readUIntLE(bytes.length - rest, rest), FACTOR);
  hash = Math.imul(hash ^ (hash >>> 13), FACTOR);
  return ((hash ^ (hash >>> 15)) & 0x7fffffff) % partitions;
}
