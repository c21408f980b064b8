"""A consumer of librdkafka without a rebalance callback. confluent_kafka always sets one, and
librdkafka pauses all partitions around it."""
import sys
from ctypes import CDLL, POINTER, Structure, byref, c_int, c_size_t, c_void_p, create_string_buffer

CONSUMER = 1
ANY_PARTITION = -1


class Handle(c_void_p):
    """ctypes would convert a plain c_void_p to an int."""


class Message(Structure):
    """The beginning of rd_kafka_message_t."""
    _fields_ = [('error', c_int), ('topic', c_void_p), ('partition', c_int)]


lib = CDLL(f'{sys.prefix}/lib/librdkafka.so.1')
lib.rd_kafka_conf_new.restype = Handle
lib.rd_kafka_new.restype = Handle
lib.rd_kafka_topic_partition_list_new.restype = Handle
lib.rd_kafka_topic_partition_list_find.restype = Handle
lib.rd_kafka_consumer_poll.restype = POINTER(Message)


class PlainConsumer:
    def __init__(self, settings, topic):
        why = create_string_buffer(512)
        size = c_size_t(len(why))
        conf = lib.rd_kafka_conf_new()
        for name, value in settings.items():
            if lib.rd_kafka_conf_set(conf, name.encode(), str(value).encode(), why, size):
                sys.exit(why.value.decode())
        self.topic = topic.encode()
        self.client = lib.rd_kafka_new(CONSUMER, conf, why, size)
        if not self.client:
            sys.exit(why.value.decode())
        lib.rd_kafka_poll_set_consumer(self.client)
        topics = lib.rd_kafka_topic_partition_list_new(1)
        lib.rd_kafka_topic_partition_list_add(topics, self.topic, ANY_PARTITION)
        if lib.rd_kafka_subscribe(self.client, topics):
            sys.exit(f'cannot subscribe to {topic}')
        lib.rd_kafka_topic_partition_list_destroy(topics)

    def read(self):
        """Takes the waiting records, and returns their partitions."""
        partitions = set()
        while message := lib.rd_kafka_consumer_poll(self.client, 0):
            if not message.contents.error:
                partitions.add(message.contents.partition)
            lib.rd_kafka_message_destroy(message)
        return partitions

    def assigned(self, partitions):
        own = Handle()
        if lib.rd_kafka_assignment(self.client, byref(own)):
            sys.exit('cannot read the assignment')
        found = [p for p in partitions
                 if lib.rd_kafka_topic_partition_list_find(own, self.topic, p)]
        lib.rd_kafka_topic_partition_list_destroy(own)
        return found

    def close(self):
        lib.rd_kafka_consumer_close(self.client)
        lib.rd_kafka_destroy(self.client)
