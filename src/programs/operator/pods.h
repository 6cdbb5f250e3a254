// The templates of the pods. All of them meet the restricted security profile.
//
// Threads   None; pure functions.
#pragma once

#include "programs/operator/resource.h"

namespace banyan::kubernetes {

struct PodTemplate {
  json::Fragment json;
  std::string digest;  // a pod with another one has to be restarted
};

// `password` is the internal one. A program reads it when it starts, so it counts for the digest.
PodTemplate member_pod(const Resource& resource, const Set& set, Bytes password);
PodTemplate proxy_pod(const Resource& resource, Bytes password);
PodTemplate backup_pod(const Resource& resource, Bytes password);
PodTemplate relay_pod(const Resource& resource, Bytes password);
PodTemplate restore_pod(const Resource& resource);

}  // namespace banyan::kubernetes
