#include "data/persist/value_hash.h"

#include <algorithm>
#include <limits>
#include <memory>

#include "data/encodings/disputed_lengths.h"
#include "data/persist/owned_entry.h"
#include "data/persist/ziplist.h"
#include "data/persist/zipmap.h"
#include "data/values/field_expiry.h"
#include "data/values/hash_value.h"

namespace banyan::persist {

using encodings::Listpack;
using encodings::ListpackValue;
using encodings::ListpackView;
using store::Entry;
using values::Encoding;
using values::Hash;
using values::HashField;
using values::HashView;

namespace {

// What Redis can hold: 48 bits.
constexpr std::uint64_t kExpiryMax = 0xffffffffffff;
constexpr UnixMs kValkeyNoExpiry = -1;

// A hash that is being read, field by field.
class Loading {
 public:
  Loading(Bytes key, const LoadOptions& options)
      : entry_(Entry::make_collection(key, values::Type::hash)), options_(options) {}

  // For so many fields, as far as bytes for them can be there.
  void prepare(std::uint64_t fields, std::size_t bytes_left) {
    if (fields <= options_.limits.hash_listpack_entries) return;
    Hash(entry_->body()).become_hashtable(options_.limits, std::min(fields, bytes_left / 2));
  }
  Result<> add(Bytes field, Bytes value, UnixMs expiry, const RdbReader& reader) {
    const bool is_over = expiry != kNoExpiry && expiry < options_.now && !options_.keep_expired;
    if (is_over) return {};
    if (expiry != kNoExpiry) expiry = std::min(expiry, values::kFieldExpiryMax);
    if (!Hash(entry_->body()).set(field, value, options_.limits, expiry))
      return reader.corrupt("a hash has a duplicate field");
    return {};
  }
  // Null when nothing is left.
  Entry* finish() {
    if (HashView(entry_->body()).size() == 0) return nullptr;
    return entry_.release();
  }
  std::size_t forget() {
    const OwnedEntry full(std::exchange(
        entry_, OwnedEntry(Entry::make_collection(entry_->key(), values::Type::hash))));
    return full->memory_bytes();
  }
  // Instead of adding fields: `bytes` are a valid listpack that needs no change.
  Entry* adopt(Bytes bytes, Encoding encoding) {
    Hash::adopt(entry_->body(), bytes, encoding);
    return entry_.release();
  }

 private:
  OwnedEntry entry_;
  const LoadOptions options_;
};

// In the types of Redis with expiring fields, a time precedes each pair: 0 for none, else relative
// to the soonest one (plus 1), or absolute in the type of pre-releases. In Valkey's type, each pair
// is followed by its expiry, or by -1.
class HashLoader final : public CountedLoader {
 public:
  HashLoader(RdbType type, Bytes key, const LoadOptions& options)
      : type_(type), hash_(key, options) {}

  Entry* take() override { return hash_.finish(); }
  std::size_t forget() override { return hash_.forget(); }

 private:
  Result<std::uint64_t> read_head(RdbReader& reader) override {
    if (type_ == RdbType::hash_metadata) {
      TRY(const UnixMs soonest, reader.milliseconds());
      if (soonest < 0 || static_cast<std::uint64_t>(soonest) > kExpiryMax + 1)
        return reader.corrupt("the earliest expiry of a hash is out of range");
      soonest_ = static_cast<std::uint64_t>(soonest);
    }
    TRY(const std::uint64_t count, reader.length());
    hash_.prepare(count, reader.rest().size());
    return count;
  }
  Result<> read_element(RdbReader& reader) override {
    std::uint64_t time = 0;
    if (type_ == RdbType::hash_metadata || type_ == RdbType::hash_metadata_pre_ga) {
      TRY(time, reader.length());
    }
    TRY(const Bytes field, reader.string(field_room_));
    TRY(const Bytes value, reader.string(value_room_));
    if (type_ == RdbType::hash) return hash_.add(field, value, kNoExpiry, reader);
    TRY(const UnixMs expiry,
        type_ == RdbType::valkey_hash_with_expiry ? read_expiry(reader) : expiry_of(time, reader));
    return hash_.add(field, value, expiry, reader);
  }
  Result<UnixMs> expiry_of(std::uint64_t time, const RdbReader& reader) const {
    if (time == 0) return kNoExpiry;
    if (time > kExpiryMax + 1) return reader.corrupt("the expiry of a field is out of range");
    if (type_ == RdbType::hash_metadata) time += soonest_ - 1;
    if (time > kExpiryMax) return reader.corrupt("the expiry of a field is out of range");
    return static_cast<UnixMs>(std::max<std::uint64_t>(time, 1));
  }
  static Result<UnixMs> read_expiry(RdbReader& reader) {
    TRY(const UnixMs time, reader.milliseconds());
    if (time < kValkeyNoExpiry) return reader.corrupt("the expiry of a field is out of range");
    return time == kValkeyNoExpiry ? kNoExpiry : std::clamp<UnixMs>(time, 1, kExpiryMax);
  }

