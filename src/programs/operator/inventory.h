// Inventory: the objects that Kubernetes has for one resource, as one pass has listed them.
//
// Invariants   Only objects that the resource owns are changed or deleted. An object with another
//              owner that has one of our names is an error.
// Threads      None.
// Failure      The errors of the API server.
#pragma once

#include "programs/operator/objects.h"

namespace banyan::kubernetes {

// Called with a sentence after each change.
using Log = std::function<void(const std::string& line)>;

class Inventory {
 public:
  Inventory(const Api& api, const Resource& resource, const Log& log)
      : api_(api), resource_(resource), log_(log) {}

  Result<> read();
  const std::vector<Object>& all(const Kind& kind) const { return objects_.at(kind.plural); }
  const Object* find(const Kind& kind, Bytes name) const;
  // Returns the members, with the state that their pods report.
  std::vector<deploy::Member> members(const std::vector<Set>& sets, Bytes password) const;

  // Writes the object unless it is as wanted.
  Result<> ensure(const Wanted& wanted);
  Result<> remove(const Kind& kind, const Object& object);
  // Deletes the Services, budgets, Deployments and Jobs that are not among `wanted`.
  Result<> remove_others(const std::vector<Wanted>& wanted);
  Result<> patch(const Kind& kind, const Object& object, Bytes what, std::string body);
  bool has_written() const { return has_written_; }

 private:
  void note(Bytes verb, const Kind& kind, Bytes name);

  const Api& api_;
  const Resource& resource_;
  const Log& log_;
  std::map<Bytes, std::vector<Object>> objects_;  // by the plural of their kind
  bool has_written_ = false;
};

// Whether its controller has acted on the last change of the object.
bool is_observed(const Object& object);

}  // namespace banyan::kubernetes
