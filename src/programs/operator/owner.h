// Owner: one object of the kind Banyan, as far as its spec does not matter: its name, and the
// labels and references that mark what is made for it.
//
// Threads   None; a value.
#pragma once

#include "programs/operator/api.h"

namespace banyan::kubernetes {

inline constexpr Bytes kResourceLabel = "banyan.example.org/name";
inline constexpr Bytes kPartLabel = "banyan.example.org/part";  // server, sentinel, proxy, ...
inline constexpr Bytes kShardLabel = "banyan.example.org/shard";

struct Owner {
  Object object;

  const std::string& name() const { return name_of(object); }
  const std::string& space() const { return at(object, "metadata.namespace").text; }
  std::string name_for(Bytes suffix) const;  // "shop-proxy"
  Texts selector(Bytes part) const;

  // The metadata of an object that is deleted together with the resource.
  json::Fragment metadata(Bytes object_name, Texts labels, const Texts& annotations = {}) const;
  bool owns(const Object& other) const;
  // Whether the object was made for a resource of this name, and has no owner.
  bool may_adopt(const Object& other) const;
  // Fails if an object that has one of our names cannot be used. The error is a passing one if
  // Kubernetes is about to delete the object.
  Result<> check_usable(const Kind& kind, const Object& other) const;
  // The merge patch that makes this resource the only owner of the object as it was read.
  std::string adoption_of(const Object& other) const;
};

}  // namespace banyan::kubernetes
