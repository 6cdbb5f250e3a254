// SentinelHost: a Sentinel's core on a simulated machine: carries its actions out, serves other
// Sentinels, and keeps on its disk what was persisted.
//
// Vocabulary   An *ear* hears every action before it is carried out: the checker's.
// Threads      None.
#pragma once

#include <memory>
#include <optional>

#include "protocols/sentinel/sentinel.h"
#include "sim/worlds/sentinel/sentinel_wires.h"

namespace banyan::sim {

inline constexpr Duration kFullMin = 5s;  // a disk that took nothing stays so for a while

struct SentinelHabits {
  std::uint64_t seed = 0;                                     // of the core
  std::uint64_t epochs_ahead = quorum::EpochReserve::kAhead;  // that its file covers
  Duration sync_mean = 2ms;                                   // how long the disk takes
  double disk_failure = 0;                                    // of one write
  double crash = 0;                                           // between two actions
};

class SentinelHost final : public Service {
 public:
  using Ear = std::function<void(const SentinelHost&, const sentinel::Action&)>;

  SentinelHost(Scheduler& scheduler, Wires& wires, Rng& rng, HostId host,
               sentinel::Configuration first, Ear ear);

  void start();
  void stop();
  void on_words(WireId wire, const Words& words) override;
  void on_wire_closed(WireId wire) override { sessions_.erase(wire); }
  void fail_over(const std::string& group);
  void reset();
  void replace_file(sentinel::Configuration first) { disk_ = std::move(first); }

  HostId host() const { return host_; }
  bool is_running() const { return core_ != nullptr; }
  // A Sentinel that cannot write its file does not start.
  bool may_start() const { return scheduler_.now() >= full_until_; }
  const sentinel::Sentinel& core() const { return *core_; }
  const sentinel::Group& group() const { return core_->groups().front(); }
  const sentinel::Configuration& disk() const { return disk_; }
  SentinelHabits habits;

 private:
  struct Reply {  // in the order of the questions
    std::uint64_t number = 0;
    std::optional<resp::Value> value;
  };
  void tell(const sentinel::Event& event);
  void carry_out(const sentinel::Actions& actions);
  void connect(const sentinel::Connect& action);
  void disconnect(sentinel::LinkId link);
  void persist(const sentinel::Persist& action);
  void answer(const sentinel::Answer& action);
  void reply(WireId wire, std::uint64_t number, resp::Value value);
  void schedule_tick();
  void tick_soon();
  void report_acknowledgements();

  Scheduler& scheduler_;
  Wires& wires_;
  Rng& rng_;
  const HostId host_;
  const Ear ear_;
  sentinel::Configuration disk_;
  std::unique_ptr<sentinel::Sentinel> core_;
  std::map<sentinel::LinkId, std::uint64_t> attempts_;  // a later one makes an earlier one void
  std::map<sentinel::LinkId, WireId> links_;
  std::map<WireId, std::deque<Reply>> sessions_;
  std::map<std::uint64_t, WireId> questions_;
  std::uint64_t last_number_ = 0;
  std::set<sentinel::LinkId> stuck_;  // at the last tick
  bool ticks_soon_ = false;
  Instant full_until_{};  // the disk
};

}  // namespace banyan::sim
