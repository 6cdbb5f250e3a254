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

PodTemplate member_pod(const Resource& resource, const Set& set);
PodTemplate proxy_pod(const Resource& resource);
PodTemplate backup_pod(const Resource& resource);
PodTemplate backup_request_pod(const Resource& resource);
PodTemplate relay_pod(const Resource& resource);
PodTemplate restore_pod(const Resource& resource);

}  // namespace banyan::kubernetes
