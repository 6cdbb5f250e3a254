// Meddler: does to the objects of a resource what people and other tools do behind the operator's
// back. It deletes no claim.
//
// Threads   None.
#pragma once

#include "sim/worlds/operator/fake_kubernetes.h"

namespace banyan::sim {

class Meddler {
 public:
  Meddler(FakeKubernetes& kubernetes, const kubernetes::Api& api, Rng& rng)
      : kubernetes_(kubernetes), api_(api), rng_(rng) {}

  // Scales, edits, orphans or deletes one object. Returns what it has done.
  std::string meddle();
  // Returns whether the internal password of the running pods may have been lost.
  bool has_lost_password() const { return has_lost_password_; }

 private:
  using Kinds = std::initializer_list<const kubernetes::Kind*>;

  void draw(Kinds kinds);
  std::string patch(Kinds kinds, const std::string& body);
  std::string remove(Kinds kinds, kubernetes::Api::Dependents dependents);

  FakeKubernetes& kubernetes_;
  const kubernetes::Api& api_;
  Rng& rng_;
  const kubernetes::Kind* kind_ = nullptr;
  kubernetes::Object object_;  // the one that was drawn; null if there is none of its kind
  bool has_lost_password_ = false;
};

}  // namespace banyan::sim
