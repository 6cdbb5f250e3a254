#include "data/persist/value_commands.h"

#include <fmt/format.h>

#include <set>

#include "base/number.h"
#include "data/persist/dump.h"
#include "data/persist/values.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "data/values/stream_value.h"
#include "resp/request_writer.h"

namespace banyan::persist {
namespace {

using encodings::ListpackValue;
using resp::append_command;
using store::Entry;
using values::StreamGroup;
using values::StreamId;
using values::StreamIdText;
using values::StreamValue;

constexpr std::size_t kItemsPerCommand = 64;  // as Redis

// Commands of the same beginning: "RPUSH key", then items as they come.
class Series {
 public:
  Series(std::string& out, Bytes command, Bytes key) : out_(out), command_(command), key_(key) {}
  ~Series() { end_command(); }

  // The words of one item.
  void add(std::initializer_list<Bytes> words) {
    for (const Bytes word : words)
      fmt::format_to(std::back_inserter(items_), "${}\r\n{}\r\n", word.size(), word);
    words_ += words.size();
    if (++count_ == kItemsPerCommand) end_command();
  }

 private:
  void end_command() {
    if (count_ == 0) return;
    fmt::format_to(std::back_inserter(out_), "*{}\r\n${}\r\n{}\r\n${}\r\n{}\r\n", words_ + 2,
                   command_.size(), command_, key_.size(), key_);
    out_ += items_;
    items_.clear();
    words_ = count_ = 0;
  }

