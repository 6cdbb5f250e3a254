// Recorder: records a whole source in a destination. It gathers the writes of the shards into
// segments, adds a point four times a second, and begins a backup whenever the bases change.
//
// Invariants   A point is in the segment that has the last of its writes, or in a later one. The
//              exact points of a segment serve one unbroken range of time. The writes that wait for
//              the destination are bounded; beyond that, the primaries have to keep them.
// Threads      The main loop's.
// Failure      It retries indefinitely, and troubles() returns the reasons.
// Callbacks    They never destroy the Recorder.
#pragma once

#include <array>

#include "changes/sources/source.h"
#include "programs/backup/recording/outbox.h"
#include "programs/backup/recording/shard_recorder.h"
#include "programs/backup/recording/start.h"

namespace banyan::backup {

class Recorder final : private changes::ShardReader, private ShardRecorder::Owner {
 public:
  struct Settings {
    client::Deployment source{};
    std::string source_name{};  // without a password
    Duration segment_period = 2s;
    bool ends_with_first_backup = false;
  };
  struct Listener {
    std::function<void(const Backup& backup)> on_backup;  // called when a backup is stored
    std::function<void(const Error& why)> on_store_failure;
    std::function<void(const Error& why)> on_claim_lost;
    std::function<WriterNews()> make_news;
    std::function<void(const std::set<std::string>& requests)> on_requests;
  };

  Recorder(const Repository& repository, WriterClaim& claim, Settings settings, Start start,
           Listener listener);
  ~Recorder();
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  // Requests new bases in place of all that have been begun. Together, they begin one backup.
  void renew_bases() { last_stale_ = last_base(); }
  BaseNumber last_stale() const { return last_stale_; }
  // Ends the pauses after failures to store something.
  void retry_now();
  // This report is sent to the primaries every few seconds.
  void set_report(const BackupAges& ages) { report_ = ages; }
  // Records up to this moment if it can, and then nothing more.
  void stop();
  bool has_stopped() const { return is_closed_ && outbox_.is_empty(); }

  // Whether the source has another shape than in the settings, so that it needs another Recorder.
  bool is_outdated() const { return is_outdated_; }

  std::vector<std::string> troubles() const;
  std::uint64_t last_segment() const { return outbox_.last_stored(); }
  // All writes from before this time are stored. It is zero until a point has been stored.
  UnixMs stored_until() const { return stored_until_; }
  std::size_t waiting_bytes() const;
  std::uint64_t count_snapshots() const { return base_count_; }
  std::uint64_t most_snapshots_of_a_shard() const;
  // Returns how many keys of the wanted bases have arrived, and how many there are.
  std::optional<std::pair<std::uint64_t, std::uint64_t>> snapshot_progress() const;
  BaseNumber last_base() const { return {writer_, base_count_}; }
  std::set<std::string> bases_in_use();
  // The slowest of the clocks of the primaries.
  std::optional<OtherClock> source_clock() const;
  const std::optional<RecordedState>& last_state() const { return last_; }
  bool has_open_break() const { return last_ && last_->open_break(); }

 private:
  using Sightings = std::map<std::string, Sighting>;  // by shard

  void begin(changes::Layout layout) override;
  void follow(const std::string& shard, const Address& primary) override;
  void drop(const std::string& shard) override;
  std::vector<changes::ShardProgress> known_shards() const override;
  bool is_stuck() const override;

  std::unique_ptr<BaseUpload> begin_base(const ShardRecorder& shard) override;
  void on_foreign(const std::string& what) override;
  void on_base_failed(const Error& why) override;
  void say(const std::string& text) override { repository_.console.say(text); }
  void wake() override;

  void tick();
  void step();
  void begin_round();
  void end_round();
  void place_rounds();
  void take_round(Round round);
  void add_point(const Round& round, Result<Point> point);
  void begin_backup(const Round& round, const Point& point);
  void close_segment();
  bool lacks_points() const;

  const Repository& repository_;
  Loop& loop_;
  const Settings settings_;
  const Listener listener_;
  const std::uint64_t writer_;
  Start start_;
  std::optional<changes::Layout> layout_;
  std::optional<RecordedState> last_;
  BaseNumber last_stale_{};
  std::set<std::string> foreign_;
  UnixMs stored_until_ = 0;
  std::optional<BackupAges> report_;
  std::uint64_t base_count_ = 0;
  std::map<std::string, std::uint64_t> base_counts_;  // by shard
  std::vector<std::weak_ptr<const Base>> bases_;

  Instant asks_at_{}, closes_at_{};
  bool is_round_open_ = false;
  std::deque<Sightings> rounds_;  // rounds that the log has not reached yet
  std::optional<Round> earlier_;  // it has moving slots, and waits for a round that follows it
  std::string point_trouble_;
  Instant point_made_at_{};
  UnixMs last_point_time_ = 0;

  UnixMs backup_ = 0;
  std::vector<std::shared_ptr<const Base>> backup_bases_;
  Outbox::Parcel open_;
  std::optional<std::pair<UnixMs, Instant>> stop_asked_;
  bool is_closed_ = false, is_outdated_ = false;
  TimerId tick_timer_ = TimerId::none, step_timer_ = TimerId::none;

  Outbox outbox_;
  std::array<Errands, 2> packers_;  // their number limits the concurrent snapshots
  std::map<std::string, ShardRecorder> shards_;
  std::unique_ptr<changes::Source> source_;
};

}  // namespace banyan::backup
