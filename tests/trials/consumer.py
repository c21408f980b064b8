"""A consumer that prints its events as lines of JSON, and leaves at SIGTERM.

usage: consumer.py SETTINGS TOPIC...
"""
import json
import signal
import sys
import time

from confluent_kafka import Consumer


def report(kind, value):
    print(json.dumps({'kind': kind, 'value': value, 'time': time.monotonic()}), flush=True)


def reporter(kind):
    return lambda _, partitions: report(kind, [f'{p.topic}-{p.partition}' for p in partitions])


stopped = []
signal.signal(signal.SIGTERM, lambda *_: stopped.append(True))
consumer = Consumer(json.loads(sys.argv[1]))
consumer.subscribe(sys.argv[2:], on_assign=reporter('assigned'), on_revoke=reporter('revoked'),
                   on_lost=reporter('lost'))
while not stopped:
    message = consumer.poll(0.2)
    if message is None:
        continue
    if message.error():
        report('error', message.error().str())
    else:
        report('record', message.value().decode())
consumer.close()
