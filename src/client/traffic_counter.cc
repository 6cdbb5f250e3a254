#include "client/traffic_counter.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::client {

Traffic* TrafficCounter::find(const Server& server) {
  if (has_slots_) return counts_.data();
  CHECK(groups_.size() == counts_.size());
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    const Group& group = groups_.at(i);
    if (group.primary == &server ||
        std::ranges::find(group.replicas, &server) != group.replicas.end())
      return &counts_[i];
  }
  return nullptr;
}

void TrafficCounter::count_connect(const Server& server) {
  if (Traffic* const traffic = find(server)) ++traffic->connects;
}

void TrafficCounter::count_loss(const Server& server, const Link& link, const Error& cause) {
  if (Traffic* const traffic = find(server))
    ++(link.was_open() && cause.code() == Errc::closed ? traffic->eof : traffic->errors);
}

void TrafficCounter::count_ejection(std::size_t origin, std::int64_t unix_ms) {
  ++counts_[origin].ejections;
  counts_[origin].ejected_at_us = unix_ms * 1000;
}

void TrafficCounter::add_to(std::span<Traffic> sums, const RequestPool& requests) const {
  CHECK(sums.size() >= counts_.size());
  for (std::size_t i = 0; i < counts_.size(); ++i) sums[i] += counts_[i];
  for (std::size_t i = 0; i < groups_.size(); ++i) {
    const Group& group = groups_.at(i);
    Traffic& sum = sums[has_slots_ ? 0 : i];
    if (group.primary != nullptr) sum.connections += group.primary->connections();
    for (const Server* replica : group.replicas) sum.connections += replica->connections();
  }
  for (const Request& request : requests.all()) {
    if (request.answer == nullptr || request.only != nullptr) continue;
    Traffic& sum = sums[origin_of(request)];
    const std::int64_t bytes = std::ssize(request.command.bytes);
    const bool is_sent = request.link != nullptr && request.link->is_open();
    ++(is_sent ? sum.out_queue : sum.in_queue);
    (is_sent ? sum.out_queue_bytes : sum.in_queue_bytes) += bytes;
  }
}

}  // namespace banyan::client
