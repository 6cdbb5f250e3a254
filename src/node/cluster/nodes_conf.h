// NodesConf: the file nodes.conf of this node: locks, reads and writes it, and lets callers wait
// until a change is on disk and known to the replicas.
//
// Threads   The main worker's; the background thread writes.
// Failure   load() returns why the file cannot be used. If the disk refuses the file later, that is
//           logged, and the core decides what follows.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "node/cluster/slot_migration/membership.h"

namespace banyan::node {

class NodesConf {
 public:
  using OnSaved = std::move_only_function<void(const Result<>&)>;
  // How long replicas may take to confirm which slots are being moved; as in Valkey.
  static constexpr Duration kReplicaAnswerTime = 2s;
  static constexpr Duration kGatherTime = 10ms;

  // `content` returns what is to be written.
  NodesConf(Membership& member, std::function<cluster::Configuration()> content)
      : member_(member), content_(std::move(content)) {}

  // Locks the file and reads it; nullopt: it is missing or empty.
  Result<std::optional<cluster::Configuration>> load();
  Result<> write() const;
  // Writes it in the background.
  void save(OnSaved done);
  // For the action Persist.
  void store(quorum::Promises::Number number);
  // The changes of the next kGatherTime are written together, unless flush() or when_known() asks
  // for them sooner. Further calls do not prolong that time.
  void gather();
  void flush();
  // Calls `done` when the present state is on disk, is being sent to others, and our replicas know
  // which slots are being moved or have not answered for `patience`; or when the disk refuses it.
  void when_known(Duration patience, OnSaved done);
  // After each event of the core.
  void answer_waiting(const Result<>& result = {});
  // The core is replaced by a new one.
  void on_new_core();

 private:
  struct Waiting {
    quorum::Promises::Number promise = 0;
    Instant until{};  // replicas may answer
    OnSaved done;
  };

  Membership& member_;
  const std::function<cluster::Configuration()> content_;
  std::unique_ptr<File> lock_;    // two nodes with one file would have one vote each
  std::uint64_t generation_ = 0;  // of the core: an answer of the disk to another one is none
  std::vector<Waiting> waiting_;
  TimerId gathering_ = TimerId::none;
};

}  // namespace banyan::node
