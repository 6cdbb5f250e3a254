// Inventory: the objects that Kubernetes has for one resource, as one pass has listed them.
//
// Invariants   Only objects that the resource owns or may adopt are changed or deleted, beside its
//              pods and claims. Another object that has one of our names is an error.
// Threads      None.
// Failure      The errors of the API server.
#pragma once

#include <span>

#include "programs/operator/owner.h"

namespace banyan::kubernetes {

// Called with a sentence after each change.
using Log = std::function<void(const std::string& line)>;

// An object as it is sent to the API server.
struct Wanted {
  const Kind* kind;
  std::string name, json;
};

// The sets come before the pods, so that the pods are at least as new as their status.
inline constexpr const Kind* kListedKinds[] = {&kStatefulSet, &kDeployment, &kJob, &kService,
                                               &kConfigMap,   &kBudget,     &kPod, &kClaim};

class Inventory {
 public:
  Inventory(const Api& api, const Owner& owner, const Log& log)
      : api_(api), owner_(owner), log_(log) {}

  Result<> read();
  Result<> read(const Kind& kind);  // for a kind that is not among kListedKinds
  const std::vector<Object>& all(const Kind& kind) const { return objects_.at(kind.plural); }
  std::vector<const Object*> all(const Kind& kind, Bytes part) const;
  const Object* find(const Kind& kind, Bytes name) const;

  // Adopts the object if it exists, and writes it unless it is as wanted.
  Result<> ensure(const Wanted& wanted);
  Result<> adopt(const Kind& kind, const Object& object);
  Result<> remove(const Kind& kind, const Object& object,
                  Api::Dependents dependents = Api::Dependents::deleted);
  // Deletes the objects of this kind that are not among `wanted`.
  Result<> remove_others(const Kind& kind, std::span<const Wanted> wanted);
  Result<> patch(const Kind& kind, const Object& object, Bytes what, std::string body);
  // Sets a label or an annotation. A null value removes it.
  Result<> mark(const Kind& kind, const Object& object, Bytes map, Bytes key,
                const json::Item& value);
  int writes() const { return writes_; }  // that had an effect

 private:
  void note(Bytes verb, const Kind& kind, Bytes name);

  const Api& api_;
  const Owner& owner_;
  const Log& log_;
  std::map<Bytes, std::vector<Object>> objects_;  // by the plural of their kind
  int writes_ = 0;
};

}  // namespace banyan::kubernetes
