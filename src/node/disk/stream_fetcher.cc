#include "node/disk/stream_fetcher.h"

#include "node/disk/data_disk.h"
#include "resp/request_parser.h"

namespace banyan::node {

bool StreamFetcher::may_go_on() const {
  return is_waiting_ && !is_reading_ && !node_.data_disk().holds_writers();
}

bool StreamFetcher::must_wait(const Next& next) {
  DataDisk& disk = node_.data_disk();
  const bool may_block = is_urgent_ && node_.policy().data_disk_error.empty();
  is_waiting_ = !may_block && (is_reading_ || disk.holds_writers());
  if (is_waiting_) return true;
  if ((std::exchange(has_fetched_, false) && !is_reading_) || !disk.has_values()) return false;
  dispatch::ColdKeys keys(node_.keyspace(), next.database, 0, nullptr);
  keys.limit(disk.fetch_bytes_max());
  for (const std::vector<std::string>& command : next.block)
    add(keys, std::vector<Bytes>(command.begin(), command.end()));
  add(keys, next.words);
  if (!keys.has_reads()) return false;
  keys.limit(disk.fetch_bytes_max() / 4);
  add_ahead(keys, next.rest);
  if (may_block) return disk.promote_now(keys.take_reads()), false;
  is_waiting_ = is_reading_ = has_fetched_ = true;
  disk.fetch(0, keys.take_reads(), dispatch::Promotion::always,
             [this](const auto&) { is_reading_ = false; });
  return true;
}

void StreamFetcher::add(dispatch::ColdKeys& keys, std::span<const Bytes> words) const {
  if (words.empty()) return;
  if (const commands::CommandSpec* const spec = node_.registry().resolve_in_stream(words).spec)
    keys.add(*spec, words);
}

void StreamFetcher::add_ahead(dispatch::ColdKeys& keys, Bytes stream) const {
  constexpr int kCommandsMax = 1024;
  resp::RequestParser parser;
  const resp::Limits limits{
      .bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX, .apart_min = SIZE_MAX};
  std::vector<Bytes> words;
  for (int i = 0; i < kCommandsMax && !stream.empty() && !keys.is_full(); ++i) {
    words.clear();
    if (parser.parse(stream, limits, words) != resp::RequestParser::Outcome::command) return;
    stream.remove_prefix(parser.consumed());
    add(keys, words);
  }
}

}  // namespace banyan::node
