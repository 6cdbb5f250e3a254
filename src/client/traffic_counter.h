// TrafficCounter: counts the Traffic of a Router.
//
// Invariants   There is one set of counters for each origin, or a single one if the deployment has
//              slots. Commands for any server are counted for the first origin.
// Threads      None.
// Failure      None.
#pragma once

#include <span>
#include <vector>

#include "client/group_table.h"
#include "client/request_pool.h"
#include "client/traffic.h"

namespace banyan::client {

class TrafficCounter {
 public:
  TrafficCounter(const Deployment& deployment, const GroupTable& groups)
      : counts_(deployment.has_slots() ? 1 : deployment.origins.size()),
        has_slots_(deployment.has_slots()),
        groups_(groups) {}

  std::size_t origins() const { return counts_.size(); }
  std::size_t origin_of(const Request& request) const {
    return request.command.place < counts_.size() ? request.command.place : 0;
  }

  void count_request(const Request& request) {
    Traffic& traffic = counts_[origin_of(request)];
    ++traffic.requests;
    traffic.request_bytes += std::ssize(request.command.bytes);
    traffic.fragments += request.command.is_part ? 1 : 0;
  }
  void count_response(std::size_t origin, Bytes replies) {
    ++counts_[origin].responses;
    counts_[origin].response_bytes += std::ssize(replies);
  }
  void count_unsent(const Request& request) { ++counts_[origin_of(request)].unsent; }
  void count_timeout(const Request& request) { ++counts_[origin_of(request)].timeouts; }
  void count_connect(const Server& server);
  void count_loss(const Server& server, const Link& link, const Error& cause);
  void count_ejection(std::size_t origin, std::int64_t unix_ms);

  // Adds the counters, the open connections and the awaited `requests` to `sums`, which needs an
  // entry for each set of counters.
  void add_to(std::span<Traffic> sums, const RequestPool& requests) const;

 private:
  Traffic* find(const Server& server);  // null if the server is in no group

  std::vector<Traffic> counts_;
  const bool has_slots_;
  const GroupTable& groups_;
};

}  // namespace banyan::client
