"""Brokers of Kafka for tests: the mock cluster that librdkafka brings along, and a consumer."""
import ctypes
import time
from ctypes import (POINTER, Structure, c_char_p, c_int, c_int16, c_int32, c_int64, c_size_t,
                    c_void_p)

from .nodes import Skip
from .wait import wait_until


class Message(Structure):
    _fields_ = [("error", c_int), ("topic", c_void_p), ("partition", c_int32),
                ("payload", c_void_p), ("size", c_size_t), ("key", c_void_p),
                ("key_size", c_size_t), ("offset", c_int64), ("own", c_void_p)]


FUNCTIONS = {  # name: (type of the result, types of the arguments)
    "conf_new": (c_void_p, []),
    "conf_set": (c_int, [c_void_p, c_char_p, c_char_p, c_char_p, c_size_t]),
    "new": (c_void_p, [c_int, c_void_p, c_char_p, c_size_t]),
    "destroy": (None, [c_void_p]),
    "mock_cluster_new": (c_void_p, [c_void_p, c_int]),
    "mock_cluster_destroy": (None, [c_void_p]),
    "mock_cluster_bootstraps": (c_char_p, [c_void_p]),
    "mock_topic_create": (c_int, [c_void_p, c_char_p, c_int, c_int]),
    "mock_broker_set_down": (c_int, [c_void_p, c_int32]),
    "mock_broker_set_up": (c_int, [c_void_p, c_int32]),
    "mock_push_request_errors_array": (None, [c_void_p, c_int16, c_size_t, POINTER(c_int)]),
    "mock_clear_request_errors": (None, [c_void_p, c_int16]),
    "query_watermark_offsets": (c_int, [c_void_p, c_char_p, c_int32, POINTER(c_int64),
                                        POINTER(c_int64), c_int]),
    "topic_new": (c_void_p, [c_void_p, c_char_p, c_void_p]),
    "topic_destroy": (None, [c_void_p]),
    "consume_start": (c_int, [c_void_p, c_int32, c_int64]),
    "consume": (POINTER(Message), [c_void_p, c_int32, c_int]),
    "consume_stop": (c_int, [c_void_p, c_int32]),
    "topic_partition_list_new": (c_void_p, [c_int]),
    "topic_partition_list_add": (c_void_p, [c_void_p, c_char_p, c_int32]),
    "topic_partition_list_destroy": (None, [c_void_p]),
    "assign": (c_int, [c_void_p, c_void_p]),
    "consumer_poll": (POINTER(Message), [c_void_p, c_int]),
    "message_destroy": (None, [POINTER(Message)]),
    "consumer_close": (c_int, [c_void_p]),
}
PRODUCER, CONSUMER = 0, 1
PRODUCE_REQUEST = 0


class Brokers:
    """Three brokers, in this process."""

    def __init__(self) -> None:
        try:
            self.library = ctypes.CDLL("librdkafka.so.1")
        except OSError:
            raise Skip("librdkafka1 is not installed") from None
        for name, (result, arguments) in FUNCTIONS.items():
            function = getattr(self.library, f"rd_kafka_{name}")
            function.restype, function.argtypes = result, arguments
        self.owner = self._client(PRODUCER, {})
        self.cluster = self._call("mock_cluster_new", self.owner, 3)
        self.addresses = self._call("mock_cluster_bootstraps", self.cluster).decode()

    def __enter__(self) -> "Brokers":
        return self

    def __exit__(self, *_) -> None:
        self._call("mock_cluster_destroy", self.cluster)
        self._call("destroy", self.owner)

    def _call(self, name: str, *arguments):
        return getattr(self.library, f"rd_kafka_{name}")(*arguments)

    def _client(self, kind: int, properties: dict[str, str]):
        configuration, error = self._call("conf_new"), ctypes.create_string_buffer(512)
        for name, value in properties.items():
            done = self._call("conf_set", configuration, name.encode(), value.encode(), error, 512)
            assert done == 0, error.value
        return self._call("new", kind, configuration, error, 512) or error.value

    def create(self, topic: str, partitions: int = 1) -> None:
        assert self._call("mock_topic_create", self.cluster, topic.encode(), partitions, 3) == 0

    def set_up(self, is_up: bool) -> None:
        for broker in (1, 2, 3):
            self._call("mock_broker_set_up" if is_up else "mock_broker_set_down", self.cluster,
                       broker)

    def answer_producers(self, *codes: int) -> None:
        """The next requests with messages get these error codes; one that gets 0 succeeds."""
        self._call("mock_push_request_errors_array", self.cluster, PRODUCE_REQUEST, len(codes),
                   (c_int * len(codes))(*codes))

    def stop_refusing(self) -> None:
        self._call("mock_clear_request_errors", self.cluster, PRODUCE_REQUEST)

    def partition(self, topic: str, number: int = 0) -> list[tuple[bytes | None, bytes]]:
        """Key and text of exactly the messages that this partition has now."""
        consumer = self._client(CONSUMER, {"bootstrap.servers": self.addresses,
                                           "fetch.wait.max.ms": "10"})
        handle = self._call("topic_new", consumer, topic.encode(), None)
        first, end = c_int64(), c_int64()
        wait_until(lambda: self._call("query_watermark_offsets", consumer, topic.encode(), number,
                                      first, end, 20_000) == 0, "the partition's size", 60)
        assert first.value == 0, "the mock cluster has dropped old messages"
        assert self._call("consume_start", handle, number, 0) == 0
        found: list[tuple[bytes | None, bytes]] = []
        while len(found) < end.value:
            message = self._call("consume", handle, number, 60_000)
            assert message, f"only {len(found)} of {end.value} messages can be read"
            if (it := message.contents).error == 0:
                found.append((ctypes.string_at(it.key, it.key_size) if it.key else None,
                              ctypes.string_at(it.payload, it.size)))
            self._call("message_destroy", message)
        self._call("consume_stop", handle, number)
        self._call("topic_destroy", handle)
        self._call("destroy", consumer)
        return found

    def read(self, topic: str, quiet_s: float = 1.0) -> list[tuple[str, str]]:
        """Key and text of all messages of its first partition, until no more come."""
        consumer = self._client(CONSUMER, {"bootstrap.servers": self.addresses, "group.id": "test",
                                           "auto.offset.reset": "earliest"})
        places = self._call("topic_partition_list_new", 1)
        self._call("topic_partition_list_add", places, topic.encode(), 0)
        assert self._call("assign", consumer, places) == 0
        self._call("topic_partition_list_destroy", places)
        found: list[tuple[str, str]] = []
        deadline = time.monotonic() + 10
        while time.monotonic() < deadline:
            message = self._call("consumer_poll", consumer, 100)
            if not message:
                continue
            if message.contents.error == 0:
                it = message.contents
                found.append((ctypes.string_at(it.key, it.key_size).decode() if it.key else "",
                              ctypes.string_at(it.payload, it.size).decode()))
                deadline = time.monotonic() + quiet_s
            self._call("message_destroy", message)
        self._call("consumer_close", consumer)
        self._call("destroy", consumer)
        return found
