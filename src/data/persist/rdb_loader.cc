#include "data/persist/rdb_loader.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/crc.h"
#include "base/spare_room.h"
#include "data/persist/saved_indexes.h"

namespace banyan::persist {
namespace {

constexpr std::size_t kBufferStepBytes = 512;
constexpr std::size_t kBufferKeptBytes = 1 << 20;
constexpr std::size_t kTrust = 16;  // room is made for at most so many times what has come

template <class... Handlers>
struct Overloaded : Handlers... {
  using Handlers::operator()...;
};

}  // namespace

Result<> RdbSink::on_module(Bytes name) {
  return fail(
      Errc::corrupt,
      fmt::format(
          "The snapshot contains auxiliary data of the module '{}', which Banyan cannot load",
          name),
      {ErrorKind::foreign_data});
}

Result<RdbLoader::Progress> RdbLoader::feed(Bytes piece) {
  const std::size_t size = piece.size();
  // The second byte tells "VCS" from "VALKEY".
  if (version() == 0 && !is_compressed() &&
      (buffer_ + std::string(piece.substr(0, 2))).starts_with(kPackedMagic.substr(0, 2))) {
    unpacker_ = std::make_unique<RdbUnpacker>();
    limits_.verify_checksum = false;
    const std::string first = std::exchange(buffer_, {});
    Bytes start = first;
    TRY_DO(feed_compressed(start));
  }
  if (!done()) TRY_DO(is_compressed() ? feed_compressed(piece) : feed_plain(piece));
  return Progress{.taken = size - piece.size(), .done = done()};
}

Result<> RdbLoader::feed_plain(Bytes& piece) {
  while (!buffer_.empty() && !piece.empty() && !parser_.at_end()) TRY_DO(fill_buffer(piece));
  if (piece.empty() || parser_.at_end()) return {};
  TRY_DO(parse(piece));
  if (!parser_.at_end()) buffer_.assign(std::exchange(piece, {}));
  return {};
}

Result<> RdbLoader::feed_compressed(Bytes& piece) {
  while (!unpacker_->at_end()) {
    TRY(Bytes part, unpacker_->next(piece));
    if (part.empty() && !unpacker_->at_end()) return {};
    TRY_DO(feed_plain(part));
    if (!part.empty())
      return fail(Errc::corrupt, "The compressed data go on after the end of the RDB");
  }
  if (!parser_.at_end()) return fail(Errc::corrupt, "The compressed data end before the RDB does");
  return sink_.on_end();
}

// Moves bytes from the piece to the buffer until the item there is complete. More than the item may
// be moved: what is left over is still in the piece, too, so it is given back.
Result<> RdbLoader::fill_buffer(Bytes& piece) {
  const std::size_t missing = needed() - std::min(needed(), buffer_.size());
  const std::size_t step = std::max({missing, buffer_.size(), kBufferStepBytes});
  const std::size_t moved = std::min(step, piece.size());
  // Room for all of a big item: growing bit by bit would copy it several times.
  buffer_.reserve(std::min(needed(), kTrust * (buffer_.size() + moved)));
  buffer_.append(piece.substr(0, moved));
  Bytes left = buffer_;
  TRY_DO(parse(left));
  if (left.size() <= moved) {
    piece.remove_prefix(moved - left.size());
    buffer_.clear();
    if (buffer_.capacity() > kBufferKeptBytes) free_spare_room(buffer_);
  } else {
    piece.remove_prefix(moved);
    buffer_.erase(0, buffer_.size() - left.size());
  }
  return {};
}

// Removes all complete items from `bytes`.
Result<> RdbLoader::parse(Bytes& bytes) {
  unsummed_ = bytes.data();
  for (bool goes_on = true; goes_on && !parser_.at_end();) {
    TRY(goes_on, large_ != nullptr ? parse_large_value(bytes) : parse_item(bytes));
  }
  if (parser_.at_end()) return {};
  if (needed() > limits_.item_bytes_max)
    return fail(Errc::corrupt,
                fmt::format("an item of at least {} bytes is over the limit of {} (at byte {})",
                            needed(), limits_.item_bytes_max, parser_.offset()));
  sum_up(bytes.data());
  return {};
}

// These two return false if they need more bytes.
Result<bool> RdbLoader::parse_item(Bytes& bytes) {
  auto item = parser_.next(bytes);
  if (!item) {
    if (item.error().code() != Errc::need_more) return std::unexpected(std::move(item).error());
    return needed() > limits_.large_bytes && needed() <= limits_.item_bytes_max &&
           begin_large_value(bytes);
  }
  if (const auto* end = std::get_if<RdbEof>(*item)) {
    TRY_DO(sink_.on_last_key());
    const bool has_checksum = parser_.version() >= kRdbVersionWithChecksum;
    sum_up(bytes.data() - (has_checksum ? sizeof end->checksum : 0));
    TRY_DO(verify(end->checksum));
  }
  TRY_DO(deliver(**item));
  return true;
}

Result<bool> RdbLoader::parse_large_value(Bytes& bytes) {
  const std::size_t before = bytes.size();
  TRY(const bool is_complete, large_->read(bytes));
  parser_.pass_over(before - bytes.size());
  if (is_complete) TRY_DO(sink_.on_key(std::exchange(large_, nullptr)->key()));
  return is_complete;
}

bool RdbLoader::begin_large_value(Bytes& bytes) {
  const RdbKey* const key = parser_.unfinished_key(bytes);
  const std::optional<LargeValue::Options> options =
      key ? sink_.on_large_value(key->key) : std::nullopt;
  if (options) large_ = LargeValue::begin(*key, *options);
  if (large_ == nullptr) return false;
  const std::size_t head = bytes.size() - key->payload.size();
  parser_.pass_over(head);
  bytes.remove_prefix(head);
  return true;
}

void RdbLoader::sum_up(const char* to) {
  if (limits_.verify_checksum)
    crc_ = crc64(crc_, Bytes(unsummed_, static_cast<std::size_t>(to - unsummed_)));
  unsummed_ = to;
}

Result<> RdbLoader::verify(std::uint64_t checksum) const {
  if (!limits_.verify_checksum || checksum == 0 || checksum == crc_) return {};
  return fail(
      Errc::corrupt,
      fmt::format(
          "RDB CRC error: the data have the checksum {:x}, but the file records {:x} (at byte {})",
          crc_, checksum, parser_.offset()),
      {ErrorKind::wrong_checksum});
}

// What a sink refuses, it refuses without knowing where that is.
Result<> RdbLoader::located(Result<> answer) const {
  if (answer || answer.error().code() != Errc::corrupt) return answer;
  return std::unexpected(answer.error().reworded(
      fmt::format("{} (at byte {})", answer.error().text(), parser_.offset())));
}

Result<> RdbLoader::deliver(const RdbItem& item) {
  return std::visit(
      Overloaded{
          [&](const RdbHeader& header) -> Result<> {
            sink_.on_version(header.version);
            return {};
          },
          [&](const RdbAux& aux) { return deliver_aux(aux); },
          [&](const RdbSelectDb& select) { return located(sink_.on_select(select.db)); },
          [&](const RdbResizeDb& r) { return sink_.on_resize(r.keys, r.keys_with_expiry); },
          [&](const RdbKey& key) { return sink_.on_key(key); },
          [&](const RdbFunction& function) { return located(sink_.on_function(function.code)); },
          [&](const RdbModuleAux& aux) { return located(deliver_module(aux)); },
          [&](const RdbSlotInfo&) -> Result<> { return {}; },
          [&](const RdbEof&) { return is_compressed() ? Result<>() : sink_.on_end(); },
      },
      item);
}

Result<> RdbLoader::deliver_aux(const RdbAux& aux) {
  TRY_DO(sink_.on_aux(aux.key, aux.value));
  const std::optional<std::uint64_t> db = database_of_indexes(aux.key);
  if (!db) return {};
  const Bytes command[] = {"FT._MERGE", aux.value};
  return located(sink_.on_indexes(*db, command));
}

Result<> RdbLoader::deliver_module(const RdbModuleAux& aux) {
  const std::string name = module_name(aux.module_id);
  if (is_unused_module(aux)) return {};
  if (!is_search_module(name)) return sink_.on_module(name);
  const Result<std::vector<IndexCommand>> commands = read_foreign_indexes(aux);
  if (!commands)
    return sink_.on_unreadable_indexes(
        name, {Errc::corrupt,
               fmt::format("The search indexes of the snapshot cannot be loaded: {}",
                           commands.error().text()),
               {ErrorKind::foreign_data}});
  for (const auto& [db, words] : *commands)
    TRY_DO(sink_.on_indexes(db, std::vector<Bytes>(words.begin(), words.end())));
  return {};
}

Result<> RdbLoader::finish() const {
  if (done()) return {};
  return fail(
      Errc::need_more,
      fmt::format("The snapshot is truncated: it ends at byte {}, before its end marker",
                  is_compressed() ? unpacker_->offset() : parser_.offset() + buffer_.size()));
}

}  // namespace banyan::persist
