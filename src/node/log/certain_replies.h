// CertainReplies: holds back the replies of a node until the writes that they reflect are
// *certain*, which means that a majority of the voters has them (protocols/quorum_mode). Until
// then, another node could become the leader without these writes.
//
// How it works Each worker calls it at the end of its turn, as it would call the append-only file,
//              whose guarantees still apply. Replies to reads wait too, because they may reflect a
//              write that is not certain yet.
// Threads      The functions of Durability: any worker's; the rest the main worker's.
// Failure      When this node stops leading, or no majority confirms in time, the clients that wait
//              get -UNCERTAIN.
#pragma once

#include <atomic>
#include <vector>

#include "node/clients/durability.h"

namespace banyan::node {

class Node;

class CertainReplies final : public Durability {
 public:
  CertainReplies(Node& node, Durability& file) : node_(node), file_(file) {}

  // From begin() until end(), this node leads and its replies wait until they are certain. Both are
  // called alone on the node.
  void begin();
  void end();
  void set_certain(log::Offset certain);
  // Fails the replies that have waited for longer than `timeout`.
  void give_up_after(Duration timeout);
  std::size_t waiting() const { return waiting_.size(); }

  std::uint64_t terms_over() const override { return terms_over_; }
  bool is_on() const override { return leads_ || file_.is_on(); }
  void before_data_leave(Loop& loop) override;
  Waits before_replies(Loop& loop) override;
  Duration gathering_time() const override { return file_.gathering_time(); }
  log::Offset safe() const override;
  void when_safe(Loop& loop, Release release, bool are_writers) override;
  void report() override { file_.report(); }
  void on_wait() override { file_.on_wait(); }
  void on_history(const log::ReplicationId& history) override { file_.on_history(history); }
  void on_new_data() override { file_.on_new_data(); }

 private:
  struct Replies {
    log::Offset end;
    Instant since;
    Loop* loop;
    Release release;
    bool are_writers;
  };
  void release(Replies replies);
  static void refuse(Replies replies);

  Node& node_;
  Durability& file_;
  std::atomic<bool> leads_ = false;
  std::atomic<std::uint64_t> terms_over_ = 0;
  std::atomic<log::Offset> certain_ = log::Offset();
  std::vector<Replies> waiting_;  // ordered by `end`
};

}  // namespace banyan::node
