// SlotSenders: send the copies of large slots to other sites, in parts and while clients go on
// (protocols/active/streamed_copy.h).
//
// How it works A snapshot of the slot is written as fast as the other site asks for parts. An
//              answer waits until it is full or the last one, or for a second. It begins with 1 if
//              it is the last one, and with 0 otherwise. The other site goes on asking until it has
//              taken the copy.
// Threads      The main worker's, inside the gate.
// Failure      A copy for which nobody has asked for some seconds is given up.
#pragma once

#include <list>

#include "node/active/site_context.h"
#include "node/clients/deferred.h"
#include "node/storage/abandoned_walks.h"

namespace banyan::node {

class SlotSenders {
 public:
  explicit SlotSenders(SiteContext& context)
      : context_(context), abandoned_(context.node.main_worker()) {}
  ~SlotSenders();
  SlotSenders(const SlotSenders&) = delete;
  SlotSenders& operator=(const SlotSenders&) = delete;

  // Begins a snapshot of the slot, and answers the client when the first part is ready. The caller
  // must be alone on the node.
  void begin(const DeferredReply& client, active::Slot slot);
  void ask(const DeferredReply& client);
  void end_all();
  bool on_turn();  // true if there is more to do at once
  // The journal must keep all writes from this time on, which the other sites will need behind
  // their copies. None if there is no such copy.
  std::optional<active::Time> earliest_cut() const;

 private:
  struct Sender final : RdbTarget {
    void on_chunk(const Chunk& chunk) override;
    void on_end() override { has_ended = true; }
    std::size_t bytes_behind() const override { return bytes; }

    std::uint64_t client = 0;  // 0 when the client has gone on to another slot
    active::Time cut = 0;
    std::unique_ptr<RdbWalk> walk;
    std::deque<Chunk> chunks;
    std::size_t bytes = 0, sent_of_first = 0;  // of those
    std::string state;                         // until the first part is sent
    std::unique_ptr<HeldBytes> stepped;
    bool has_ended = false;
    std::optional<DeferredReply> asking;
    Instant asked_at{};
    std::shared_ptr<HeldBytes> unsent;
  };
  bool step(Sender& sender);
  void send(Sender& sender);
  void end(Sender& sender);

  SiteContext& context_;
  AbandonedWalks abandoned_;
  std::list<Sender> senders_;
};

}  // namespace banyan::node
