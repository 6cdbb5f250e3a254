// Names: the IP addresses of host names, as far as we know them.
//
// Invariants   The last known address of a name is kept until there is a new answer, so an
//              unavailable name server does not make one server look like two, and does not make a
//              server unreachable. Of several addresses, the one that last accepted a connection
//              comes first.
// Threads      None.
// Failure      A name without a known address stands for itself.
#pragma once

#include <map>

#include "protocols/sentinel/types.h"

namespace banyan::sentinel {

class Names {
 public:
  static constexpr Duration kPeriod = 10s, kPeriodWhenLost = 1s, kPatience = 60s;

  // Looks up `host`, if it is a name and the last lookup is old enough.
  void ask_if_due(const std::string& host, bool is_connected, AwakeInstant now, Actions& out);
  // Looks it up at once, unless a lookup has begun since `since`.
  void ask_again(const std::string& host, AwakeInstant since, AwakeInstant now, Actions& out);
  void on(const Resolved& event);

  const std::string& ip_of(const std::string& host) const;  // itself, where there is none
  // The address to connect to at the `attempt`th time; empty: not known yet.
  std::string place_of(const std::string& host, std::size_t attempt) const;
  void on_reached(const std::string& host, const std::string& ip);
  // A lookup that began at `since` or later has found `ip`. True if `host` is no name.
  bool has_address(const std::string& host, const std::string& ip, AwakeInstant since) const;
  bool has_left(const std::string& host, const std::string& ip) const;
  bool are_same(const Address& one, const Address& other) const;
  bool is_empty() const { return known_.empty(); }

 private:
  struct Known {
    std::vector<std::string> ips;
    AwakeInstant asked_at{};
    AwakeInstant found_at{};  // when the lookup began that found `ips`
    bool is_asked = false;
  };
  std::map<std::string, Known> known_;
};

}  // namespace banyan::sentinel