  const RdbType type_;
  Loading hash_;
  std::uint64_t soonest_ = 0;
  std::string field_room_, value_room_;
};

// One element at a time; a text that `room` keeps.
struct ElementReader {
  const ListpackView& pack;
  ListpackView::Position at;

  Bytes next(IntegerText& room) {
    ListpackValue value;
    at = pack.read(at, value);
    return value.as_text(room);
  }
};

// True when no field is there twice. A few are compared with each other, many are hashed.
bool has_distinct_fields(const ListpackView& pack, std::size_t width, const HashSecret& secret) {
  constexpr std::size_t kFew = 16;
  const bool are_few = pack.size() / width <= kFew;
  encodings::PackedTable seen(encodings::PackedTable::Kind::set, secret);
  for (auto at = pack.begin(); at != pack.end();) {
    IntegerText room;
    const Bytes field = pack.text(at, room);
    at = pack.skip(at, width);
    if (are_few) {
      if (at != pack.end() &&
          pack.find(at, ListpackValue::of(field), width - 1) != ListpackView::kNone)
        return false;
      continue;
    }
    const std::uint64_t hash = seen.hash_of(field);
    if (seen.find(field, hash)) return false;
    seen.insert({.member = field}, hash);
  }
  return true;
}

Result<Entry*> load_from(const ListpackView& pack, std::size_t width, Bytes key,
                         const RdbReader& reader, const LoadOptions& options) {
  Loading hash(key, options);
  hash.prepare(pack.size() / width, pack.total_bytes());
  IntegerText field_room;
  IntegerText value_room;
  for (ElementReader elements{pack, pack.begin()}; elements.at != pack.end();) {
    const Bytes field = elements.next(field_room);
    const Bytes value = elements.next(value_room);
    UnixMs expiry = kNoExpiry;
    if (width == 3) {
      ListpackValue time;
      elements.at = pack.read(elements.at, time);
      if (time.integer != 0) expiry = time.integer;
    }
    TRY_DO(hash.add(field, value, expiry, reader));
  }
  return hash.finish();
}

// That every third element is an expiry; whether they are in order and none is over or too late.
struct Times {
  bool are_valid = true;
  bool can_stay = true;
};
Times check_times(const ListpackView& pack, const LoadOptions& options) {
  Times times;
  UnixMs before = 0;
  for (auto at = pack.begin(); at != pack.end();) {
    ListpackValue time;
    at = pack.read(pack.skip(at, 2), time);
    if (!time.is_integer || time.integer < 0 ||
        static_cast<std::uint64_t>(time.integer) > kExpiryMax)
      return {.are_valid = false, .can_stay = false};
    const UnixMs key = time.integer == 0 ? std::numeric_limits<UnixMs>::max() : time.integer;
    if (key < before || (key < options.now && !options.keep_expired)) times.can_stay = false;
    if (time.integer > values::kFieldExpiryMax) times.can_stay = false;
    before = key;
  }
  return times;
}

Result<Entry*> load_packed(const ListpackView& pack, std::size_t width, Bytes key,
                           const RdbReader& reader, const LoadOptions& options) {
  if (pack.size() % width != 0)
    return reader.corrupt("the listpack of a hash ends with an incomplete field");
  if (pack.empty()) return nullptr;
  bool can_stay = true;
  if (width == 3) {
    const Times times = check_times(pack, options);
    if (!times.are_valid) return reader.corrupt("the expiry of a field is not a valid time");
    can_stay = times.can_stay;
  }
  if (pack.size() / width > options.limits.hash_listpack_entries) can_stay = false;
  if (!can_stay) return load_from(pack, width, key, reader, options);
  if (!has_distinct_fields(pack, width, options.limits.table_secret))
    return reader.corrupt("a hash has a duplicate field");
  return Loading(key, options)
      .adopt(pack.bytes(), width == 3 ? Encoding::listpack_ex : Encoding::listpack);
}

Result<Entry*> load_hash_listpack(RdbReader& reader, std::size_t width, Bytes key,
                                  const LoadOptions& options) {
  std::string scratch;
  TRY(Bytes bytes, reader.string(scratch));
  if (!encodings::accept_listpack(bytes, scratch))
    return reader.corrupt("the listpack of a hash is invalid");
  return load_packed(ListpackView(bytes.data()), width, key, reader, options);
}

// The compact containers of old: as if they had been listpacks, if their texts are short enough.
template <class Convert>
Result<Entry*> load_converted(RdbReader& reader, Bytes key, const LoadOptions& options,
                              const Convert& convert, bool has_short_texts) {
  std::string scratch;
  TRY(const Bytes bytes, reader.string(scratch));
  std::optional<Listpack> pack = convert(bytes);
  if (!pack) return reader.corrupt("the ziplist or zipmap of a hash is invalid");
  Result<Entry*> loaded = has_short_texts ? load_packed(*pack, 2, key, reader, options)
                                          : load_from(*pack, 2, key, reader, options);
  pack->destroy();
  return loaded;
}

// Whether the hash is saved as one listpack.
bool is_packed(const Entry& entry) {
  if (entry.encoding() == Encoding::small_hash) return true;
  return (entry.encoding() == Encoding::listpack ||
          (entry.encoding() == Encoding::listpack_ex &&
           HashView(entry.body()).soonest_expiry() != kNoExpiry)) &&
         !encodings::has_disputed_entry(ListpackView(entry.body().pointer()));
}

void append_expiry(std::string& out, UnixMs expiry) {
  char time[sizeof expiry];
  store_to(time, expiry);
  out.append(time, sizeof time);
}

}  // namespace

RdbType hash_rdb_type(const Entry& entry, config::RdbFormat format) {
  const bool expires = HashView(entry.body()).soonest_expiry() != kNoExpiry;
  if (expires && format == config::RdbFormat::valkey) return RdbType::valkey_hash_with_expiry;
  if (is_packed(entry)) return expires ? RdbType::hash_listpack_ex : RdbType::hash_listpack;
  return expires ? RdbType::hash_metadata : RdbType::hash;
}

bool append_hash(std::string& out, const Entry& entry, ValueForm form, ValueProgress& progress) {
  const HashView hash(entry.body());
  const UnixMs soonest = hash.soonest_expiry();
  const bool expires_as_in_valkey =
      soonest != kNoExpiry && form.format == config::RdbFormat::valkey;
  const bool expires_as_in_redis = soonest != kNoExpiry && !expires_as_in_valkey;
  if (progress.next == 0 && expires_as_in_redis) append_expiry(out, soonest);
  if (is_packed(entry) && !expires_as_in_valkey) {
    std::string room;
    const Bytes pack = hash.as_listpack(room);
    append_string(out, pack, form.compression);
    progress.spend(pack.size());
    return true;
  }
  if (progress.next == 0) append_length(out, hash.size());
  const auto append_field = [&](const HashField& field) {
    const bool expires = field.expiry != kNoExpiry;
    if (expires_as_in_redis)
      append_length(out, expires ? static_cast<std::uint64_t>(field.expiry - soonest + 1) : 0);
    append_string(out, field.member, form.compression);
    append_string(out, field.value, form.compression);
    if (expires_as_in_valkey) append_expiry(out, expires ? field.expiry : kValkeyNoExpiry);
    progress.spend(field.member.size() + field.value.size());
  };
  if (hash.encoding() != Encoding::hashtable) {
    hash.for_each(append_field);
    return true;
  }
  const encodings::PackedTable& table = hash.big().table();
  for (; progress.next < table.bucket_count() && !progress.is_piece_over(); ++progress.next)
    table.visit_bucket(static_cast<std::uint32_t>(progress.next), append_field);
  return progress.next == table.bucket_count();
}

Result<Entry*> load_packed_hash(RdbReader& reader, RdbType type, Bytes key,
                                const LoadOptions& options) {
  if (type == RdbType::hash_zipmap)
    return load_converted(reader, key, options, listpack_of_zipmap, false);
  if (type == RdbType::hash_ziplist)
    return load_converted(reader, key, options, listpack_of_ziplist, true);
  if (type == RdbType::hash_listpack) return load_hash_listpack(reader, 2, key, options);
  // The soonest expiry comes first, but the listpack says it too.
  if (type == RdbType::hash_listpack_ex) TRY_DO(reader.milliseconds());
  return load_hash_listpack(reader, 3, key, options);
}

std::unique_ptr<ValueLoader> hash_loader(RdbType type, Bytes key, const LoadOptions& options) {
  return std::make_unique<HashLoader>(type, key, options);
}

}  // namespace banyan::persist
