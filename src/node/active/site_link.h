// SiteLink: receives the writes to some slots from one primary of another site (site_feeds.h), and
// merges them. Slots that cannot follow are copied (protocols/active/copies/copy.h), over a second
// connection and a few megabytes at a time, while the other slots keep following.
//
// Threads   The main worker's thread, inside the gate.
// Failure   After any failure, the link reconnects and reports what this site has.
#pragma once

#include "node/active/site_connection.h"
#include "node/active/site_feeds.h"
#include "node/active/slot_receiver.h"

namespace banyan::node {

class SiteLink {
 public:
  // The states are ordered from the worst to the best.
  enum class State : std::uint8_t { refused, down, exchanging, catching_up, online };

  SiteLink(SiteContext& context, SiteFeeds& feeds, std::string site, Address address,
           active::Slots slots);
  ~SiteLink() { end_copy(); }
  SiteLink(const SiteLink&) = delete;

  const Address& address() const { return address_; }
  const active::Slots& slots() const { return slots_; }
  State state() const;
  std::string failure() const;
  // True if the link is refused for a cause that lies in this node.
  bool is_at_fault() const { return has_namesake_ || is_blocked(); }
  // True if the other primary has writes for this one, and is sending them or will do so.
  bool is_sending() const;
  // True if this node has received all that the other primary had, or if nothing can come of it.
  bool has_nothing_more() const;
  std::int64_t skew_ms() const { return skew_ms_; }
  // Returns 0 until the sites have agreed on a version.
  unsigned protocol() const { return plan_ ? protocol_ : 0; }

  void tick();
  bool on_turn();  // returns true if more work is ready
  // Called when the other site copies these slots from this node. The writes that it has sent for
  // them are ignored from now on.
  void stop_following(const active::Slots& slots);
  // The other site cannot merge our writes to these slots, and waits for this one to copy it.
  void on_too_old(const active::Slots& slots);
  void end_copy();

 private:
  void connect();
  void connect_later(Duration pause);
  void take_plan(const resp::Value& reply);
  void pull();
  bool take_some(active::Block& out);
  std::string standing(const active::Slots& slots);
  bool is_turn_to_copy() const;
  void ask_for_copy();
  void on_copy(resp::Value reply);
  void ask_for_part();
  bool has_copy() const { return copy_ || (receiver_ && receiver_->result()); }
  bool is_blocked() const { return !to_copy_.empty() && !context_.data.set_aside_error().empty(); }
  active::Copy& arrived_copy();
  bool read_journal_for_copy(Instant end);
  void take_copy();

  SiteContext& context_;
  SiteFeeds& feeds_;
  const std::string site_;
  const Address address_;
  const active::Slots slots_;

  std::optional<SiteConnection> connection_;
  Instant connects_at_{};
  std::optional<active::Plan> plan_;
  active::Slots left_out_, too_old_;
  std::deque<std::string> answers_;
  store::Charge answer_bytes_{context_.data.messages()}, copy_bytes_{context_.data.messages()};
  Instant resumes_at_{};
  std::optional<Instant> paused_at_;  // when the last step ended with replies left
  std::optional<active::Unpacker> first_answer_;
  std::optional<active::Section> last_section_;
  bool is_busy_ = false;  // the merge of last_section_ must be retried
  // Held back until the sections that preceded them are in the log.
  active::HomeMoves received_moves_;
  bool is_complete_ = false, is_exchanging_ = false, is_refused_ = false;
  std::string failure_;
  std::int64_t skew_ms_ = 0;
  unsigned protocol_ = 0;
  std::uint64_t node_ = 0;  // see Standing::node
  bool has_namesake_ = false;
  active::Progress their_rested_;  // as of the last plan

  std::optional<SiteConnection> copy_connection_;
  active::Slots to_copy_;
  Instant needs_copy_since_{};
  active::Writer replayer_ = 0;
  std::size_t journal_bytes_ = 0;  // when the copy began
  struct SmallCopy {
    resp::Value reply;
    active::Copy copy{};  // holds views of the reply
  };
  std::optional<SmallCopy> copy_;
  std::optional<SlotReceiver> receiver_;  // used instead of copy_ for a large slot
};

}  // namespace banyan::node
