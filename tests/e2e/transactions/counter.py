"""Copies NAME.in to NAME.out, and writes the size of each transaction to NAME.counts.

usage: counter.py BROKERS NAME INSTANCE CONSUMER_SETTINGS_JSON

It asks for a line of input before each commit. It ends at any error that a repeat can't cure.
"""
import json
import sys

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

brokers, name, instance, settings = sys.argv[1:]
common = {'bootstrap.servers': brokers, 'reconnect.backoff.max.ms': 500}
producer = Producer({**common, 'transactional.id': f'{name}-{instance}',
                     'transaction.timeout.ms': 20000})
consumer = Consumer({**common, 'group.id': name, 'enable.auto.commit': False,
                     'auto.offset.reset': 'earliest', 'isolation.level': 'read_committed',
                     'fetch.wait.max.ms': 50, **json.loads(settings)})


def repeat(call, *arguments):
    while True:
        try:
            return call(*arguments)
        except KafkaException as exception:
            if not exception.args[0].retriable():
                raise


def next_records():
    """A rebalance happens only in poll(). It must not take the partition of a record in hand."""
    in_hand.clear()
    while len(in_hand) < 10:
        record = consumer.poll(0 if in_hand else 0.1)
        if record is None:
            break
        if not record.error():
            in_hand.append(record)
        elif record.error().fatal():
            raise KafkaException(record.error())
    return in_hand


def drop_revoked(_, partitions):
    revoked = {p.partition for p in partitions}
    in_hand[:] = [record for record in in_hand if record.partition() not in revoked]


in_hand = []
repeat(producer.init_transactions)
consumer.subscribe([f'{name}.in'], on_revoke=drop_revoked)
while True:
    records = next_records()
    if not records:
        continue
    member = consumer.consumer_group_metadata()
    producer.begin_transaction()
    for record in records:
        producer.produce(f'{name}.out', record.value(), key=record.value())
    producer.produce(f'{name}.counts', str(len(records)))
    producer.flush()
    ends = {record.partition(): record.offset() + 1 for record in records}
    offsets = [TopicPartition(f'{name}.in', *end) for end in ends.items()]
    repeat(producer.send_offsets_to_transaction, offsets, member)
    input('commit?')
    repeat(producer.commit_transaction)
