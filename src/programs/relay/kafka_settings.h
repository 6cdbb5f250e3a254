// KafkaSettings: the command-line settings for a target that is a Kafka topic.
//
// Threads   None; a value.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "changes/line_subjects.h"

namespace banyan::relay {

struct KafkaSettings {
  std::string brokers, topic;
  std::vector<std::string> properties;  // librdkafka properties, as "name=value"
  // If this is set, the key of each message is the subject of its line, which compaction needs.
  std::optional<changes::LineSubjects> subjects = {};
  bool sends_tombstones = false;  // the message for a deleted key has no payload
};

}  // namespace banyan::relay
