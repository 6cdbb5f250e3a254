// The groups that make the table of settings; all_settings() in table.cc lists them.
//
// Invariants   Each setting has a sentence that says what it does, or why it does nothing: valid().
// Threads      None; immutable data.
#pragma once

#include <algorithm>
#include <span>
#include <string_view>

#include "config/setting.h"

namespace banyan::config {

constexpr bool valid(const Setting& setting) {
  const std::string_view text = setting.summary;
  if (setting.effect == Effect::none && !text.starts_with("No effect: ")) return false;
  if (setting.effect == Effect::refused && !text.starts_with("Not supported: ")) return false;
  return text.ends_with('.');
}

constexpr bool valid(std::span<const Setting> table) {
  return std::ranges::all_of(table, [](const Setting& setting) { return valid(setting); });
}

std::span<const Setting> network_settings();
std::span<const Setting> process_settings();
std::span<const Setting> logging_settings();
std::span<const Setting> replication_settings();
std::span<const Setting> persistence_settings();
std::span<const Setting> memory_settings();
std::span<const Setting> encoding_settings();
std::span<const Setting> cluster_settings();
std::span<const Setting> security_settings();
std::span<const Setting> limit_settings();
std::span<const Setting> search_settings();
std::span<const Setting> time_series_settings();
std::span<const Setting> unused_settings();

}  // namespace banyan::config
