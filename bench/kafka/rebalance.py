"""The longest gap between two records of a partition that stays with its consumer, while an eleventh
member joins a group of KIP-848. Each partition gets a record every 10 ms.

usage: rebalance.py BOOTSTRAP JOINS
"""
import sys
import time

from confluent_kafka import Producer
from plain_consumer import PlainConsumer

TOPIC = 's16'
MEMBERS = 10
PARTITIONS = 16
EVERY_S = 0.01
LIMIT_S = 120
SETTINGS = {'bootstrap.servers': sys.argv[1], 'socket.nagle.disable': True, 'log_level': 3}

producer = Producer({**SETTINGS, 'linger.ms': 0})
members = []
readers = {}  # by partition: the member that has read its last record
read_at = {}


def join():
    settings = {**SETTINGS, 'group.id': TOPIC, 'group.protocol': 'consumer'}
    members.append(PlainConsumer(settings, TOPIC))


def is_balanced():
    shares = [member.assigned(range(PARTITIONS)) for member in members]
    sizes = [len(share) for share in shares]
    are_read = all(readers.get(p) is m for m, share in zip(members, shares) for p in share)
    return are_read and sum(sizes) == PARTITIONS and max(sizes) - min(sizes) <= 1


def run_until_balanced(more_s):
    """Returns the longest gap of the partitions that have kept their reader, in ms."""
    gaps = dict.fromkeys(readers, 0)
    start = time.monotonic()
    end = None
    while end is None or time.monotonic() < end:
        for partition in range(PARTITIONS):
            producer.produce(TOPIC, b'x' * 100, partition=partition)
        producer.poll(0)
        time.sleep(EVERY_S)
        for member in members:
            for partition in member.read():
                now = time.monotonic()
                if partition in gaps and readers[partition] is member:
                    gaps[partition] = max(gaps[partition], now - read_at[partition])
                else:
                    gaps.pop(partition, None)
                readers[partition], read_at[partition] = member, now
        if end is None and set(readers.values()) == set(members) and is_balanced():
            end = time.monotonic() + more_s
        if time.monotonic() > start + LIMIT_S:
            sys.exit('the group does not settle')
    now = time.monotonic()
    return 1000 * max((max(gap, now - read_at[p]) for p, gap in gaps.items()), default=0)


for _ in range(MEMBERS):
    join()
pauses, steady = [], []
for _ in range(int(sys.argv[2])):
    run_until_balanced(1)
    steady.append(run_until_balanced(5))
    join()
    pauses.append(run_until_balanced(1))
    print(f'# join: {pauses[-1]:.0f} ms; the 5 s before it: {steady[-1]:.0f} ms', flush=True)
    members.pop().close()
print(f'kafka.rebalance_pause_ms {max(pauses):.0f} ms')
print(f'kafka.steady_pause_ms {max(steady):.0f} ms')
for consumer in members:
    consumer.close()
producer.flush()
