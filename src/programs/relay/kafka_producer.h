// KafkaProducer: a librdkafka producer that sends batches, each of which arrives or fails as a
// whole.
//
// Vocabulary    A *batch* is all that is added for one partition between two calls of deliver().
// How it works  librdkafka sends several requests for a partition at once, and continues with the
//               later ones when an earlier one has failed permanently. Idempotence does not prevent
//               that gap. enable.gapless.guarantee is experimental, does not cover timeouts, and
//               cannot recall requests that were already sent. The library is therefore given only
//               as much as fits into one request, and is configured to hold it back until
//               deliver(). Messages never time out. The library repeats a request until a broker
//               accepts or refuses it, and idempotence keeps those repetitions out of the topic.
// Threads       One at a time; the calls block. The library's callbacks run inside of them.
// Failure       Errors carry librdkafka's own text. After a fatal error, the producer is unusable.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "programs/relay/kafka_library.h"
#include "programs/relay/kafka_settings.h"

namespace banyan::relay {

struct KafkaMessage {
  Bytes text;
  std::optional<Bytes> key;

  // Returns an upper bound for the size of the message in a request.
  std::size_t wire_bytes() const {
    constexpr std::size_t kFramingMax = 40;
    return text.size() + key.value_or(Bytes()).size() + kFramingMax;
  }
};

struct KafkaBatch {
  std::size_t messages = 0, wire_bytes = 0;
  std::size_t unanswered = 0;  // messages that have neither arrived nor failed
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;

  bool has_arrived() const { return unanswered == 0 && error == RD_KAFKA_RESP_ERR_NO_ERROR; }
};

class KafkaProducer {
 public:
  static constexpr int kTimeoutSeconds = 5;

  explicit KafkaProducer(const KafkaLibrary& library) : library_(library) {}
  ~KafkaProducer();  // drops the messages that have not arrived
  KafkaProducer(const KafkaProducer&) = delete;
  KafkaProducer& operator=(const KafkaProducer&) = delete;

  // Must be called first, and only once. It does not wait for the brokers, so a failure means that
  // the settings are wrong.
  Result<> start(const KafkaSettings& settings);
  // Asks the brokers for the number of partitions. It must have succeeded before add() is called.
  Result<std::size_t> count_partitions();
  std::size_t partition_of(Bytes key, std::size_t partitions) const;

  // A batch of several messages must stay within these limits, or the library would divide it.
  std::size_t batch_messages_max() const { return batch_messages_max_; }
  std::size_t batch_bytes_max() const { return batch_bytes_max_; }
  // Returns an error if the library rejects the message, in which case `batch` is unchanged.
  // `batch` must live until it has no unanswered message, or until the producer is destroyed.
  rd_kafka_resp_err_t add(std::size_t partition, const KafkaMessage& message, KafkaBatch& batch);
  // Sends the batches and waits for all replies, for at most kTimeoutSeconds. After a failure the
  // batches are still in flight, and another call continues to wait.
  Result<> deliver();
  // Returns nullopt unless the producer has had a fatal error.
  std::optional<std::string> fatal_error() const;

 private:
  Result<> configure(rd_kafka_conf_t* configuration, const KafkaSettings& settings);
  Result<> read_properties(const rd_kafka_conf_t* configuration);
  void on_error(int code, const char* reason);
  std::string with_reason(const std::string& text) const;

  const KafkaLibrary& library_;
  rd_kafka_t* handle_ = nullptr;
  rd_kafka_topic_t* topic_ = nullptr;
  KafkaLibrary::Partitioner partitioner_ = nullptr;
  std::size_t batch_messages_max_ = 0, batch_bytes_max_ = 0;
  std::size_t unanswered_ = 0;  // the total over all batches
  std::string reason_;          // the library's last error since the brokers last replied
};

}  // namespace banyan::relay
