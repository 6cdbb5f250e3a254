#include "changes/value_output.h"

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "changes/key_json.h"
#include "data/persist/dump.h"

namespace banyan::changes {
namespace {

constexpr std::size_t kPieceBytes = 1UL * 1024 * 1024, kPieceMax = 1000;

void write_held(json::Writer& out, std::int64_t offset, const KeyIn<std::string>& key,
                const ValueReader::Held& held) {
  if (held.dump.empty())
    return out.object({{"offset", offset},
                       {"db", key.database},
                       {"key", json::bytes(key.key)},
                       {"type", "none"},
                       {"value", nullptr}});
  const auto write_unknown = [&](Bytes stored) {
    write_unknown_key(out, {{"offset", offset}}, key.database, key.key, stored);
  };
  const auto value = persist::parse_dump(held.dump, false);
  if (!value) return write_unknown(held.dump);
  const persist::RdbKey dumped{.key = key.key,
                               .type = value->type,
                               .meta = {.expires_at = held.expires_at},
                               .payload = value->payload};
  const Result<persist::OwnedEntry> entry = load_entry(dumped);
  if (!entry) return write_unknown(dumped.payload);
  if (*entry == nullptr) return write_unknown(held.dump);
  write_key(out, {{"offset", offset}}, static_cast<std::uint64_t>(key.database), dumped, **entry);
}

}  // namespace

std::string value_line(std::int64_t offset, const KeyIn<std::string>& key,
                       const ValueReader::Held& held) {
  return json::write([&](json::Writer& out) { write_held(out, offset, key, held); });
}

// ---- What is added.

void ValueOutput::begin_snapshot() {
  places_.clear();
  waiting_.clear();
  waiting_bytes_ = 0;
  leaving_.clear();
  position_.reset();  // a restart must not go on behind it: the snapshot may not be whole by then
  lines_->begin_snapshot();
}

void ValueOutput::add(const Change& change) {
  for (const Command& command : change.commands) {
    // Values that were asked for before it are of the wrong database.
    if (equals_ignoring_case(command.words[0], "swapdb")) return owner_.start_over();
    const std::vector<KeyIn<Bytes>> keys = changed_keys(command);
    for (const KeyIn<Bytes>& key : keys)
      if (filter_.wants_key(key.database, key.key)) add_key_change(change.offset, key);
    if (!keys.empty()) continue;
    waiting_.push_back({.line = json_line({.commands = {&command, 1}, .offset = change.offset})});
    waiting_bytes_ += waiting_.back().line.size();
  }
}

void ValueOutput::add_key_change(std::int64_t offset, const KeyIn<Bytes>& key) {
  if (const auto known = places_.find(key); known != places_.end()) {
    waiting_.splice(waiting_.end(), waiting_, known->second);
  } else {
    waiting_.push_back({.key = {key.database, std::string(key.key)}});
    const KeyIn<std::string>& kept = waiting_.back().key;
    places_.emplace(KeyIn<Bytes>{kept.database, kept.key}, std::prev(waiting_.end()));
    waiting_bytes_ += sizeof(Waiting) + key.key.size();
  }
  DCHECK(waiting_.back().offset <= offset);
  waiting_.back().offset = offset;
}

// ---- What leaves.

void ValueOutput::send(const std::optional<StreamPosition>& position, bool noted, Task done) {
  CHECK(leaving_.empty());  // The changes that are on their way would be lost.
  DCHECK(waiting_.empty() == (waiting_bytes_ == 0) && places_.size() <= waiting_.size());
  position_ = position;
  is_noted_ = noted;
  done_ = std::move(done);
  places_.clear();
  waiting_bytes_ = 0;
  leaving_ = std::exchange(waiting_, {});
  go_on();
}

void ValueOutput::go_on() {
  std::vector<KeyIn<std::string>> keys;
  for (const Waiting& each : leaving_) {
    if (keys.size() == piece_) break;
    if (each.line.empty()) keys.push_back(each.key);
  }
  if (!keys.empty())
    return reader_.read(std::move(keys), [this](const auto& values) { on_values(values); });
  pass_commands();
  CHECK(leaving_.empty());  // The position must not be ahead of the lines.
  lines_->send(position_, is_noted_, std::move(done_));
}

void ValueOutput::pass_commands() {
  for (; !leaving_.empty() && !leaving_.front().line.empty(); leaving_.pop_front())
    lines_->add_line(leaving_.front().line);
}

void ValueOutput::on_values(const std::vector<ValueReader::Held>& values) {
  if (leaving_.empty()) return go_on();  // a snapshot has begun meanwhile
  std::size_t bytes = 1;
  for (const ValueReader::Held& held : values) {
    pass_commands();
    const Waiting& next = leaving_.front();
    lines_->add_line(value_line(next.offset, next.key, held), next.key.key);
    leaving_.pop_front();
    bytes += held.dump.size();
  }
  // So many that their values fit into memory, if they are as large as the last ones.
  piece_ = std::clamp(piece_ * kPieceBytes / bytes, 1UL, std::min(2 * piece_, kPieceMax));
  if (lines_->size() < kPieceBytes) return go_on();
  lines_->send(std::nullopt, false, [this] { go_on(); });
}

}  // namespace banyan::changes
