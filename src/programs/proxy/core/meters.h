// Meters: how much of their rate limits the clients have used, summed over all workers.
//
// How it works  A Meter stores the time up to which its allowance has been used. Each request
//               advances that time by its cost, for example by 1 ms if 1,000 requests per second
//               are allowed. The time may be up to a second in the future, which permits a burst of
//               one second's allowance. Beyond that, clients have to wait.
//               A reply is counted when it arrives, so a large one may block its client for longer
//               than a second.
// Vocabulary    A *subject* is the user, address or key prefix that a Meter counts for.
// Invariants    A subject keeps its Meter until that time has passed, even if it has no clients, so
//               reconnecting does not reset a limit.
// Threads       Any thread may use it. Workers that check a limit at the same moment may each
//               exceed it by one request.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

#include "base/time.h"
#include "proxy_settings/limits.h"

namespace banyan::proxy {

class Meter {
 public:
  Meter(const Limit& limit, std::string name) : limit_(limit), name_(std::move(name)) {}

  // Returns how long the client has to wait before it retries, or zero if the request may proceed.
  Duration wait(Instant now) const;
  void add(Instant now, std::size_t amount);
  bool is_unused(Instant now) const;
  bool is_in_bytes() const { return limit_.is_in_bytes; }
  // Returns a text such as "address=500/s is reached by 10.0.0.7".
  std::string describe() const;

 private:
  const Limit& limit_;
  const std::string name_;  // the name of the subject
  std::atomic<std::int64_t> used_until_ns_ = 0;
};

class Meters {
 public:
  using Found = std::vector<std::shared_ptr<Meter>>;

  // `clients_max` is the most clients that may be connected at once, or 0 for no limit.
  Meters(std::vector<Limit> limits, std::size_t clients_max);

  // Returns the meters of a user or an address. Limits that name it override the general ones.
  Found find(Limit::Subject subject, Bytes name, Instant now);
  // Returns the meters of the longest prefix that matches the key.
  std::span<const std::shared_ptr<Meter>> find_for_key(Bytes key) const;
  bool has_for_keys() const { return !by_prefix_.empty(); }
  bool is_any() const { return !limits_.empty(); }

  // Counts a new client. Returns false if the maximum number of clients is already connected.
  bool admit_client();
  void count_client();  // for a client that a predecessor process has already admitted
  void on_client_gone();

 private:
  struct PrefixMeters {
    std::string text;
    Found meters;
  };
  using Key = std::pair<const Limit*, std::string>;

  const std::vector<Limit> limits_;
  const std::int64_t clients_max_;
  std::vector<PrefixMeters> by_prefix_;  // the longest prefix first
  std::atomic<std::int64_t> clients_ = 0;

  std::mutex mutex_;  // protects the members below
  std::map<Key, std::shared_ptr<Meter>> meters_;
  std::size_t tidy_at_ = 1024;  // unused meters are removed at this count
};

}  // namespace banyan::proxy
