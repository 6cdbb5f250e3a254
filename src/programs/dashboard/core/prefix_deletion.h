// PrefixDeletion: counts the keys that begin with a prefix and, once a user confirms that preview,
// deletes exactly those keys.
//
//     counting -> ready -> deleting -> done
//     Each of the first three states can also end as stopped or failed.
//
// How it works  The preview walks over the primaries and keeps the names. The deletion sends UNLINK
//               to whichever server holds a key at that moment, at the pace of the other walks. A
//               failover can lose the latest deletions, so those that a replaced primary has
//               confirmed are sent again to its successor.
// Invariants    The names take at most about kBytesMax. If there are more, the preview ends early
//               and covers only the keys that it has counted. The names are freed when the deletion
//               ends, or when a preview has not been confirmed within kPreviewLifetime.
// Threads       The event loop's thread.
// Failure       Errors that a failover or a slot move can cause are retried for kRetryTimeout. The
//               status shows the error in the meantime. Any other error ends the deletion at once.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "programs/dashboard/core/key_home.h"
#include "programs/dashboard/core/key_walks.h"

namespace banyan::dashboard {

// Returns the SCAN pattern that matches exactly the keys that begin with `prefix`.
std::string pattern_of_prefix(Bytes prefix);

class PrefixDeletion final : public std::enable_shared_from_this<PrefixDeletion> {
 public:
  static constexpr std::size_t kBytesMax = std::size_t{128} << 20U, kExamplesMax = 10;
  static constexpr Duration kPreviewLifetime = 600s, kRetryTimeout = 60s, kRetryPause = 200ms;
  // UNLINK frees strings and short collections at once, so a request is also limited by memory.
  static constexpr std::int64_t kRequestMemoryMax = 1 << 20;

  enum class State : std::uint8_t { counting, ready, deleting, done, stopped, failed };

  struct Status {
    std::int64_t number;
    std::string prefix;
    std::int64_t database;
    State state = State::counting;
    int percent = 0;  // of the count, and then of the deletion
    std::int64_t keys = 0;
    std::optional<std::int64_t> bytes = 0;  // none: the servers did not report all of it
    bool is_partial = false;                // more keys may have the prefix
    std::set<std::string> examples = {};    // the first names in sorted order
    std::int64_t deleted = 0, missing = 0;  // `missing` keys were already gone
    std::string error = {};
  };

  struct Tools {
    Loop& loop;
    KeyWalks& walks;
    Caller& caller;
    Homes homes;
  };

  // `number` identifies the deletion in the API. Call count() next.
  PrefixDeletion(const Tools& tools, std::int64_t number, std::string prefix);

  void count(std::int64_t keys_max);
  // Requires: the state is ready. `on_end` runs once, when no request is under way any more.
  void start(std::function<void(const Status&)> on_end);
  void stop();
  const Status& status() const { return status_; }

 private:
  struct Key {
    enum class Fate : std::uint8_t { open, missing, deleted };
    std::int64_t bytes = 0;
    const std::string* server = nullptr;  // the one in `servers_` that confirmed the UNLINK
    Fate fate = Fate::open;
  };
  using Keys = std::map<std::pair<std::size_t, std::string>, Key>;  // by place and name

  void on_counted(const std::vector<resp::Value>& names, std::size_t group);
  void follow_count();
  void delete_next();
  std::vector<Keys::iterator> choose_batch(const Home& home) const;
  Result<> on_deleted(const std::vector<Keys::iterator>& batch, const Home& home,
                      const std::vector<resp::Value>& replies);
  bool reopen_after_failovers();
  void retry_or_fail(const Error& error, bool may_pass);
  void continue_after(Duration pause);
  void end(State state);

  const Tools tools_;
  Status status_;
  std::shared_ptr<KeyWalks::Walk> walk_;
  Keys keys_;
  Keys::iterator next_;  // all keys before it are confirmed
  std::size_t used_bytes_ = 0;
  std::int64_t keys_max_ = 0;
  std::set<std::string> servers_;
  Instant last_progress_ = {};
  bool is_stopping_ = false;
  std::function<void(const Status&)> on_end_;
};

Bytes name_of(PrefixDeletion::State state);

}  // namespace banyan::dashboard
