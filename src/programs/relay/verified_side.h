// VerifiedSide: the requests that a verification sends to the source or the target, for any kind of
// deployment.
//
// Invariants   Nothing is written. One operation is under way at a time.
// Threads      The loop's thread.
// Failure      The callback gets the first error.
#pragma once

#include <deque>
#include <functional>

#include "changes/key_walk.h"
#include "changes/progress.h"
#include "client/router.h"

namespace banyan::relay {

// A summary of the value of a key.
struct KeyState {
  bool is_elsewhere = false;   // its slot belongs to a shard that is not compared
  std::uint64_t checksum = 0;  // zero if the key does not exist
  // The reply to PEXPIRETIME, if the server has that command.
  std::optional<std::int64_t> expiry{};
  bool operator==(const KeyState&) const = default;
};

class VerifiedSide {
 public:
  template <class T>
  using Done = std::move_only_function<void(Result<T>)>;

  VerifiedSide(Env& env, client::Deployment servers, std::string role)
      : router_(env.main_loop(), std::move(servers), random_seed(env)), role_(std::move(role)) {}

  // Delivers the next keys of a scan over all primaries, or nullopt when the scan has ended.
  void list(Done<std::optional<std::vector<changes::Key>>> done);
  // With `only_existence`, the checksum of every key that exists is 1.
  void read(const std::vector<changes::Key>& keys, bool only_existence,
            Done<std::vector<KeyState>> done);
  // Delivers the current replication position of each primary.
  void ask_positions(Done<std::vector<replication::Position>> done);
  void get(const std::string& key, Done<std::string> done);

 private:
  struct Request {
    client::Place place;
    changes::Questions questions;
  };
  void ask_all(std::vector<Request> requests, Done<std::vector<changes::Replies>> done);
  std::int64_t home() const { return router_.deployment().login.database; }

  client::Router router_;
  const std::string role_;
  std::deque<changes::RoutedLine> lines_;
  std::optional<std::vector<client::Place>> unwalked_;  // the last one is being scanned
  std::optional<changes::KeyWalk> walk_;
};

}  // namespace banyan::relay
