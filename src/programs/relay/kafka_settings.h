// KafkaSettings: what the command line says about a target that is a topic of Kafka.
//
// Threads   None; a value.
#pragma once

#include <string>
#include <vector>

namespace banyan::relay {

struct KafkaSettings {
  std::string brokers, topic;
  std::vector<std::string> properties;  // of librdkafka, "name=value"
};

}  // namespace banyan::relay
