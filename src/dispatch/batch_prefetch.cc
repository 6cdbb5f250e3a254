// What a batch of commands is going to read, brought into the cache before the first is run: each
// step for all of them before the next, so that the waiting overlaps. (The store's functions say
// what the steps are. In a database that SELECT has yet to choose the wrong things are fetched; no
// harm is done.)
//
// The steps run after parsing, because prefetches that are interleaved with parsing cost more than
// they save. The blocks of large collections are loaded instead of prefetched, since a processor
// may drop a prefetch whose page is not in the TLB. For keys, prefetches are the faster way.
#include <algorithm>

#include "base/touch.h"
#include "dispatch/batch.h"

namespace banyan::dispatch {

namespace {

// Calls fn(first, last, announced) for all keys. With several workers, the keys are processed in
// pieces. Each piece is announced as a shared read instead of locked, which costs one write for all
// its keys. Pieces are short, so that writers do not wait long.
template <class Fn>
void in_pieces(store::Keyspace& keyspace, unsigned worker, std::span<const store::Key> keys,
               const Fn& fn) {
  if (!keyspace.is_threaded()) return fn(0, keys.size(), false);
  constexpr std::size_t kPiece = 64;
  for (std::size_t first = 0, last; first < keys.size(); first = last) {
    last = std::min(first + kPiece, keys.size());
    store::LockSet set;
    for (std::size_t k = first; k < last; ++k) set.add(store::partition_of(keys[k].table));
    const bool announced = keyspace.announce(worker, set);
    fn(first, last, announced);
    if (announced) keyspace.end_shared(worker);
  }
}

}  // namespace

void Batch::prefetch_entries(unsigned database) {
  // Pipelines are mostly of one kind, and a wrong guess costs little.
  const commands::CommandSpec* const first = requests_.front().found.spec;
  const bool writes = first != nullptr && has(first->flags, commands::Flag::write);
  if (keyspace_.is_threaded()) {  // other workers write to these lines
    for (const Request& request : requests_)
      if (request.key_count == 1) keyspace_.prefetch_lock(keys_[request.key]);
    for (const store::Key& key : keys_) prefetch_line(&keyspace_.table(database, key));
  } else if (keyspace_.is_by_slot()) {  // too many tables for the cache
    for (const store::Key& key : keys_) touch(&keyspace_.table(database, key));
  }
  candidates_.resize(keys_.size());
  in_pieces(keyspace_, worker_, keys_, [&](std::size_t begin, std::size_t end, bool announced) {
    for (std::size_t k = begin; k < end; ++k) {
      keyspace_.prefetch_bucket(database, keys_[k], announced);
      if (writes) keyspace_.prefetch_expiry(database, keys_[k], announced);
    }
    for (std::size_t k = begin; k < end; ++k) {
      const bool is_same = k > 0 && keys_[k].hash == keys_[k - 1].hash;
      candidates_[k] =
          is_same ? candidates_[k - 1] : keyspace_.prefetch_entry(database, keys_[k], announced);
    }
    for (std::size_t k = begin; k < end; ++k)
      if (candidates_[k].is_chained)
        candidates_[k] = keyspace_.prefetch_chained_entry(database, keys_[k], announced);
  });
  // Most entries reach into the next cache line.
  for (const store::Table::Candidate& candidate : candidates_) prefetch_line(candidate.entry, 64);
}

void Batch::prefetch_members(unsigned database) {
  constexpr std::ptrdiff_t kMembersMax = 16;           // of one command
  const bool keeps_probes = !keyspace_.is_threaded();  // else another worker may free the tables
  probes_.clear();
  for (const Request& request : requests_) {
    if (request.key_count == 0 || request.found.names_members == 0) continue;
    const auto [first, step] = request.found.spec->members;
    const auto count = static_cast<std::ptrdiff_t>(request.word_count);
    std::ptrdiff_t at = first > 0 ? first : count + first;
    keyspace_.with_candidate(database, keys_[request.key], [&](const store::Entry& entry) {
      if (entry.is_string() || entry.is_cold()) return;
      values::prefetch_contents(entry.body());
      if (first == 0) return;
      for (std::ptrdiff_t n = 0; n < kMembersMax && at > 1 && at < count; ++n, at += step) {
        const Bytes member = words_[request.word + static_cast<std::size_t>(at)];
        const auto probe = values::prefetch_member(entry.type(), entry.body(), member);
        if (probe.table == nullptr) return;
        if (keeps_probes) probes_.push_back(probe);
      }
    });
  }
  for (const values::MemberProbe& probe : probes_) values::prefetch_block(probe);
  for (const values::MemberProbe& probe : probes_) values::prefetch_item(probe);
}

}  // namespace banyan::dispatch
