// Lines for a topic of Kafka: each is a message, whose key is the key that it is about.
//
// How it works  librdkafka does the work. It is loaded when it is needed (Debian: librdkafka1), so
//               that a relay without Kafka does without its dependencies, too.
// Invariants    write() succeeds when the brokers have all lines, as its `acks` (all) says.
// Failure       Result, with librdkafka's own words.
#pragma once

#include <memory>
#include <vector>

#include "base/bytes.h"
#include "changes/lines.h"

// The opaque types of <librdkafka/rdkafka.h>, which only kafka_writer.cc includes.
struct rd_kafka_s;
struct rd_kafka_conf_s;
struct rd_kafka_topic_s;

namespace banyan::relay {

struct KafkaSettings {
  std::string brokers, topic;
  std::vector<std::string> properties;  // of librdkafka, "name=value"
};

class KafkaWriter final : public changes::LineWriter {
 public:
  explicit KafkaWriter(KafkaSettings settings);
  ~KafkaWriter() override;

  Result<> open() override;
  Result<> write(const changes::Lines& lines) override;
  Result<> sync() override { return {}; }
  bool wants_keys() const override { return true; }
  bool may_recover() const override { return true; }
  std::string name() const override { return "topic " + settings_.topic; }

 private:
  class Library;
  struct Delivery;

  Result<> set_properties(rd_kafka_conf_s* configuration);
  Result<> produce(Bytes line, Bytes key, Delivery& delivery);

  const KafkaSettings settings_;
  std::unique_ptr<Library> library_;
  rd_kafka_s* producer_ = nullptr;
  rd_kafka_topic_s* topic_ = nullptr;
};

}  // namespace banyan::relay
