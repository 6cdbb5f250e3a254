// Verification: compares a source with a target server while both are in use, and names the keys
// that differ.
//
// How it works  It scans the keys of both sides. A key that differs at the first comparison is only
//               a *suspect*, since its last change may still be in flight. In each further round
//               the suspects are read at the source, then at the target once the relay has passed
//               that point, and then at the source again.
// Invariants    A key differs only if the target's copy has stayed the same through all rounds, and
//               was never seen equal to the source. One that keeps changing on both sides and is
//               never seen equal is reported as such.
// Threads       The loop's thread.
// Failure       The first error ends the verification.
#pragma once

#include <map>

#include "changes/filter.h"
#include "programs/relay/verified_side.h"

namespace banyan::relay {

class Verification {
 public:
  struct Settings {
    client::Deployment source, target;
    changes::Filter filter;
    std::string name;  // the name of the relay
  };
  using Print = std::function<void(const std::string& line)>;
  using Done = std::function<void(const Result<bool>& is_equal)>;

  Verification(Env& env, const Settings& settings, Print print, Done done);
  ~Verification() { loop_.cancel(timer_); }
  Verification(const Verification&) = delete;
  Verification& operator=(const Verification&) = delete;

 private:
  using Keys = std::vector<changes::Key>;
  using States = std::vector<KeyState>;
  struct Suspect {
    KeyState source{}, target{};  // the states that were read last
    bool has_target_changed = false;
  };
  enum class Pass : std::uint8_t { before, target, after };

  // Returns a callback that ends the verification at an error, and otherwise calls `next`.
  template <class T>
  VerifiedSide::Done<T> unless_failed(std::move_only_function<void(T)> next);

  void walk(bool is_of_source);
  void check_piece(bool is_of_source);
  void begin_round();
  void read_suspects(Pass pass, const changes::Key& from);
  void take(Pass pass, const changes::Key& key, const KeyState& state);
  void await_relay(const std::vector<replication::Position>& positions, Instant until);
  void end();

  Loop& loop_;
  const changes::Filter filter_;
  const std::string progress_key_;
  const Print print_;
  const Done done_;
  VerifiedSide source_, target_;
  Keys listed_;
  std::map<changes::Key, Suspect> suspects_;
  std::uint64_t compared_ = 0;
  int rounds_ = 0;
  bool is_relay_behind_ = false;
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::relay
