// KafkaSettings: the command-line settings for a target that is a Kafka topic.
//
// Threads   None; a value.
#pragma once

#include <string>
#include <vector>

namespace banyan::relay {

struct KafkaSettings {
  std::string brokers, topic;
  std::vector<std::string> properties;  // librdkafka properties, as "name=value"
};

}  // namespace banyan::relay
