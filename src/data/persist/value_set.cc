#include "data/persist/value_set.h"

#include "data/encodings/disputed_lengths.h"
#include "data/persist/owned_entry.h"
#include "data/values/set.h"

namespace banyan::persist {

using store::Entry;
using values::Encoding;
using values::EncodingLimits;
using values::Set;
using values::SetMember;

namespace {

OwnedEntry make_set(Bytes key, Encoding encoding, const EncodingLimits& limits) {
  OwnedEntry entry(Entry::make_collection(key, values::Type::set));
  if (encoding != Encoding::intset) {
    Set::destroy(entry->body());
    Set::create(entry->body(), encoding, limits.table_secret);
  }
  return entry;
}

Result<> add(Entry& entry, const SetMember& member, const RdbReader& reader,
             const EncodingLimits& limits) {
  if (!Set(entry.body()).add(member, limits)) return reader.corrupt("a set has a duplicate member");
  return {};
}

class SetLoader final : public CountedLoader {
 public:
  SetLoader(Bytes key, const EncodingLimits& limits) : key_(key), limits_(limits) {}

  Entry* take() override { return entry_.release(); }
  std::size_t forget() override {
    return std::exchange(entry_, make_set(key_, Encoding::hashtable, limits_))->memory_bytes();
  }

 private:
  Result<std::uint64_t> read_head(RdbReader& reader) override {
    TRY(const std::uint64_t count, reader.length());
    const bool is_large = count > limits_.set_intset_entries;
    if (count != 0)
      entry_ = make_set(key_, is_large ? Encoding::hashtable : Encoding::intset, limits_);
    return count;
  }
  Result<> read_element(RdbReader& reader) override {
    TRY(const Bytes text, reader.string(room_));
    return add(*entry_, SetMember::of(text), reader, limits_);
  }

  const Bytes key_;
  const EncodingLimits& limits_;
  OwnedEntry entry_;
  std::string room_;
};

// From an intset or listpack that is too large by our settings, a hashtable is made.
Result<Entry*> load_intset(RdbReader& reader, Bytes key, const EncodingLimits& limits) {
  std::string scratch;
  TRY(const Bytes bytes, reader.string(scratch));
  if (bytes.size() == 8) return nullptr;  // a header without integers
  if (const auto valid = encodings::validate_intset(bytes); !valid)
    return reader.corrupt(valid.error().text());
  const encodings::IntsetView view(bytes.data());
  OwnedEntry entry = make_set(key, Encoding::intset, limits);
  if (view.size() > limits.set_intset_entries) {
    for (std::size_t i = 0; i < view.size(); ++i)
      TRY_DO(add(*entry, SetMember::of_integer(view.at(i)), reader, limits));
  } else {
    Set::destroy(entry->body());
    entry->body().set(Encoding::intset, encodings::Intset::copy_of(bytes).data());
  }
  return entry.release();
}

// Member by member: a listpack from outside may hold a member twice, or an integer as text.
Result<Entry*> load_set_listpack(RdbReader& reader, Bytes key, const EncodingLimits& limits) {
  std::string scratch;
  TRY(Bytes bytes, reader.string(scratch));
  if (!encodings::accept_listpack(bytes, scratch))
    return reader.corrupt("the listpack of a set is invalid");
  const encodings::ListpackView view(bytes.data());
  if (view.empty()) return nullptr;
  const bool fits = view.size() <= limits.set_listpack_entries;
  OwnedEntry entry = make_set(key, fits ? Encoding::listpack : Encoding::hashtable, limits);
  EncodingLimits as_it_was = limits;
  as_it_was.set_listpack_value_bytes = encodings::ListpackView::kGrowthBytesMax;
  SetMember member;
  for (auto at = view.begin(); at != view.end();) {
    at = view.read(at, member);
    TRY_DO(add(*entry, member, reader, as_it_was));
  }
  return entry.release();
}

}  // namespace

RdbType set_rdb_type(const Entry& entry) {
  return entry.encoding() == Encoding::intset ? RdbType::set_intset : RdbType::set;
}

bool append_set(std::string& out, const Entry& entry, Compression compression,
                ValueProgress& progress) {
  if (entry.encoding() == Encoding::intset) {
    const Bytes bytes = encodings::IntsetView(entry.body().pointer()).bytes();
    append_string(out, bytes, compression);
    progress.spend(bytes.size());
    return true;
  }
  const Set set = Set::of(entry.body());
  if (progress.next == 0) append_length(out, set.size());
  if (set.encoding() == Encoding::listpack) {
    set.for_each([&](const SetMember& member) {
      progress.spend(member.text.size());
      if (member.is_integer) return append_int_string(out, member.integer);
      append_string(out, member.text, compression);
    });
    return true;
  }
  const encodings::PackedTable& table = set.table();
  for (; progress.next < table.bucket_count() && !progress.is_piece_over(); ++progress.next)
    table.visit_bucket(static_cast<std::uint32_t>(progress.next), [&](const auto& item) {
      append_string(out, item.member, compression);
      progress.spend(item.member.size());
    });
  return progress.next == table.bucket_count();
}

std::unique_ptr<ValueLoader> set_loader(Bytes key, const EncodingLimits& limits) {
  return std::make_unique<SetLoader>(key, limits);
}

Result<Entry*> load_packed_set(RdbReader& reader, RdbType type, Bytes key,
                               const EncodingLimits& limits) {
  return type == RdbType::set_intset ? load_intset(reader, key, limits)
                                     : load_set_listpack(reader, key, limits);
}

}  // namespace banyan::persist
