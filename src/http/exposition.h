// Exposition: a page of metrics in Prometheus's text format.
//
//   page.begin("redis_db_keys", MetricType::gauge, "The number of keys of a database.");
//   page.add({{"db", "db0"}}, 17);
//
// Invariants   begin() is called once for each metric, before its samples are added. The page stays
//              valid whatever bytes a label contains.
// Threads      None; a value.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace banyan::http {

enum class MetricType : std::uint8_t { gauge, counter, summary, histogram };

class Exposition {
 public:
  struct Label {
    std::string_view name;
    Bytes value;
  };
  using Labels = std::initializer_list<Label>;

  void begin(std::string_view name, MetricType type, std::string_view help);
  void add(Labels labels, double value) { add("", labels, value); }
  // `suffix` is for the parts of summaries and histograms: "_sum", "_count", "_bucket".
  void add(std::string_view suffix, Labels labels, double value);
  // Writes a metric that has a single sample.
  void one(std::string_view name, MetricType type, std::string_view help, double value) {
    begin(name, type, help);
    add({}, value);
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
  std::string name_;
};

}  // namespace banyan::http
