#include "node/admin/slowlog.h"

#include <fmt/core.h>

#include "commands/secret_words.h"

namespace banyan::node {

namespace {

constexpr std::size_t kWordsMax = 32;
constexpr std::size_t kWordBytesMax = 128;

std::string shortened(Bytes word) {
  if (word.size() <= kWordBytesMax) return std::string(word);
  return fmt::format("{}... ({} more bytes)", word.substr(0, kWordBytesMax),
                     word.size() - kWordBytesMax);
}

SlowEntry entry_of(const commands::Session& session, const commands::CommandSpec& spec,
                   std::span<const Bytes> words, Ticks took, UnixMs now) {
  SlowEntry entry{
      .time = now, .took = took, .words = {}, .peer = session.peer, .client_name = session.name};
  const std::size_t shown = std::min(words.size(), kWordsMax);
  for (std::size_t i = 0; i < shown; ++i) {
    if (i == kWordsMax - 1 && words.size() > kWordsMax) {
      entry.words.push_back(fmt::format("... ({} more arguments)", words.size() - kWordsMax + 1));
    } else {
      entry.words.push_back(commands::is_secret(spec, words, i) ? "(redacted)"
                                                                : shortened(words[i]));
    }
  }
  return entry;
}

}  // namespace

void SlowLog::on_slow(unsigned worker, const commands::Session& session,
                      const commands::CommandSpec& spec, std::span<const Bytes> words, Ticks took,
                      UnixMs now) {
  using commands::Flag;
  on_slow_event(worker, has(spec.flags, Flag::fast) ? "fast-command" : "command", took, now);
  if (took >= slow_ticks_ && !has(spec.flags, Flag::skip_slowlog))
    add(worker, CommandLog::slow, entry_of(session, spec, words, took, now));
}

void SlowLog::on_slow_event(unsigned worker, std::string_view event, Ticks took, UnixMs now) {
  if (took < latency_ticks_) return;
  const auto ms = static_cast<std::int64_t>(static_cast<double>(took) / ticks_per_ms_);
  latency_.add(worker, event, {.second = now / 1000, .ms = ms});
}

void SlowLog::on_large(unsigned worker, const commands::Session& session,
                       const commands::CommandSpec& spec, std::span<const Bytes> words,
                       const dispatch::LargePart& part) {
  if (has(spec.flags, commands::Flag::skip_slowlog)) return;
  add(worker, part.is_reply ? CommandLog::large_reply : CommandLog::large_request,
      entry_of(session, spec, words, static_cast<Ticks>(part.bytes), part.time));
}

void SlowLog::add(unsigned worker, CommandLog log, SlowEntry entry) {
  CHECK(worker < lists_.size());
  const std::size_t kind = std::to_underlying(log);
  entry.id = next_ids_[kind]++;
  std::deque<SlowEntry>& entries = lists_[worker].entries[kind];
  entries.push_back(std::move(entry));
  while (entries.size() > lengths_max_[kind]) entries.pop_front();
}

std::size_t SlowLog::size(CommandLog log) const {
  std::size_t sum = 0;
  for (const List& list : lists_) sum += list.entries[std::to_underlying(log)].size();
  return std::min<std::size_t>(sum, lengths_max_[std::to_underlying(log)]);
}

std::vector<const SlowEntry*> SlowLog::newest(std::size_t count, CommandLog log) const {
  std::vector<const SlowEntry*> all;
  for (const List& list : lists_)
    for (const SlowEntry& entry : list.entries[std::to_underlying(log)]) all.push_back(&entry);
  std::ranges::sort(all, std::ranges::greater(), &SlowEntry::id);
  all.resize(std::min(count, size(log)));
  return all;
}

void SlowLog::clear(CommandLog log) {
  for (List& list : lists_) list.entries[std::to_underlying(log)].clear();
}

}  // namespace banyan::node
