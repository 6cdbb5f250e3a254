// The objects that a resource needs, as they are sent to the API server.
//
// Invariants   Each object carries the digest of its JSON, so that an object which is as wanted is
//              not written again, whatever defaults the API server has added to it.
// Threads      None; pure functions.
#pragma once

#include "programs/operator/pods.h"

namespace banyan::kubernetes {

struct Wanted {
  const Kind* kind;
  std::string name, digest, json;
};

// The parts of the object other than its kind and its metadata are in `members`.
Wanted wanted(const Resource& resource, const Kind& kind, const std::string& name,
              const Texts& labels, json::Members members, Texts annotations = {});

// The claims of a StatefulSet cannot be changed, so those of `present` stay if it is not null.
Wanted stateful_set(const Resource& resource, const Set& set, Bytes password,
                    const Object* present);
// What the members need beside their sets: their files, their names and their disruption budgets.
std::vector<Wanted> objects_for_members(const Resource& resource, const std::vector<Set>& sets);
// The Services for applications, the proxies, and the backup program.
std::vector<Wanted> objects_for_clients(const Resource& resource, Bytes password);
// What brings the first data: a Job that restores, or a relay that follows another Redis.
std::optional<Wanted> object_for_start(const Resource& resource, Bytes password);

}  // namespace banyan::kubernetes
