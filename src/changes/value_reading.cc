#include "changes/value_reading.h"

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "topology/placement.h"

namespace banyan::changes {
namespace {

using resp::Value;

constexpr std::size_t kKeysWithoutTransaction = 20;

UnixMs time_in(const Value& time) {
  if (time.items.size() != 2) return 0;
  return parse_int(time.items[0].text).value_or(0) * 1000 +
         parse_int(time.items[1].text).value_or(0) / 1000;
}

// `expiry` is relative to the time `since`.
void take_value(Value& dump, const Value& expiry, UnixMs since, ReadValue& value) {
  if (dump.is_error() || expiry.is_error()) {
    value.error = dump.is_error() ? dump : expiry;
  } else if (!dump.is_null() && expiry.integer != -2) {  // -2: removed between the two reads
    value.held.dump = value.wanted.use == WantedKey::Use::existence ? "?" : std::move(dump.text);
    if (expiry.integer >= 0) value.held.expires_at = since + expiry.integer;
  }
}

}  // namespace

ValueReading::ValueReading(std::vector<WantedKey> keys, Mode mode)
    : keys_(std::move(keys)), mode_(mode) {
  if (!mode_.is_exact || !mode_.is_cluster) return;
  std::ranges::stable_sort(keys_, {}, [](const WantedKey& each) {
    return std::pair(each.key.database, topology::cluster_slot(each.key.key));
  });
}

// All keys of a group are in one database. In an exact reading, a group is one transaction.
std::size_t ValueReading::end_of_group(std::size_t begin) const {
  const Key& first = keys_[begin].key;
  const bool is_by_slot = mode_.is_exact && mode_.is_cluster;
  const std::uint32_t slot = is_by_slot ? topology::cluster_slot(first.key) : 0;
  std::size_t end = begin + 1;
  const bool is_short = mode_.is_exact && !mode_.has_transactions;
  const std::size_t last =
      std::min(keys_.size(), is_short ? begin + kKeysWithoutTransaction : SIZE_MAX);
  while (end < last && keys_[end].key.database == first.database &&
         (!is_by_slot || topology::cluster_slot(keys_[end].key.key) == slot))
    ++end;
  return end;
}

std::size_t ValueReading::count_questions(std::size_t keys) const {
  const std::size_t for_offset = !mode_.is_exact ? 0 : mode_.has_transactions ? 3 : 2;
  return 2 * keys + (mode_.has_expire_time ? 0 : 1) + for_offset;
}

Questions ValueReading::questions() const {
  Questions questions;
  for (std::size_t begin = 0, end = 0; begin < keys_.size(); begin = end) {
    end = end_of_group(begin);
    const std::int64_t database = keys_[begin].key.database;
    if (database != mode_.home) questions.add({"SELECT", std::to_string(database)});
    if (mode_.is_exact) questions.add({mode_.has_transactions ? "MULTI" : "ROLE"});
    for (std::size_t i = begin; i < end; ++i) {
      const Bytes for_expiry = mode_.has_expire_time ? "PEXPIRETIME" : "PTTL";
      const bool needs_value = keys_[i].use != WantedKey::Use::existence;
      questions.add({needs_value ? "DUMP" : for_expiry, keys_[i].key.key});
      questions.add({for_expiry, keys_[i].key.key});
    }
    if (!mode_.has_expire_time) questions.add({"TIME"});
    if (mode_.is_exact) questions.add({"ROLE"});
    if (mode_.is_exact && mode_.has_transactions) questions.add({"EXEC"});
    if (database != mode_.home) questions.add({"SELECT", std::to_string(mode_.home)});
  }
  return questions;
}

// Returns the offset, and narrows `replies` to those that are about the keys.
Result<std::int64_t> ValueReading::take_offset(std::span<Value>& replies) const {
  // The first error gives the reason why a transaction was refused. The last only reports the
  // refusal.
  const auto refusal = std::ranges::find_if(replies, &Value::is_error);
  if (refusal != replies.end()) return fail(Errc::custom, refusal->text);
  std::optional<std::int64_t> offset;
  if (!mode_.has_transactions) {
    offset = offset_in(replies.back());
    if (offset != offset_in(replies.front())) return fail(Errc::custom, std::string(kOvertaken));
    replies = replies.subspan(1);
  } else if (replies.back().items.size() + 2 == replies.size()) {
    replies = replies.back().items;
    offset = offset_in(replies.back());
  }
  if (!offset) return fail(Errc::custom, "the reply to ROLE contains no replication offset");
  return *offset;
}

void ValueReading::take_group(std::span<Value> replies, std::span<ReadValue> values) const {
  const Result<std::int64_t> offset = mode_.is_exact ? take_offset(replies) : 0;
  if (!offset) {
    for (ReadValue& value : values)
      value.error = Value::of_text(Value::Kind::error, offset.error().text());
    return;
  }
  const Value* const time = mode_.has_expire_time ? nullptr : &replies[2 * values.size()];
  for (std::size_t i = 0; i < values.size(); ++i) {
    values[i].offset = *offset;
    if (time != nullptr && time->is_error()) values[i].error = *time;
    take_value(replies[2 * i], replies[2 * i + 1], time == nullptr ? 0 : time_in(*time), values[i]);
  }
}

std::vector<ReadValue> ValueReading::take(Replies& replies) {
  std::vector<ReadValue> values;
  values.reserve(keys_.size());
  std::span<Value> rest = replies;
  for (std::size_t begin = 0, end = 0; begin < keys_.size(); begin = end) {
    end = end_of_group(begin);
    const std::size_t selects = keys_[begin].key.database == mode_.home ? 0 : 1;
    const std::size_t count = count_questions(end - begin);
    CHECK(rest.size() >= count + 2 * selects);
    for (std::size_t i = begin; i < end; ++i) values.push_back({.wanted = std::move(keys_[i])});
    const std::span<ReadValue> group = std::span(values).subspan(begin);
    take_group(rest.subspan(selects, count), group);
    if (selects != 0 && rest.front().is_error()) {
      // If the source does not have this database, the keys count as missing.
      const bool is_absent = rest.front().text.starts_with("ERR") && !is_forbidden(rest.front());
      for (ReadValue& value : group) {
        value.held = {};
        if (!is_absent) value.error = rest.front();
      }
    }
    rest = rest.subspan(count + 2 * selects);
  }
  keys_.clear();
  return values;
}

}  // namespace banyan::changes