  std::string& out_;
  Bytes command_, key_;
  std::string items_;
  std::size_t words_ = 0, count_ = 0;
};

void append_hash(std::string& out, Bytes key, const values::Body& body) {
  const values::HashView hash(body);
  {
    Series fields(out, "HSET", key);
    hash.for_each([&](const values::HashField& field) { fields.add({field.member, field.value}); });
  }
  if (hash.soonest_expiry() == kNoExpiry) return;
  hash.for_each([&](const values::HashField& field) {
    if (field.expiry == kNoExpiry) return;
    append_command(out,
                   {"HPEXPIREAT", key, std::to_string(field.expiry), "FIELDS", "1", field.member});
  });
}

void append_sorted_set(std::string& out, Bytes key, const values::Body& body) {
  const values::SortedSetView set(body);
  Series members(out, "ZADD", key);
  set.visit_texts({0, set.size()}, values::Direction::up, [&](Bytes member, Bytes score) {
    members.add({score, member});
  });
}

void append_group(std::string& out, Bytes key, Bytes name, const StreamGroup& group) {
  const StreamIdText last(group.last_id);
  append_command(out, {"XGROUP", "CREATE", key, name, last.text(), "ENTRIESREAD",
                       std::to_string(group.entries_read)});
  for (const auto& [consumer, what] : group.consumers())
    append_command(out, {"XGROUP", "CREATECONSUMER", key, name, consumer});
  const auto& pending = group.pending();
  for (auto at = pending.begin(); !pending.is_end(at); at = pending.next(at)) {
    const values::StreamPending& entry = pending.at(at);
    if (group.is_released(entry)) continue;
    const StreamIdText id(entry.id);
    append_command(out, {"XCLAIM", key, name, entry.consumer->name, "0", id.text(), "TIME",
                         std::to_string(entry.delivered), "RETRYCOUNT",
                         std::to_string(entry.deliveries), "JUSTID", "FORCE"});
  }
  for (const StreamId id : group.released_ids())
    append_command(out, {"XNACK", key, name, "FAIL", "IDS", "1", StreamIdText(id).text(),
                         "RETRYCOUNT", std::to_string(pending.find(id)->deliveries), "FORCE"});
}

// Calls visit(producer, record) for the records whose entry can exist.
template <class Visit>
void for_each_record(const StreamValue& stream, const Visit& visit) {
  if (stream.producers() == nullptr) return;
  for (const auto& [name, producer] : stream.producers()->all())
    for (const values::StreamProducers::Record& record : producer.records)
      if (!record.id.is_zero() && record.id <= stream.last_id()) visit(name, record);
}

void append_producers(std::string& out, Bytes key, const StreamValue& stream) {
  if (stream.producers() == nullptr) return;
  const values::StreamProducers::Limits limits = stream.producers()->limits();
  append_command(out, {"XCFGSET", key, "IDMP-DURATION", std::to_string(limits.seconds),
                       "IDMP-MAXSIZE", std::to_string(limits.size)});
  for_each_record(stream, [&](Bytes producer, const values::StreamProducers::Record& record) {
    append_command(out,
                   {"XIDMPRECORD", key, producer, record.name, StreamIdText(record.id).text()});
  });
}

// The deleted entries that are still pending, or that a producer may send again.
std::set<StreamId> named_without_entry(const StreamValue& stream) {
  std::set<StreamId> found;
  for (const auto& [name, group] : stream.groups()) {
    const auto& pending = group.pending();
    for (auto at = pending.begin(); !pending.is_end(at); at = pending.next(at))
      if (!stream.contains(pending.at(at).id)) found.insert(pending.at(at).id);
  }
  for_each_record(stream, [&](Bytes, const values::StreamProducers::Record& record) {
    if (!stream.contains(record.id)) found.insert(record.id);
  });
  return found;
}

void append_stream(std::string& out, Bytes key, const StreamValue& stream) {
  // XCLAIM, XNACK and XIDMPRECORD need their entry, so it is added and deleted again.
  const std::set<StreamId> deleted = named_without_entry(stream);
  auto next = deleted.begin();
  const auto stand_in_before = [&](StreamId id) {
    for (; next != deleted.end() && *next < id; ++next)
      append_command(out, {"XADD", key, StreamIdText(*next).text(), "x", "y"});
  };
  values::StreamReader reader(stream, values::kStreamIdMin, values::kStreamIdMax);
  while (reader.next()) {
    values::StreamEntry& entry = reader.entry();
    stand_in_before(entry.id);
    const StreamIdText id(entry.id);
    fmt::format_to(std::back_inserter(out), "*{}\r\n$4\r\nXADD\r\n${}\r\n{}\r\n${}\r\n{}\r\n",
                   3 + 2 * entry.pairs, key.size(), key, id.text().size(), id.text());
    values::StreamEntry::Room room;
    for (std::uint64_t i = 0; i < entry.pairs; ++i) {
      const auto pair = entry.next_pair(room);
      fmt::format_to(std::back_inserter(out), "${}\r\n{}\r\n${}\r\n{}\r\n", pair.field.size(),
                     pair.field, pair.value.size(), pair.value);
    }
  }
  stand_in_before(values::kStreamIdMax);
  // A stream may be empty; no entry has the id 0-0.
  if (stream.size() == 0 && deleted.empty()) {
    const StreamId last = stream.last_id().is_zero() ? StreamId{0, 1} : stream.last_id();
    append_command(out, {"XADD", key, "MAXLEN", "0", StreamIdText(last).text(), "x", "y"});
  }
  const auto append_counters = [&] {
    append_command(out, {"XSETID", key, StreamIdText(stream.last_id()).text(), "ENTRIESADDED",
                         std::to_string(stream.entries_added()), "MAXDELETEDID",
                         StreamIdText(stream.max_deleted_id()).text()});
  };
  // A group cannot have read more entries than the stream has ever had.
  if (!stream.groups().empty() && stream.entries_added() > stream.size()) append_counters();
  for (const auto& [name, group] : stream.groups()) append_group(out, key, name, group);
  append_producers(out, key, stream);
  // XSETID cannot reset the highest deleted ID, which XDEL sets only if it finds the entry.
  if (!deleted.empty() && stream.max_deleted_id().is_zero())
    append_command(out, {"XTRIM", key, "MAXLEN", std::to_string(stream.size())});
  for (const StreamId id : deleted) append_command(out, {"XDEL", key, StreamIdText(id).text()});
  append_counters();
}

}  // namespace

void append_as_commands(std::string& out, const Entry& entry) {
  const Bytes key = entry.key();
  IntegerText room;
  switch (shape_of(entry.type())) {
    case values::Shape::string:
      append_command(out, {"SET", key, entry.text(room)});
      break;
    case values::Shape::list: {
      Series items(out, "RPUSH", key);
      values::ListView(entry.body()).visit_all([&](const ListpackValue& item) {
        items.add({item.as_text(room)});
      });
      break;
    }
    case values::Shape::set: {
      Series members(out, "SADD", key);
      values::Set::of(entry.body()).for_each([&](const ListpackValue& member) {
        members.add({member.as_text(room)});
      });
      break;
    }
    case values::Shape::sorted_set:
      append_sorted_set(out, key, entry.body());
      break;
    case values::Shape::hash:
      append_hash(out, key, entry.body());
      break;
    case values::Shape::stream:
      append_stream(out, key, *entry.body().as<StreamValue>());
      break;
    case values::Shape::opaque: {  // no other command tells all of them
      std::string payload;
      begin_dump(payload, rdb_type(entry));
      append_value(payload, entry, Compression::lzf);
      end_dump(payload);
      append_command(out, {"RESTORE", key, "0", payload});
      break;
    }
  }
  if (entry.has_expiry()) append_command(out, {"PEXPIREAT", key, std::to_string(entry.expiry())});
}

}  // namespace banyan::persist
