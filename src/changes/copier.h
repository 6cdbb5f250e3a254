// Copier: keeps a target equal to a source. The relay and the dashboard's slot moves both use it.
//
// How it works  Commands are replayed as long as the target is known to be in the state that they
//               need. A key for which that is in doubt is *unsure*. Its value is read from the
//               source together with the offset of the stream, and replaces the target's copy when
//               the stream has reached that offset. Nothing is written to the source. A *mark* is
//               the progress of all shards at the end of a generation of unsure keys. A mark
//               becomes settled, and is stored, once no unsure key of that generation or an earlier
//               one is left.
// Invariants    At most `held_max` bytes, plus the result of one read of a snapshot, wait for the
//               output. At that limit, the Copier stops reading from the source.
// Threads       The loop's thread.
// Failure       The Copier retries, and troubles() reports the reason. An error that no retry can
//               fix is reported to on_fatal_error.
// Callbacks     They never run inside a call to this class, and must not destroy the Copier.
#pragma once

#include <list>
#include <memory>

#include "changes/shard.h"
#include "changes/shard_reader.h"

namespace banyan::changes {

class Copier final : public ShardReader, private OutputOwner, private ShardOwner {
 public:
  struct Listener {
    // Called when the target's stored position is known. The owner then calls begin(), and follow()
    // for each primary.
    std::function<void()> on_ready{};
    // Called when the target is not at the expected position. All shards have been removed, and
    // on_ready is called again later.
    std::function<void()> on_position_mismatch = [] {};
    std::function<void(const std::string& text)> on_notice = [](const std::string&) {};
    std::function<void(const std::string& why)> on_difference{};
    std::function<void(const std::string& why)> on_fatal_error{};
    std::function<void()> on_step = [] {};
  };
  using MakeOutput = std::function<std::unique_ptr<Output>(OutputOwner& owner)>;

  Copier(Loop& loop, CopySettings settings, const MakeOutput& make_output, Listener listener);
  ~Copier();
  Copier(const Copier&) = delete;
  Copier& operator=(const Copier&) = delete;

  void start();
  void begin(Layout layout) override;
  void follow(const std::string& shard, const Address& primary) override;
  void drop(const std::string& shard) override;
  std::vector<ShardProgress> known_shards() const override;
  bool is_stuck() const override { return !troubles().empty(); }
  // Schedules a comparison of the key with the target's copy, which is replaced if it differs.
  void compare(const KeyView& key);
  // Requires a source without slots that accepts no more writes. `done` is called when the target
  // is equal to the source, and copying ends at that point.
  void drain(Task done);
  // Stops reading from the source. `done` is called when the pending changes have been delivered.
  void stop(Task done);

  const std::list<Shard>& shards() const { return shards_; }
  const Shard::Counters& counters() const { return counters_; }
  std::size_t held() const { return output_->size(); }
  // The changes that are held now have arrived when delivered_batches() has reached batches().
  std::uint64_t batches() const {
    return delivered_ + (sending_since_ ? 1 : 0) + (held() > 0 ? 1 : 0);
  }
  std::uint64_t delivered_batches() const { return delivered_; }
  std::size_t count_unsure() const { return unsure_.size(); }
  // Returns the number of keys that are waiting to be read, copied or compared.
  std::size_t backlog() const;
  bool takes_more_keys() const override;
  // These return the reasons why the copy is not making progress at present.
  const std::string& target_trouble() const { return target_trouble_; }
  std::vector<std::string> troubles() const;
  // Returns the latest reason why the target differs from the source, or an empty string.
  std::string difference() const;

 private:
  struct Mark {
    struct Entry {
      ShardProgress progress;
      std::uint64_t history;
    };
    std::uint64_t generation = 0;
    std::vector<Entry> entries{};
  };

  void on_trouble(const Error& error) override { target_trouble_ = error.describe(); }
  void on_recovered() override { target_trouble_.clear(); }
  void on_fatal_error(const Error& error) override { listener_.on_fatal_error(error.describe()); }
  void on_notice(const std::string& text) override { listener_.on_notice(text); }
  void on_difference(const std::string& why) override;
  void on_unsure(const KeyView& key) override;
  void on_listed(const KeyView& key) override;
  StrayKeys& strays() override { return unsure_.strays(); }
  void on_discarded(const SlotSet& slots) override;
  void on_position_mismatch() override;

  void wake() override { wake_at(loop_.now()); }
  void wake_at(Instant when) override;
  void on_claim() override;
  void on_elsewhere(WantedKey wanted) override { parked_.push_back(std::move(wanted)); }

  Shard* find(const std::string& name);
  Shard& add(ShardProgress from, bool may_be_ahead);
  void tick();
  void step();
  bool route(std::deque<WantedKey> requests);
  void send();
  void on_sent(Mark mark, bool is_checked);
  Mark present() const;
  void add_mark(Mark mark);
  Progress settle(const Mark& present);
  bool is_drained() const;

  Loop& loop_;
  const CopySettings settings_;
  const Listener listener_;
  const std::unique_ptr<Output> output_;
  Progress found_;
  std::optional<Layout> layout_;  // set by begin()
  UnsureKeys unsure_;
  Shard::Counters counters_;
  std::list<Shard> shards_;
  std::deque<WantedKey> parked_;  // keys that no shard can be asked for at present
  std::optional<Instant> parked_since_;
  std::deque<Mark> marks_;  // the first mark is settled
  Progress noted_;
  Instant noted_at_{};
  std::optional<Instant> sending_since_;
  std::uint64_t delivered_ = 0;  // batches
  std::string target_trouble_, difference_;
  std::uint64_t snapshots_at_difference_ = 0;
  TimerId tick_timer_ = TimerId::none, step_timer_ = TimerId::none;
  std::optional<Instant> step_at_;

  Task on_stopped_, on_drained_;
  std::optional<std::int64_t> drain_offset_;
  // The batch in flight was sent when the target seemed equal to the source.
  bool is_draining_last_ = false;
  bool is_over_ = false;
};

}  // namespace banyan::changes
