// LabelIndex: finds the series of one partition by the value of a label.
//
// How it works Each label of a series has a posting, which is in the chain of its hash. A chain may
//              also have the postings of other labels, so the caller checks what it finds.
//              A query that needs several slices leaves a *watcher* in each partition that it has
//              not read yet. The first change there runs the watcher, and the query therefore sees
//              all series as they were at one moment.
// Invariants   The series do not move while they are in the index. They may be freed without being
//              removed only if the index is never used again.
// Threads      The holder of the partition's lock. The const functions need only a shared read.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/hash.h"
#include "data/time_series/series.h"

namespace banyan::time_series {

class LabelIndex {
 public:
  static std::uint64_t hash_of(const Label& label, const HashSecret& secret);

  // Also gives the series the name of its key.
  void add(Series& series, Bytes key, const HashSecret& secret);
  void remove(Series& series);

  // Returns at least the number of series with this label.
  std::size_t estimate(std::uint64_t hash) const { return chains_.empty() ? 0 : chain(hash).size; }
  template <class Visit>
  void for_each(std::uint64_t hash, const Visit& visit) const {
    if (chains_.empty()) return;
    for (const Posting* each = chain(hash).first; each != nullptr; each = each->next)
      if (each->hash == hash) visit(*each->series);
  }

  using Watcher = std::function<void()>;
  void watch(std::weak_ptr<Watcher> watcher);
  // Runs each watcher once. It must be called before a series of the index changes.
  void run_watchers() {
    if (!watchers_.empty()) [[unlikely]]
      run_all_watchers();
  }

 private:
  struct Chain {
    Posting* first = nullptr;
    std::size_t size = 0;
  };

  const Chain& chain(std::uint64_t hash) const { return chains_[hash & (chains_.size() - 1)]; }
  Chain& chain(std::uint64_t hash) { return chains_[hash & (chains_.size() - 1)]; }
  void link(Posting& posting);
  void resize(std::size_t chain_count);
  void run_all_watchers();

  std::vector<Chain> chains_;  // a power of two of them
  std::size_t postings_ = 0;
  std::vector<std::weak_ptr<Watcher>> watchers_;
};

}  // namespace banyan::time_series
