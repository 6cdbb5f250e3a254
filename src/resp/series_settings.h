// The settings ts-* that decide what a write to a time series does. Redis replicates such a write
// as the client has sent it, so whoever follows Redis needs the same settings. Banyan replicates
// the effects instead.
//
// Threads   None; pure functions.
#pragma once

#include <map>
#include <string>

#include "base/number.h"
#include "resp/value.h"

namespace banyan::resp {

using SeriesSettings = std::map<std::string, std::string, std::less<>>;

// Returns those of `all` that are such settings and do not have their default values.
inline SeriesSettings changed_series_settings(const SeriesSettings& all) {
  constexpr std::pair<Bytes, Bytes> kDefaults[] = {
      {"ts-chunk-size-bytes", "4096"},  {"ts-compaction-policy", ""},
      {"ts-duplicate-policy", "block"}, {"ts-encoding", "compressed"},
      {"ts-ignore-max-time-diff", "0"}, {"ts-ignore-max-val-diff", "0"},
      {"ts-retention-policy", "0"}};
  SeriesSettings changed;
  for (const auto& [name, usual] : kDefaults) {
    const auto found = all.find(name);
    if (found == all.end()) continue;
    const std::optional<double> number = parse_double(found->second);
    std::string value = number ? format_double(*number) : found->second;
    if (!equals_ignoring_case(value, usual)) changed.emplace(name, std::move(value));
  }
  return changed;
}

// Takes the reply to CONFIG GET ts-*.
inline SeriesSettings changed_series_settings(const Value& reply) {
  SeriesSettings all;
  for (std::size_t i = 0; i + 1 < reply.items.size(); i += 2)
    all[reply.items[i].text] = reply.items[i + 1].text;
  return changed_series_settings(all);
}

// Takes a reply to INFO that has the sections server and modules.
inline bool is_redis_with_series(Bytes info) {
  return !info.contains("banyan_version:") && info.contains("module:name=timeseries,");
}

}  // namespace banyan::resp
