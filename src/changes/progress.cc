#include "changes/progress.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/number.h"
#include "base/slot_counts.h"
#include "base/take_until.h"

namespace banyan::changes {
namespace {

constexpr std::array<Bytes, 3> kExpiringNames = {"none", "keys", "fields"};

std::string to_text(const SlotRuns& runs) {
  std::string text;
  for (const auto& [first, last] : runs)
    text += fmt::format("{}{}-{}", text.empty() ? "" : ",", first, last);
  return text;
}

std::optional<SlotRuns> parse_runs(Bytes text) {
  SlotRuns runs;
  while (!text.empty()) {
    Bytes run = take_until(text, ',');
    const auto first = parse_unsigned(take_until(run, '-')), last = parse_unsigned(run);
    if (!first || !last || *first > *last || *last >= kClusterSlots) return std::nullopt;
    runs.emplace_back(*first, *last);
  }
  return runs;
}

// An unknown name comes from a later version and may change the meaning of the position, so it
// makes the parse fail.
bool take_setting(Bytes word, ShardProgress& shard, Progress& whole) {
  const Bytes name = take_until(word, '=');
  if (name == "sent") {
    shard.sent = parse_int(word).value_or(-1);
    return shard.settled && shard.sent > shard.settled->at.offset;
  }
  if (name == "slots") return (shard.slots = parse_runs(word)).has_value();
  if (name == "expiring") {
    const auto* const found = std::ranges::find(kExpiringNames, word);
    if (found == kExpiringNames.end()) return false;
    whole.expiring = static_cast<Expiring>(found - kExpiringNames.begin());
    return true;
  }
  if (name == "differs") return whole.differs = word == "yes";
  if (name == "strays") return whole.has_strays = word == "yes";
  if (name == "after") {
    while (!word.empty()) shard.after.emplace_back(take_until(word, ','));
    return !shard.after.empty() && std::ranges::none_of(shard.after, &std::string::empty);
  }
  if (name != "shard" && name != "writer" && name != "filter") return false;
  (name == "shard" ? shard.name : name == "writer" ? whole.writer : whole.filter) = word;
  return true;
}

bool take_line(Bytes line, Progress& whole) {
  std::vector<Bytes> words;
  for (std::size_t at = 0; (at = line.find_first_not_of(" \t\r", at)) != Bytes::npos;) {
    words.push_back(line.substr(at, line.find_first_of(" \t\r", at) - at));
    at += words.back().size();
  }
  if (words.empty()) return true;
  ShardProgress shard;
  std::size_t next = 1;
  if (words[0] != "none") {
    if (words.size() < 3) return false;
    shard.settled = parse_position(fmt::format("{} {} {}", words[0], words[1], words[2]));
    if (!shard.settled) return false;
    next = 3;
  }
  for (; next < words.size(); ++next)
    if (!take_setting(words[next], shard, whole)) return false;
  if (std::ranges::count(whole.shards, shard.name, &ShardProgress::name) != 0) return false;
  whole.shards.push_back(std::move(shard));
  return true;
}

}  // namespace

SlotRuns runs_of(const SlotSet& slots) {
  SlotRuns runs;
  for (std::uint32_t slot = 0; slot < slots.size(); ++slot) {
    if (!slots[slot]) continue;
    if (runs.empty() || runs.back().second + 1 != slot) runs.emplace_back(slot, slot);
    runs.back().second = slot;
  }
  return runs;
}

SlotSet set_of(const SlotRuns& runs, std::uint32_t count) {
  SlotSet slots(count);
  for (const auto& [first, last] : runs)
    for (std::uint32_t slot = first; slot <= last && slot < count; ++slot) slots[slot] = true;
  return slots;
}

std::string to_text(const Progress& progress) {
  const std::vector<ShardProgress> no_shards(1);
  std::string text;
  for (const ShardProgress& shard : progress.shards.empty() ? no_shards : progress.shards) {
    const bool is_first = text.empty();
    if (!is_first) text += '\n';
    text += shard.settled ? to_text(*shard.settled) : "none";
    if (shard.sent != 0) text += fmt::format(" sent={}", shard.sent);
    if (!shard.name.empty()) text += " shard=" + shard.name;
    if (shard.slots) text += " slots=" + to_text(*shard.slots);
    if (!shard.after.empty()) text += fmt::format(" after={}", fmt::join(shard.after, ","));
    if (is_first && !progress.filter.empty()) text += " filter=" + progress.filter;
    if (is_first && progress.differs) text += " differs=yes";
    if (is_first && progress.has_strays) text += " strays=yes";
    if (is_first && progress.expiring)
      text += fmt::format(" expiring={}",
                          kExpiringNames.at(static_cast<std::size_t>(*progress.expiring)));
    if (is_first && !progress.writer.empty()) text += " writer=" + progress.writer;
  }
  return text;
}

std::optional<Progress> parse_progress(Bytes text) {
  Progress progress;
  while (!text.empty())
    if (!take_line(take_until(text, '\n'), progress)) return std::nullopt;
  if (progress.shards.empty()) return std::nullopt;
  return progress;
}

}  // namespace banyan::changes
