#include "dispatch/cold_keys.h"

#include <fmt/format.h>

#include "base/number.h"
#include "commands/cold_record.h"
#include "commands/keys.h"

namespace banyan::dispatch {

void ColdKeys::add(const commands::CommandSpec& spec, std::span<const Bytes> words,
                   std::span<const store::Key> keys) {
  if (keys.empty() && words.size() == 2 && spec.name == "select") {
    const std::optional<std::uint64_t> number = parse_unsigned(words[1]);
    if (number && *number < keyspace_.database_count()) database_ = static_cast<unsigned>(*number);
  }
  if (keys.empty() || !needs_values(spec, words)) return;
  for (const store::Key& key : keys) add_key(key);
  if (is_full() || !implies_keys(spec, words)) return;
  for (const std::string& key : implied_keys(spec, words, keys.front()))
    add_key(keyspace_.key(key));
}

void ColdKeys::add_key(const store::Key& key) {
  if (is_full()) return;
  const store::LockSet lock = store::Keyspace::lock_of(key);
  keyspace_.lock(lock);
  if (const store::Entry* const stub = find_stub_on_disk(keyspace_, database_, key, now_))
    add_stub(*stub);
  keyspace_.unlock(lock);
}

// While the first value is only on the disk, the result is empty. The next round then has it.
std::vector<std::string> ColdKeys::implied_keys(const commands::CommandSpec& spec,
                                                std::span<const Bytes> words,
                                                const store::Key& first) {
  std::vector<std::string> keys;
  const store::LockSet lock = store::Keyspace::lock_of(first);
  keyspace_.lock(lock);
  const store::Table::Slot slot = keyspace_.table(database_, first).find(first.text, first.hash);
  if (slot && !slot.entry()->is_cold()) {
    spec.implied_keys(words, *slot.entry(), keys);
  } else if (slot) {
    const store::ColdPlace place = slot.entry()->cold().place;
    const Result<std::string>* const record =
        fetched_ == nullptr ? nullptr : fetched_->find(place.id());
    if (record != nullptr && *record)
      spec.implied_keys(words, *commands::load_cold_record(*slot.entry(), **record, {}), keys);
    else if (place.segment->is_in_buffer(place))
      spec.implied_keys(words, *commands::read_cold_value_now(*slot.entry(), {}), keys);
  }
  keyspace_.unlock(lock);
  return keys;
}

void ColdKeys::add(const commands::CommandSpec& spec, std::span<const Bytes> words) {
  if (!spec.arity.accepts(words.size()) || !needs_values(spec, words)) return;
  std::vector<commands::KeyPosition> positions;
  (void)commands::find_keys(spec, words, positions);
  std::vector<store::Key> keys;
  keys.reserve(positions.size());
  for (const commands::KeyPosition& position : positions)
    keys.push_back(keyspace_.key(words[position.word]));
  add(spec, words, keys);
}

void ColdKeys::add_stub(const store::Entry& stub) {
  const store::ColdPlace place = stub.cold().place;
  if (!ids_.insert(place.id()).second) return;
  bytes_ += place.size;
  const Result<std::string>* const record =
      fetched_ == nullptr ? nullptr : fetched_->find(place.id());
  if (record == nullptr)
    reads_.emplace_back(database_, stub);
  else if (!*record && !failure_)
    failure_.emplace(Errc::custom,
                     fmt::format("IOERR The value of the key {:?} cannot be read from the disk: {}",
                                 stub.key().substr(0, 128), record->error().text()));
}

}  // namespace banyan::dispatch
