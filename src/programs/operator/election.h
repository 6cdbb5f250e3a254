// Election: lets one of several operators lead, through a Lease of Kubernetes.
//
// Invariants   An operator leads for kLeadFor after it has begun a write that succeeded. Another
//              takes the Lease only if that is free, or has not changed for kLeaseFor by
//              that operator's own clock. The clocks therefore need not agree.
// Threads      The caller's, which waits for the API server.
// Failure      The errors of the API server. The lead then runs out.
#pragma once

#include "programs/operator/api.h"

namespace banyan::kubernetes {

class Election {
 public:
  static constexpr Duration kLeaseFor = 20s, kLeadFor = 15s, kRenewEvery = 5s;

  Election(const Api& api, std::string lease, std::string identity)
      : api_(api), name_(std::move(lease)), identity_(std::move(identity)) {}

  // Takes or renews the Lease if it may.
  Result<> campaign(Instant now, UnixMs time);
  Instant leads_until() const { return leads_until_; }
  // Frees the Lease for the next operator, if this one holds it.
  Result<> resign();

 private:
  bool holds() const { return at(lease_, "spec.holderIdentity").text == identity_; }
  Result<> write(const json::Fragment& spec);

  const Api& api_;
  const std::string name_, identity_;
  Object lease_;  // as last seen
  Instant free_at_{}, leads_until_{};
  bool is_current_ = false;  // lease_ is the result of our last write
};

}  // namespace banyan::kubernetes
