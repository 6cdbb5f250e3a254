// KafkaWriter: writes lines to a Kafka topic. Each line becomes a message in the partition of the
// key that the line is about. A line without a key goes to every partition. The key of a message is
// that key, or the line's subject (KafkaSettings::subjects).
//
// Vocabulary   In a *round*, each partition is sent one batch (kafka_producer.h) of its next lines.
// Invariants   A round begins only when all batches of the previous one have arrived or failed, so
//              no message reaches a partition before an earlier one. A batch that is known to have
//              arrived is never sent again, not even by the write() that follows an error.
//              The number of partitions is asked for once, so a key keeps its partition.
//              write() succeeds when the brokers have all lines, as the property `acks` says.
// Threads      See LineWriter. A call fails if the brokers are silent for a few seconds.
// Failure      Result, with librdkafka's reason. A producer that has failed is replaced.
#pragma once

#include <memory>
#include <vector>

#include "changes/lines.h"
#include "programs/relay/kafka_settings.h"

namespace banyan::relay {

// Only the files that implement the writer include the header of librdkafka.
struct KafkaLibrary;
class KafkaProducer;
struct KafkaMessage;

class KafkaWriter final : public changes::LineWriter {
 public:
  explicit KafkaWriter(KafkaSettings settings);
  ~KafkaWriter() override;

  Result<> open() override;
  Result<> write(const changes::Lines& lines) override;
  Result<> sync() override { return {}; }
  bool wants_keys() const override { return true; }
  const changes::LineSubjects* subjects() const override {
    return settings_.subjects ? &*settings_.subjects : nullptr;
  }
  bool may_recover() const override { return true; }
  std::string name() const override { return "topic " + settings_.topic; }

 private:
  struct Partition;

  Result<> make_producer();
  Result<> find_partitions();
  KafkaMessage message_at(const changes::Lines& lines, std::size_t index) const;
  void distribute(const changes::Lines& lines);
  void begin_round(const changes::Lines& lines);
  Result<> end_round(const changes::Lines& lines);
  Result<> end_batch(Partition& partition, const changes::Lines& lines);

  const KafkaSettings settings_;
  std::unique_ptr<KafkaLibrary> library_;
  std::vector<Partition> partitions_;  // outlives the producer, which points to their batches
  std::unique_ptr<KafkaProducer> producer_;
  bool has_found_topic_ = false;  // the current producer has found the topic
  std::size_t distributed_ = 0;   // the lines of a write() that has not succeeded yet
  // The brokers may accept smaller batches than the producer sends, and do not report their limit.
  std::size_t batch_bytes_max_ = SIZE_MAX;
};

}  // namespace banyan::relay
