#include "programs/dashboard/core/opaque_value.h"

#include <fmt/format.h>

#include "data/values/type.h"
#include "programs/dashboard/core/read_limits.h"

namespace banyan::dashboard {
namespace {

constexpr Bytes kTopKType = "TopK-TYPE";

std::optional<std::int64_t> summary_field(const resp::Value& summary, Bytes name) {
  for (std::size_t i = 0; i + 1 < summary.items.size(); i += 2)
    if (summary.items[i].text == name) return summary.items[i + 1].integer;
  return std::nullopt;
}

// A filter takes memory only as it fills, but its DUMP is made from all that it has reserved.
bool is_cheap_to_dump(const OpaqueValue& value) {
  if (value.summary.is_error()) return false;
  constexpr double kCounterBytesMax = 8;
  const auto figure = [&](Bytes name) {
    return static_cast<double>(summary_field(value.summary, name).value_or(0));
  };
  const double reserved = figure("Size") + figure("width") * figure("depth") * kCounterBytesMax;
  return value.memory && *value.memory <= kUnaskedBytesMax && reserved <= kUnaskedBytesMax;
}

void append_reply(std::string& to, const resp::Value& reply) {
  to += fmt::format("{} {} {} ", reply.integer, reply.items.size(), reply.text.size());
  to += reply.text;
  for (const resp::Value& item : reply.items) append_reply(to, item);
}

}  // namespace

OpaqueType opaque_type(Bytes name) {
  const auto type = values::find_opaque([name](const auto& its) { return its.name == name; });
  if (!type) return {};
  const values::TypeDescription its = describe(*type);
  return {its.name, its.summary_command, its.size_field};
}

std::optional<std::int64_t> OpaqueValue::size() const {
  return type.size_field.empty() ? std::nullopt : summary_field(summary, type.size_field);
}

std::optional<client::Words> OpaqueValue::content_command(const std::string& key) const {
  if (is_cheap_to_dump(*this)) return client::Words{"DUMP", key};
  // The summary of a top-k list has only its options.
  if (type.name == kTopKType && summary_field(summary, "k").value_or(0) <= kMemorySamples)
    return client::Words{"TOPK.LIST", key, "WITHCOUNT"};
  // TS.INCRBY can change the newest sample without changing the summary.
  if (type.name == values::kTimeSeriesType.name) return client::Words{"TS.GET", key};
  return std::nullopt;
}

std::string OpaqueValue::evidence(const resp::Value& content) const {
  std::string all;
  append_reply(all, content);
  // The memory and the summary can also change without a write, as when a t-digest is merged in
  // order to be saved. They count only if nothing better is known.
  if (is_cheap_to_dump(*this) && !content.is_error()) return all;
  append_reply(all, summary);
  return all + std::to_string(memory.value_or(0));
}

}  // namespace banyan::dashboard
