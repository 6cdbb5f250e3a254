#include "commands/cold_record.h"

#include <fmt/format.h>

#include "base/panic.h"
#include "data/encodings/listpack.h"
#include "data/persist/values.h"
#include "data/values/collection.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "topology/slot_map.h"

namespace banyan::commands {

using namespace persist;

namespace {

// The loaders choose an encoding by the limits, which may have changed, and a collection that has
// shrunk keeps its larger encoding.
values::EncodingLimits limits_that_keep(values::Encoding encoding, values::EncodingLimits limits) {
  const bool is_large =
      encoding == values::Encoding::hashtable || encoding == values::Encoding::skiplist;
  for (std::uint64_t* const limit :
       {&limits.hash_listpack_entries, &limits.hash_listpack_value_bytes,
        &limits.set_intset_entries, &limits.set_listpack_entries, &limits.set_listpack_value_bytes,
        &limits.zset_listpack_entries, &limits.zset_listpack_value_bytes})
    *limit = is_large ? 0 : UINT32_MAX;
  return limits;
}

store::Entry* load_cold_entry(const store::ColdValue& value, Bytes key, Bytes record,
                              const values::EncodingLimits& limits) {
  if (value.type == values::Type::string) {
    store::Entry* const entry = store::Entry::make(key, {.text = record, .integer = std::nullopt});
    const bool was_raw = value.encoding != values::Encoding::embstr;
    return was_raw && entry->encoding() == values::Encoding::embstr
               ? store::Entry::resized(entry, record.size())
               : entry;
  }
  const values::EncodingLimits kept = limits_that_keep(value.encoding, limits);
  RdbReader reader(record.substr(1));
  const Result<store::Entry*> entry =
      load_value(reader, static_cast<RdbType>(record[0]), key, {.limits = kept});
  CHECK(entry && *entry != nullptr);
  if (value.encoding == values::Encoding::quicklist && (*entry)->encoding() != value.encoding)
    values::List((*entry)->body(), limits).become_quicklist();
  return *entry;
}

OwnedEntry with_key_facts(store::Entry* entry, UnixMs expiry, std::uint32_t access) {
  entry->set_access(access);
  return OwnedEntry(store::Entry::with_expiry(entry, expiry));
}

}  // namespace

bool may_go_cold(const store::Entry& entry, std::size_t bytes_min) {
  constexpr std::size_t kValueSamples = 4;
  const values::Type type = entry.type();
  if (entry.is_cold() || entry.is_integer() || entry.is_marked()) return false;
  if (type > values::Type::hash && type != values::Type::document) return false;
  // The search commands of a shard read this key without naming it, so nobody would fetch it.
  if (entry.key() == topology::SlotMap::kKey) return false;
  const std::size_t bytes = entry.is_string()
                                ? entry.text_size()
                                : values::memory_bytes(type, entry.body(), kValueSamples);
  return bytes >= bytes_min && bytes <= kColdBytesMax &&
         (entry.is_string() || values::soonest_field_expiry(type, entry.body()) == kNoExpiry);
}

void append_cold_record(std::string& out, const store::Entry& entry) {
  IntegerText room;
  if (entry.is_string()) {
    out += entry.text(room);
  } else if (entry.type() == values::Type::set && entry.encoding() == values::Encoding::listpack) {
    // The usual form of such a set would not keep the order of its members.
    out += static_cast<char>(RdbType::set_listpack);
    append_string(out, encodings::ListpackView(entry.body().pointer()).bytes(), Compression::off);
  } else {
    out += static_cast<char>(rdb_type(entry));
    append_value(out, entry, Compression::off);
  }
}

OwnedEntry load_cold_record(const store::Entry& stub, Bytes record,
                            const values::EncodingLimits& limits) {
  return with_key_facts(load_cold_entry(stub.cold(), stub.key(), record, limits), stub.expiry(),
                        stub.access());
}

OwnedEntry load_cold_record(const store::ColdRead& read, const values::EncodingLimits& limits) {
  return with_key_facts(load_cold_entry(read.value, read.key, *read.record, limits), read.expiry,
                        read.access);
}

OwnedEntry read_cold_value_now(const store::Entry& stub, const values::EncodingLimits& limits) {
  store::ColdRead read(0, stub);
  if (!read.pin->is_in_buffer(read.value.place)) ++read.pin->totals().blocking_reads;
  read.perform();
  if (!read.record)
    end_for_lost_data(fmt::format(
        "The value of the key {:?} cannot be read from the disk of 'dir': {}. The command that "
        "needs it can be neither finished nor skipped, so the server exits without saving.",
        stub.key().substr(0, 128), read.record.error().text()));
  return load_cold_record(read, limits);
}

}  // namespace banyan::commands
