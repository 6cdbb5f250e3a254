// Visits the elements of a collection in pieces (value_progress.h), whatever its encoding.
//
// Each function continues where `progress` is, and returns true after the last element. It spends
// the work for the elements' bytes.
//
// Threads   None; the caller owns the entry, or holds its partition's lock.
#pragma once

#include "data/persist/value_progress.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"

namespace banyan::persist {

template <class Visit>
bool visit_buckets(const encodings::PackedTable& table, ValueProgress& progress,
                   const Visit& visit) {
  for (; progress.next < table.bucket_count() && !progress.is_piece_over(); ++progress.next)
    table.visit_bucket(static_cast<std::uint32_t>(progress.next), visit);
  return progress.next == table.bucket_count();
}

// Calls visit(Bytes), from the head on.
template <class Visit>
bool visit_list(const values::Body& body, ValueProgress& progress, const Visit& visit) {
  const auto visit_one = [&](const encodings::ListpackValue& value) {
    IntegerText room;
    const Bytes text = value.as_text(room);
    visit(text);
    progress.spend(text.size());
    return true;
  };
  const values::ListView list(body);
  if (list.is_listpack()) {
    list.visit_all(visit_one);
    return true;
  }
  const auto nodes = list.quicklist().nodes();
  encodings::ListNode::Scratch scratch;
  for (; progress.next < nodes.size() && !progress.is_piece_over(); ++progress.next) {
    const encodings::ListNode& node = nodes[progress.next];
    const Bytes raw = node.raw(scratch);
    if (node.is_plain())
      visit_one({raw, 0, false});
    else
      visit_listpack(encodings::ListpackView(raw.data()), 0, node.count(), false, visit_one);
  }
  return progress.next == nodes.size();
}

// Calls visit(Bytes).
template <class Visit>
bool visit_set(const values::Body& body, ValueProgress& progress, const Visit& visit) {
  const auto visit_one = [&](Bytes member) {
    visit(member);
    progress.spend(member.size());
  };
  const values::Set set = values::Set::of(body);
  if (set.encoding() == values::Encoding::hashtable)
    return visit_buckets(set.table(), progress, [&](const auto& item) { visit_one(item.member); });
  IntegerText room;
  set.for_each([&](const values::SetMember& member) { visit_one(member.as_text(room)); });
  return true;
}

// Calls visit(const HashField&).
template <class Visit>
bool visit_hash(const values::Body& body, ValueProgress& progress, const Visit& visit) {
  const auto visit_one = [&](const values::HashField& field) {
    visit(field);
    progress.spend(field.member.size() + field.value.size());
  };
  const values::HashView hash(body);
  if (hash.encoding() == values::Encoding::hashtable)
    return visit_buckets(hash.big().table(), progress, visit_one);
  hash.for_each(visit_one);
  return true;
}

// Calls visit(set, range) for rising ranges of ranks, and leaves it to spend the work.
template <class Visit>
bool visit_ranks(const values::Body& body, ValueProgress& progress, const Visit& visit) {
  constexpr std::size_t kRanksAtOnce = 64;
  const values::SortedSetView set(body);
  while (progress.next < set.size() && !progress.is_piece_over()) {
    const std::size_t count = std::min<std::size_t>(set.size() - progress.next, kRanksAtOnce);
    visit(set, values::RankRange{progress.next, count});
    progress.next += count;
  }
  return progress.next == set.size();
}

// Calls visit(StreamEntry&), and leaves it to spend the work.
template <class Visit>
bool visit_stream(const values::StreamValue& stream, ValueProgress& progress, const Visit& visit) {
  values::StreamReader reader(stream, progress.next_id, values::kStreamIdMax);
  while (reader.next()) {
    if (progress.is_piece_over()) {
      progress.next_id = reader.entry().id;
      return false;
    }
    visit(reader.entry());
  }
  return true;
}

}  // namespace banyan::persist
