// Offers: plans that were shown in a preview and would not come out the same if made again, because
// they rest on a measurement. A confirmation finds its plan here.
//
// Invariants   Only the last kOffersMax plans are kept, each for kLifetime, and only in memory.
// Threads      None.
#pragma once

#include <deque>

#include "operations/plan.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

class Offers {
 public:
  static constexpr std::size_t kOffersMax = 16;
  static constexpr Duration kLifetime = 600s;

  void add(const Plan& plan, Instant now) {
    forget(plan.id());
    if (offers_.size() == kOffersMax) offers_.pop_front();
    offers_.push_back({.id = plan.id(), .plan = plan, .expires = now + kLifetime});
  }
  // Returns null if there is none. The pointer is valid until the next change.
  const Plan* find(Bytes id, Instant now) const {
    for (const Offer& offer : offers_)
      if (offer.id == id && now < offer.expires) return &offer.plan;
    return nullptr;
  }
  void forget(Bytes id) {
    std::erase_if(offers_, [id](const Offer& offer) { return offer.id == id; });
  }

 private:
  struct Offer {
    std::string id;
    Plan plan;
    Instant expires;
  };

  std::deque<Offer> offers_;
};

}  // namespace banyan::dashboard
