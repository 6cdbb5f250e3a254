// Resource: an Owner with the description that is in effect, and the names of its members.
//
// Vocabulary   A *set* is a StatefulSet: the servers of a group or of one shard, or the Sentinels.
//              A *role* is a key of `roles` in the spec.
// Threads      None; values.
// Failure      read_resource() fails if the spec is wrong, and says why.
#pragma once

#include "deploy/configuration.h"
#include "programs/operator/habitat.h"

namespace banyan::kubernetes {

// On a pod, this annotation holds the digest of all that only a restart changes. On other objects,
// it holds the digest of their JSON.
inline constexpr Bytes kDigestAnnotation = "banyan.example.org/digest";

// Where pods find the Secrets and the ConfigMap.
inline constexpr Bytes kInternalFolder = "/etc/banyan/internal", kTlsFolder = "/etc/banyan/tls";
inline constexpr Bytes kConfigFolder = "/etc/banyan/described", kDataFolder = "/var/lib/banyan";
inline constexpr Bytes kPasswordKey = "password", kAuthorityKey = "ca.crt";

// The operator's options that apply to all resources.
struct Defaults {
  std::string image = {}, cluster_domain = "cluster.local";
};

struct Set {
  bool is_of_sentinels = false;
  int shard = 0;
  int wanted = 0;                   // members
  int members = 0;                  // those that it has, which includes the leavers
  std::string released_claim = {};  // the uid of the claim of a member that was just removed
};

struct Resource : Owner {
  Object spec;
  deploy::Description description;
  std::string cluster_domain;
  // The programs read this only at their start, so the operator restarts them when it changes.
  std::string start_only = {};
  Habitat habitat = {};

  std::string name_of(const Set& set) const;
  std::string host_of_service(Bytes suffix) const;
  using Owner::selector;
  Texts selector(const Set& set) const;
  const Object& given_resources(Bytes role) const;
  std::string volume_size() const;  // of a server

  std::vector<deploy::Member> members_of(const Set& set) const;
  deploy::Paths paths_of(const deploy::Member& member) const;
  // The URL for our own programs.
  std::string url(bool passes_logins_on) const;
};

// The limits of a pod from which maxmemory-auto derives at least `memory`; see pod_size.h.
std::int64_t small_limit(std::int64_t memory);
std::int64_t large_limit(std::int64_t memory);

Result<Resource> read_resource(const Owner& owner, const Object& spec, const Defaults& defaults);

}  // namespace banyan::kubernetes
