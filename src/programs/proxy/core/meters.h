// Meters: what clients have used of their limits, on all workers together.
//
// How it works  A Meter knows the moment up to which all that was used is *paid for*: each request
//               moves it on by what it costs, 1 ms where 1,000 a second are allowed. It may lie a
//               second ahead, so that a second's worth can come at once; beyond that, clients wait.
// Vocabulary    The *reply* to a request is paid for when it has come, so a large one may bar its
//               client for longer than a second.
// Invariants    A subject keeps its Meter as long as there is something to pay for, also without
//               clients: nothing is won by connecting again.
// Threads       Any. Workers that ask at the same moment may exceed a limit by a request each.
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

  // How long it takes until it is of use to ask again; zero: the request may go on.
  Duration wait(Instant now) const;
  void add(Instant now, std::size_t amount);
  bool is_unused(Instant now) const;
  bool is_in_bytes() const { return limit_.is_in_bytes; }
  // "address=500/s is reached by 10.0.0.7"
  std::string describe() const;

 private:
  const Limit& limit_;
  const std::string name_;  // of the subject
  std::atomic<std::int64_t> paid_until_ns_ = 0;
};

class Meters {
 public:
  using Found = std::vector<std::shared_ptr<Meter>>;

  // `clients_max`: how many there may be at once; 0: any number.
  Meters(std::vector<Limit> limits, std::size_t clients_max);

  // Those of a user or an address. Limits that name it count in the place of general ones.
  Found find(Limit::Subject subject, Bytes name, Instant now);
  // Of the limits with the longest beginning that the key has.
  std::span<const std::shared_ptr<Meter>> find_for_key(Bytes key) const;
  bool has_for_keys() const { return !by_beginning_.empty(); }
  bool is_any() const { return !limits_.empty(); }

  // False: there are as many as there may be.
  bool let_client_in();
  void count_client();  // which had its place before: it came from another process
  void on_client_gone();

 private:
  struct Beginning {
    std::string text;
    Found meters;
  };
  using Key = std::pair<const Limit*, std::string>;

  const std::vector<Limit> limits_;
  const std::int64_t clients_max_;
  std::vector<Beginning> by_beginning_;  // the longest first
  std::atomic<std::int64_t> clients_ = 0;

  std::mutex mutex_;  // of what follows
  std::map<Key, std::shared_ptr<Meter>> meters_;
  std::size_t tidy_at_ = 1024;  // meters
};

}  // namespace banyan::proxy
