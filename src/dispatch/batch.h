// Batch: the commands from one read that run together. They are parsed, looked up, and their keys
// hashed, and the memory that they will read is prefetched into the cache.
//
// Vocabulary   A *request* is one command of the batch: its spec, and where its words and keys are.
// Invariants   Words are views of the input. What was parsed stays valid until the next parse().
// Threads      One per worker, used by its thread only, inside the gate.
#pragma once

#include <span>
#include <vector>

#include "commands/keys.h"
#include "commands/registry.h"
#include "data/store/keyspace.h"
#include "data/values/collection.h"
#include "resp/request_parser.h"

namespace banyan::dispatch {

inline constexpr std::size_t kFewPartitions = 8;  // up to here, locks cost less than a shared read

struct Request {
  Request(std::uint32_t first_word, std::uint32_t count, std::size_t from, std::size_t to)
      : word(first_word), word_count(count), begin(from), end(to) {}

  commands::Found found;
  std::uint32_t word;  // the first
  std::uint32_t word_count;
  std::uint32_t key = 0;  // the first
  std::uint32_t key_count = 0;
  std::size_t begin, end;  // in the input
  // A command, no subcommand, with as many words as it takes, that runs on any worker beside
  // others.
  bool is_plain = false;
  bool reads_any_key = false;  // so it needs the locks of all partitions
};

class Batch {
 public:
  Batch(const commands::Registry& registry, store::Keyspace& keyspace, unsigned worker)
      : registry_(registry), keyspace_(keyspace), worker_(worker) {
    requests_.reserve(kRequestsMax);
  }

  // Begins anew with what `input` holds, up to a full batch or a command that must be the last of
  // one. True when there may be more; false when the input is used up, or broken. `is_stream`: it
  // is another node's, which names commands as replication links do.
  bool parse(resp::RequestParser& parser, const resp::Limits& limits, Bytes input, bool is_stream);
  // Of the input, by whole commands.
  std::size_t consumed() const { return consumed_; }
  bool is_broken() const { return is_broken_; }
  // Begins anew with commands that are there already.
  void take(std::span<const std::span<const Bytes>> commands);
  // The requests have run. Frees what a command of very many words has needed.
  void end() {
    if (words_.capacity() > 4 * kWordsMax) [[unlikely]]
      release();
  }
  // What the requests are going to read.
  void prefetch(unsigned database) {
    if (keys_.size() > 1) prefetch_entries(database);  // one has nothing to overlap with
    if (names_members_) prefetch_members(database);
  }

  std::span<const store::Key> keys() const { return keys_; }
  std::span<const Request> requests() const { return requests_; }
  std::span<const Bytes> words(const Request& request) const {
    DCHECK(request.word + request.word_count <= words_.size());
    return {words_.data() + request.word, request.word_count};
  }
  std::span<const store::Key> keys(const Request& request) const {
    DCHECK(request.key + request.key_count <= keys_.size());
    return {keys_.data() + request.key, request.key_count};
  }
  // The locks that the request's keys need.
  void add_locks(const Request& request, store::LockSet& set) const {
    for (const store::Key& key : keys(request)) set.add(store::partition_of(key.table));
    if (request.reads_any_key) [[unlikely]]
      set = keyspace_.all_partitions();
  }
  store::LockSet locks(const Request& request) const {
    store::LockSet set;
    add_locks(request, set);
    return set;
  }

 private:
  static constexpr std::size_t kRequestsMax = 64;
  static constexpr std::size_t kWordsMax = 8192;

  void clear();
  void release();
  void prepare(Request& request);
  void prepare_with_care(Request& request);
  void add_key(Request& request, Bytes text);
  void prefetch_entries(unsigned database);  // batch_prefetch.cc
  void prefetch_members(unsigned database);

  const commands::Registry& registry_;
  store::Keyspace& keyspace_;
  unsigned worker_;
  std::size_t consumed_ = 0;
  bool is_broken_ = false;
  bool names_members_ = false;  // some command has members to be fetched ahead

  std::vector<Bytes> words_;
  std::vector<store::Key> keys_;
  std::vector<Request> requests_;
  // Scratch, reused.
  std::vector<store::Table::Candidate> candidates_;  // for keys_
  std::vector<values::MemberProbe> probes_;
  std::vector<commands::KeyPosition> positions_;
};

}  // namespace banyan::dispatch
