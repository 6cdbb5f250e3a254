// Copier: keeps a target equal to a source. The relay and the dashboard's slot moves both use it.
//
// How it works  Commands are replayed, as long as the target is known to be in the state that they
//               need. A key for which that is in doubt is *unsure*. Its value is read from the
//               source together with the offset of the stream, and replaces the target's copy when
//               the stream has reached that offset. Nothing is written to the source.
//               A *mark* is the progress of all shards at the end of a generation of unsure keys.
//               It is settled, and is stored, once no key of that or an earlier generation is left.
// Invariants    At most `held_max` bytes, and what one read of a snapshot brings, wait for the
//               output; then the source is not read.
// Threads       The loop's.
// Failure       It tries again, and troubles() says why. What can never succeed is on_hopeless.
// Callbacks     Never run inside a call of this class, and must not destroy the Copier.
#pragma once

#include <list>
#include <memory>

#include "changes/shard.h"
#include "changes/shard_reader.h"

namespace banyan::changes {

class Copier final : public ShardReader, private OutputOwner, private ShardOwner {
 public:
  struct Listener {
    // The target has said where it is. The owner calls begin(), and then names the primaries.
    std::function<void()> on_ready{};
    // The target is elsewhere. All shards are gone, and on_ready follows.
    std::function<void()> on_displaced = [] {};
    std::function<void(const std::string& text)> on_notice = [](const std::string&) {};
    std::function<void(const std::string& why)> on_difference{};
    std::function<void(const std::string& why)> on_hopeless{};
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
  // Has the key compared with the target's copy, and replaced if it differs.
  void compare(const KeyView& key);
  // For a source without slots that takes no more writes: `done` is called when the target is equal
  // to it, and afterwards nothing is copied any more.
  void drain(Task done);
  // Takes nothing more from the source. `done` is called when the rest has been delivered.
  void stop(Task done);

  const std::list<Shard>& shards() const { return shards_; }
  const Shard::Counters& counters() const { return counters_; }
  std::size_t held() const { return output_->size(); }
  std::size_t count_unsure() const { return unsure_.size(); }
  // The keys that wait to be read, copied or compared.
  std::size_t backlog() const;
  bool takes_more_keys() const override;
  // Why it does not advance at present.
  const std::string& target_trouble() const { return target_trouble_; }
  std::vector<std::string> troubles() const;
  // The last reason for which the target differs from the source, or nothing.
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
  void on_hopeless(const Error& error) override { listener_.on_hopeless(error.describe()); }
  void on_notice(const std::string& text) override { listener_.on_notice(text); }
  void on_difference(const std::string& why) override;
  void on_unsure(const KeyView& key) override;
  void on_discarded(const SlotSet& slots) override;
  void on_displaced() override;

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
  std::optional<Layout> layout_;  // from begin() on
  UnsureKeys unsure_;
  Shard::Counters counters_;
  std::list<Shard> shards_;
  std::deque<WantedKey> parked_;  // no shard can be asked for these at present
  std::optional<Instant> parked_since_;
  std::deque<Mark> marks_;  // the first one is settled
  Progress noted_;
  Instant noted_at_{};
  std::optional<Instant> sending_since_;
  std::string target_trouble_, difference_;
  std::uint64_t snapshots_at_difference_ = 0;
  TimerId tick_timer_ = TimerId::none, step_timer_ = TimerId::none;
  std::optional<Instant> step_at_;

  Task on_stopped_, on_drained_;
  std::optional<std::int64_t> drain_offset_;
  bool is_draining_last_ = false;  // the batch that is on its way was sent when all seemed equal
  bool is_over_ = false;
};

}  // namespace banyan::changes
