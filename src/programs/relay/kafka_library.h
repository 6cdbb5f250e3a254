// KafkaLibrary: the functions of librdkafka that the relay uses.
//
// How it works  The library is loaded when it is needed (Debian: librdkafka1), so that a relay
//               without Kafka does not depend on it. The types of the functions come from the
//               library's header, and their addresses from dlsym(). It is never unloaded.
// Threads       Any.
// Failure       load() fails if the library is missing or too old.
#pragma once

#include <librdkafka/rdkafka.h>

#include "base/result.h"

namespace banyan::relay {

struct KafkaLibrary {
  static Result<KafkaLibrary> load();

  // Each has the name that the library gives it, without the prefix rd_kafka_.
  decltype(&rd_kafka_version) version = nullptr;
  decltype(&rd_kafka_conf_new) conf_new = nullptr;
  decltype(&rd_kafka_conf_destroy) conf_destroy = nullptr;
  decltype(&rd_kafka_conf_set) conf_set = nullptr;
  decltype(&rd_kafka_conf_get) conf_get = nullptr;
  decltype(&rd_kafka_conf_set_opaque) conf_set_opaque = nullptr;
  decltype(&rd_kafka_conf_set_dr_msg_cb) conf_set_dr_msg_cb = nullptr;
  decltype(&rd_kafka_conf_set_error_cb) conf_set_error_cb = nullptr;
  decltype(&rd_kafka_new) make = nullptr;  // rd_kafka_new
  decltype(&rd_kafka_destroy) destroy = nullptr;
  decltype(&rd_kafka_topic_new) topic_new = nullptr;
  decltype(&rd_kafka_topic_destroy) topic_destroy = nullptr;
  decltype(&rd_kafka_metadata) metadata = nullptr;
  decltype(&rd_kafka_metadata_destroy) metadata_destroy = nullptr;
  decltype(&rd_kafka_produce) produce = nullptr;
  decltype(&rd_kafka_poll) poll = nullptr;
  decltype(&rd_kafka_flush) flush = nullptr;
  decltype(&rd_kafka_purge) purge = nullptr;
  decltype(&rd_kafka_last_error) last_error = nullptr;
  decltype(&rd_kafka_fatal_error) fatal_error = nullptr;
  decltype(&rd_kafka_err2str) err2str = nullptr;

  using Partitioner = decltype(&rd_kafka_msg_partitioner_consistent);
  Partitioner msg_partitioner_consistent = nullptr;
  Partitioner msg_partitioner_murmur2 = nullptr;
  Partitioner msg_partitioner_fnv1a = nullptr;
};

}  // namespace banyan::relay
