// Resource: one object of the kind Banyan, and the names and labels of all that is made for it.
//
// Vocabulary   A *set* is a StatefulSet: the servers of a group or of one shard, or the Sentinels.
// Threads      None; values.
// Failure      read_resource() fails if the description is wrong, and says why.
#pragma once

#include <map>

#include "deploy/configuration.h"
#include "programs/operator/api.h"

namespace banyan::kubernetes {

inline constexpr Bytes kResourceLabel = "banyan.example.org/name";
inline constexpr Bytes kPartLabel = "banyan.example.org/part";  // server, sentinel, proxy, ...
inline constexpr Bytes kShardLabel = "banyan.example.org/shard";
inline constexpr Bytes kRoleLabel = "banyan.example.org/role";
// On a pod, the digest of all that only a restart changes; on other objects, that of their JSON.
inline constexpr Bytes kDigestAnnotation = "banyan.example.org/digest";
// On a set: the number of its members, which `kubectl scale` does not change, and the uid of the
// claim of a member that the operator has just removed.
inline constexpr Bytes kMembersAnnotation = "banyan.example.org/members";
inline constexpr Bytes kReleasedAnnotation = "banyan.example.org/released-claim";

// Where pods find the Secrets and the ConfigMap.
inline constexpr Bytes kInternalFolder = "/etc/banyan/internal", kTlsFolder = "/etc/banyan/tls";
inline constexpr Bytes kConfigFolder = "/etc/banyan/described", kDataFolder = "/var/lib/banyan";
inline constexpr Bytes kPasswordKey = "password";

using Texts = std::map<std::string, std::string, std::less<>>;
json::Fragment fragment_of(const Texts& texts);

// Returns the bytes of a quantity such as 10Gi or 1.5T, or 0 if it has another form.
double bytes_in(Bytes quantity);

// The operator's options that apply to all resources.
struct Defaults {
  std::string image = {}, cluster_domain = "cluster.local";
};

struct Set {
  bool is_of_sentinels = false;
  int shard = 0;
  int wanted = 0;                   // pods
  int replicas = 0;                 // pods that it has, which includes the leavers
  std::string released_claim = {};  // see kReleasedAnnotation
};

struct Resource {
  Object object;
  deploy::Description description;
  std::string space, cluster_domain;

  const std::string& name() const { return description.name; }
  std::string name_for(Bytes suffix) const;  // "shop-proxy"
  std::string name_of(const Set& set) const;
  std::string host_of_service(Bytes suffix) const;

  Texts selector(Bytes part) const;
  Texts selector(const Set& set) const;
  // The metadata of an object that is deleted together with the resource.
  json::Fragment metadata(Bytes object_name, Texts labels, const Texts& annotations = {}) const;
  bool owns(const Object& other) const;

  // The wanted sets, and those among `present` that are leaving.
  std::vector<Set> sets(const std::vector<Object>& present) const;
  std::vector<deploy::Member> members_of(const Set& set) const;
  deploy::Paths paths_of(const deploy::Member& member) const;
  // The URL for our own programs.
  std::string url(bool passes_logins_on) const;
};

Result<Resource> read_resource(Object object, const Defaults& defaults);

}  // namespace banyan::kubernetes
