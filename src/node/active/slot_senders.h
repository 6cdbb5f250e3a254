// SlotSenders: sends copies of large slots to other sites, in parts and without blocking clients
// (protocols/active/copies/streamed_copy.h).
//
// How it works A snapshot of the slot is written as fast as the other site requests parts. A reply
//              is sent when its part is full or is the last one, or after a second. It begins with
//              1 if it is the last part, and with 0 otherwise.
// Threads      The main worker's thread, inside the gate.
// Failure      A copy is abandoned if no request for it has arrived for some seconds.
#pragma once

#include <list>

#include "node/active/site_context.h"
#include "node/storage/abandoned_walks.h"

namespace banyan::node {

class SlotSenders {
 public:
  explicit SlotSenders(SiteContext& context)
      : context_(context), abandoned_(context.node.main_worker()) {}
  ~SlotSenders();
  SlotSenders(const SlotSenders&) = delete;

  // Begins a snapshot of the slots, and replies to the client when the first part is ready. The
  // caller must be alone on the node.
  void begin(const DeferredReply& client, const active::Slots& slots);
  void ask(const DeferredReply& client);
  void end_all();
  bool on_turn();  // returns true if more work is ready
  // Returns the time of the oldest snapshot that is being sent, or nullopt if there is none. The
  // journal must keep all writes from that time on, because the other sites will need them after
  // their copies.
  std::optional<active::Time> earliest_snapshot_time() const {
    return senders_.empty() ? std::nullopt : std::optional(senders_.front().snapshot_time);
  }

 private:
  struct Sender final : RdbTarget {
    void on_chunk(const Chunk& chunk) override { bytes += chunks.emplace_back(chunk)->size(); }
    void on_end() override { has_ended = true; }
    void on_failure(const Error&) override { has_failed = true; }
    std::size_t bytes_behind() const override { return bytes; }

    std::uint64_t client = 0;  // 0 once the client has moved on to another slot
    active::Time snapshot_time = 0;
    std::unique_ptr<RdbWalk> walk;
    std::deque<Chunk> chunks;
    // The unsent bytes in `chunks`, and the bytes of the first chunk that were already sent.
    std::size_t bytes = 0, sent_of_first = 0;
    // The state of the slots is packed first, and then becomes the first chunk.
    std::shared_ptr<active::SavedSite> unpacked;
    std::string state;
    std::shared_ptr<store::Charge> stepped, state_bytes;
    bool has_ended = false, has_failed = false;
    std::optional<DeferredReply> asking;
    Instant asked_at{};
    std::shared_ptr<store::Charge> unsent;
  };
  void pack_state(Sender& sender, Instant end);
  bool step(Sender& sender);
  void send(Sender& sender);
  void end(Sender& sender);

  SiteContext& context_;
  AbandonedWalks abandoned_;
  std::list<Sender> senders_;
};

}  // namespace banyan::node
