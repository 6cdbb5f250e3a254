// Shard: passes the stream of one primary to an output, and inserts the values of unsure keys into
// the stream at the offsets at which they were read.
//
// How it works  If the source has slots, a change waits until a later *poll* has asked the primary
//               which slots it owns. The SlotTenure then decides what to do with the change.
// Invariants    The target may hold changes from an earlier run. The Shard never continues them
//               with another history, which could lack them, but requests a snapshot instead. It
//               never passes on a change that has come from the target (see upstream_relays.h).
// Threads       The loop's thread.
// Failure       The Shard retries, and trouble() reports the reason in the meantime.
// Callbacks     The owner reacts to wake() by calling step() in a later turn of the loop.
#pragma once

#include <memory>

#include "changes/change_sorter.h"
#include "changes/copy_settings.h"
#include "changes/follower.h"
#include "changes/key_walk.h"
#include "changes/lag.h"
#include "changes/upstream_relays.h"
#include "changes/value_queue.h"

namespace banyan::changes {

class ShardOwner {
 public:
  virtual void wake() = 0;
  virtual void wake_at(Instant when) = 0;
  virtual void on_notice(const std::string& text) = 0;
  virtual void on_difference(const std::string& why) = 0;
  virtual void on_fatal_error(const Error& error) = 0;
  virtual void on_claim() = 0;
  // Hands back a request for a key that this shard does not own at present.
  virtual void on_elsewhere(WantedKey wanted) = 0;
  virtual bool takes_more_keys() const = 0;

 protected:
  ~ShardOwner() = default;
};

class Shard final : private ChangeSink {
 public:
  struct Context {
    Loop& loop;
    const CopySettings& settings;
    const Layout& layout;
    Output& output;
    UnsureKeys& unsure;
    ShardOwner& owner;
  };
  struct Counters {
    std::uint64_t changes = 0, snapshots = 0, snapshot_keys = 0, values = 0, histories = 0;
    std::uint64_t snapshot_bytes = 0;  // the size of the names and values of those keys
  };

  Shard(const Context& context, Counters& counters, ShardProgress from, bool may_be_ahead);

  void follow(const Address& primary);
  void request(WantedKey wanted) { values_.add(std::move(wanted)); }
  std::deque<WantedKey> take_requests() { return values_.take_all(); }
  // Reports to the output that this shard does not have the key.
  void add_absence(const WantedKey& wanted) { add_value(wanted, {}); }
  void step();
  void tick();  // must be called ten times a second
  void stop() { is_stopped_ = true; }
  // `done` receives an offset that covers everything that the primary has written so far.
  void ask_offset(std::move_only_function<void(Result<std::int64_t>)> done);

  // `beaten` holds the slots for which another shard has a claim of higher rank.
  void apply_claim(const SlotSet& beaten);
  void on_delivered(std::int64_t offset) { lag_.on_delivered(offset); }

  const std::string& name() const { return name_; }
  const std::optional<Address>& primary() const { return primary_; }
  const Follower& follower() const { return *follower_; }
  const std::optional<Claim>& claim() const { return claim_; }
  SlotTenure& tenure() { return tenure_; }
  ShardProgress progress() const;
  // Identifies the history of the offsets. When earlier offsets lose their meaning, it changes to a
  // number that no shard has had before.
  std::uint64_t history() const { return history_; }
  // The sequence number of this shard's last snapshot, counted over all shards, or zero if it had
  // none.
  std::uint64_t last_snapshot() const { return last_snapshot_; }
  bool is_repeating() const;
  std::size_t backlog() const { return values_.size(); }
  const Lag& lag() const { return lag_; }
  std::string trouble() const;

 private:
  void on_snapshot_begin() override;
  void on_key(std::int64_t database, const persist::RdbKey& key, int version) override;
  // The value of a progress key is read twice.
  bool wants_only_value(Bytes key) const override { return !key.starts_with(kProgressPrefix); }
  void on_function(Bytes code) override;
  void on_indexes(const Command& command) override;
  void on_unreadable_indexes(const Error& error) override;
  void on_snapshot_end(const StreamPosition& at) override;
  void on_change(const Change& change) override;
  void on_news() override { context_.owner.wake(); }
  void on_log_line(const LogLine& line) override;

  bool has_slots() const { return context_.layout.slots != 0; }
  bool has_room() const { return context_.output.size() < context_.settings.held_max; }
  bool copies_indexes() const {
    return context_.output.is_server() && !context_.settings.shares_target;
  }
  Part part(SlotSet slots) const { return {name_, std::move(slots)}; }
  void make_follower(std::optional<StreamPosition> from);
  void start_over(const std::string& why);
  bool is_from_target(const Change& change, bool& is_echo);
  void check_link();
  void advance();
  void place_values();
  void add_value(const WantedKey& wanted, const Held& held);
  void poll_if_due();
  void on_polled(const Result<Replies>& replies, bool was_streaming);
  Result<> take_claim(const Replies& replies);
  void walk_if_due();
  Result<> on_walked(Result<Replies> replies);
  void log_notice(const std::string& text);

  const Context context_;
  Counters& counters_;
  const std::string name_;
  SlotTenure tenure_;
  ChangeSorter sorter_;
  ValueQueue values_;
  ServerLine polls_, walks_, offsets_;
  std::unique_ptr<Follower> follower_;
  std::optional<Address> primary_;
  std::uint64_t link_number_ = 0, history_ = 0, last_snapshot_ = 0;
  bool is_stopped_ = false;
  bool is_in_circle_ = false;       // another relay is copying from the target to the source
  std::vector<std::string> after_;  // the runs of the relays that have written to the source
  std::string needs_snapshot_;      // the reason; empty if no snapshot is needed
  std::string link_trouble_, poll_trouble_;

  // An earlier run has left changes of the history `resumed_id_` on the target. They reach up to
  // `sent_`, or up to an unknown offset that is assumed to be passed at the time `ahead_until_`.
  std::string resumed_id_;
  std::int64_t sent_ = 0;
  std::optional<Instant> ahead_until_;
  bool trusts_first_claim_ = false;  // the stored position does not list the shard's slots

  std::optional<Claim> claim_;
  std::string claim_text_;
  std::int64_t claim_offset_ = 0;  // an offset at or after the moment of the claim
  std::int64_t confirmed_ = 0;     // the claim is newer than all changes up to this offset
  bool has_polled_ = false;        // the current primary has been polled
  Instant claimed_at_{}, polled_at_{}, next_poll_{}, next_walk_{};
  std::optional<KeyWalk> walk_;
  std::int64_t last_line_ = 0;  // the offset in the last line with a value
  Lag lag_;
};

}  // namespace banyan::changes
