// IndexCopies: turns the source's definitions of search indexes into commands for a target server.
//
// How it works  Only public commands are used, so the target may be Redis. They can be repeated,
//               and their errors then say that there was nothing to do. Before a batch that defines
//               or flushes indexes, the target is asked for its own. Only Banyan tells their
//               definitions, which can then be replaced if they differ, and kept through a flush.
// Invariants    The target loses no index without a notice.
// Threads       None.
#pragma once

#include "changes/output.h"
#include "changes/redis_batch.h"
#include "search/schema/catalog.h"

namespace banyan::changes {

class IndexCopies {
 public:
  // The indexes that one batch defines, by database and name.
  using Defined =
      std::map<std::pair<std::int64_t, std::string>, std::shared_ptr<const search::Definition>>;

  IndexCopies(OutputOwner& owner, std::int64_t home) : owner_(owner), home_(home) {}

  // `words` define indexes, and come from a snapshot or from the stream.
  void add(const Command& command, bool is_in_snapshot, RedisBatch& batch);
  // Must be called when a snapshot begins, and when databases are flushed or swapped.
  void forget() { seen_.clear(); }
  Defined take_defined() { return std::exchange(defined_, {}); }
  // The target does not know or allow the commands.
  void give_up(Bytes refusal);
  bool has_given_up() const { return has_given_up_; }

  struct Batch {
    Defined defined;
    bool begins_with_flush = false, has_flush_of_source = false;
    bool concerns_indexes() const {
      return !defined.empty() || begins_with_flush || has_flush_of_source;
    }
  };
  Questions questions(const Batch& batch) const;
  // Returns the commands that go before the batch, and after its FLUSHALL if it begins with one.
  Questions plan(const Batch& batch, const Replies& replies) const;

 private:
  std::set<std::int64_t> databases_of(const Batch& batch) const;
  void report_flush(const Batch& batch, const Replies& replies, std::size_t kept) const;

  OutputOwner& owner_;
  const std::int64_t home_;
  std::map<std::int64_t, search::Catalog> seen_;  // each shard of a cluster sends the same
  Defined defined_;
  bool has_given_up_ = false;
};

}  // namespace banyan::changes
