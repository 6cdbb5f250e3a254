#include "data/persist/value_sorted_set.h"

#include <cmath>

#include "data/encodings/disputed_lengths.h"
#include "data/persist/owned_entry.h"
#include "data/persist/ziplist.h"
#include "data/values/sorted_set.h"

namespace banyan::persist {

using encodings::Listpack;
using encodings::ListpackValue;
using encodings::ListpackView;
using encodings::MemberGatherer;
using store::Entry;
using values::Encoding;
using values::EncodingLimits;
using values::SortedSet;
using values::SortedSetView;

namespace {

// `Members` is a MemberGatherer or a MemberTree.
template <class Members>
Result<> gather(Members& members, Bytes text, double score, const RdbReader& reader) {
  if (std::isnan(score)) return reader.corrupt("a score is not a number");
  if (text.size() > encodings::Member::kBytesMax) return reader.corrupt("a member is too long");
  const std::uint64_t hash = members.hash(text);
  if (members.find(text, hash) != nullptr)
    return reader.corrupt("a sorted set has a duplicate member");
  members.add(text, hash, score);
  return {};
}

Entry* entry_of(MemberGatherer& members, Bytes key, const EncodingLimits& limits) {
  Entry* entry = Entry::make_collection(key, values::Type::sorted_set);
  SortedSet(entry->body()).assign(members, limits);
  return entry;
}

// Gathering members is quicker than inserting them into a tree, but ends with a pass over all. So
// only the first ones are gathered.
class SortedSetLoader final : public CountedLoader {
 public:
  SortedSetLoader(RdbType type, Bytes key, const EncodingLimits& limits)
      : type_(type), key_(key), limits_(limits), first_(limits.table_secret) {}

  Entry* take() override {
    if (tree_ == nullptr) return first_.size() == 0 ? nullptr : entry_of(first_, key_, limits_);
    Entry* const entry = Entry::make_collection(key_, values::Type::sorted_set);
    SortedSet::destroy(entry->body());
    entry->body().set(Encoding::skiplist, tree_.release());
    return entry;
  }
  std::size_t forget() override {
    if (tree_ == nullptr) tree_ = first_.finish();
    return std::exchange(tree_, std::make_unique<encodings::MemberTree>(limits_.table_secret))
        ->memory_bytes();
  }

 private:
  Result<> read_element(RdbReader& reader) override {
    constexpr std::size_t kGatheredMax = 32UL * 1024;
    TRY(const Bytes text, reader.string(room_));
    TRY(const double score, type_ == RdbType::zset ? reader.text_double() : reader.binary_double());
    if (tree_ == nullptr &&
        first_.size() > std::max<std::size_t>(kGatheredMax, limits_.zset_listpack_entries))
      tree_ = first_.finish();
    return tree_ == nullptr ? gather(first_, text, score, reader)
                            : gather(*tree_, text, score, reader);
  }

  const RdbType type_;
  const Bytes key_;
  const EncodingLimits& limits_;
  MemberGatherer first_;
  std::unique_ptr<encodings::MemberTree> tree_;
  std::string room_;
};

// Member by member: what comes from outside may be in no order, hold a member twice, or an integer
// as text.
Result<Entry*> load_pack(const RdbReader& reader, ListpackView pack, Bytes key,
                         const EncodingLimits& limits) {
  if (pack.size() % 2 != 0) return reader.corrupt("a member has no score");
  if (pack.empty()) return nullptr;
  MemberGatherer members(limits.table_secret);
  ListpackValue member;
  double score = 0;
  for (auto at = pack.begin(); at != pack.end();) {
    at = encodings::score_listpack::read_pair(pack, at, member, score);
    IntegerText room;
    TRY_DO(gather(members, member.as_text(room), score, reader));
  }
  // One that was small where it comes from stays so, however long its members are.
  EncodingLimits as_it_was = limits;
  as_it_was.zset_listpack_value_bytes = ListpackView::kGrowthBytesMax;
  return entry_of(members, key, as_it_was);
}

Result<Entry*> load_sorted_set_listpack(RdbReader& reader, Bytes key,
                                        const EncodingLimits& limits) {
  std::string scratch;
  TRY(Bytes bytes, reader.string(scratch));
  if (!encodings::accept_listpack(bytes, scratch))
    return reader.corrupt("the listpack of a sorted set is invalid");
  return load_pack(reader, ListpackView(bytes.data()), key, limits);
}

Result<Entry*> load_ziplist(RdbReader& reader, Bytes key, const EncodingLimits& limits) {
  std::string scratch;
  TRY(const Bytes bytes, reader.string(scratch));
  auto pack = listpack_of_ziplist(bytes);
  if (!pack) return reader.corrupt("the ziplist of a sorted set is invalid");
  Result<Entry*> entry = load_pack(reader, *pack, key, limits);
  pack->destroy();
  return entry;
}

}  // namespace

RdbType sorted_set_rdb_type(const Entry& entry) {
  const bool is_packed = entry.encoding() == Encoding::listpack &&
                         !encodings::has_disputed_entry(ListpackView(entry.body().pointer()));
  return is_packed ? RdbType::zset_listpack : RdbType::zset_2;
}

bool append_sorted_set(std::string& out, const Entry& entry, Compression compression,
                       ValueProgress& progress) {
  if (sorted_set_rdb_type(entry) == RdbType::zset_listpack) {
    const Bytes bytes = ListpackView(entry.body().pointer()).bytes();
    append_string(out, bytes, compression);
    progress.spend(bytes.size());
    return true;
  }
  const SortedSetView set(entry.body());
  const std::size_t size = set.size();
  if (progress.next == 0) append_length(out, size);
  // From the last to the first, as Redis writes them: it is quickest at adding in front. So many
  // are looked up at once: fewer cost more, and more are passed over where the piece ends.
  constexpr std::size_t kAtOnce = 256;
  while (progress.next < size && !progress.is_piece_over()) {
    const std::size_t left = size - progress.next;
    const std::size_t count = std::min(left, kAtOnce);
    set.visit({left - count, count}, values::Direction::down, [&](Bytes member, double score) {
      if (progress.is_piece_over()) return;
      append_string(out, member, compression);
      append_double(out, score);
      progress.spend(member.size() + sizeof score);
      ++progress.next;
    });
  }
  return progress.next == size;
}

std::unique_ptr<ValueLoader> sorted_set_loader(RdbType type, Bytes key,
                                               const EncodingLimits& limits) {
  return std::make_unique<SortedSetLoader>(type, key, limits);
}

Result<Entry*> load_packed_sorted_set(RdbReader& reader, RdbType type, Bytes key,
                                      const EncodingLimits& limits) {
  return type == RdbType::zset_listpack ? load_sorted_set_listpack(reader, key, limits)
                                        : load_ziplist(reader, key, limits);
}

}  // namespace banyan::persist
