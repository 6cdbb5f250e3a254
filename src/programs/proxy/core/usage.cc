#include "programs/proxy/core/usage.h"

#include <algorithm>
#include <numeric>

namespace banyan::proxy {

void Histogram::add(Duration length) {
  const auto bound = std::ranges::lower_bound(kBounds, length);
  ++counts_[static_cast<std::size_t>(bound - kBounds.begin())];
  sum_ += length;
}

Histogram& Histogram::operator+=(const Histogram& other) {
  for (std::size_t i = 0; i < counts_.size(); ++i) counts_[i] += other.counts_[i];
  sum_ += other.sum_;
  return *this;
}

std::int64_t Histogram::count() const {
  return std::accumulate(counts_.begin(), counts_.end(), std::int64_t{0});
}

Usage& Usage::operator+=(const Usage& other) {
  clients += other.clients;
  requests += other.requests;
  errors += other.errors;
  held_bytes += other.held_bytes;
  evicted_clients += other.evicted_clients;
  servers_lost += other.servers_lost;
  servers_ejected += other.servers_ejected;
  primaries_replaced += other.primaries_replaced;
  own += other.own;
  server += other.server;
  return *this;
}

}  // namespace banyan::proxy
