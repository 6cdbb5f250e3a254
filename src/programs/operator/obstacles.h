// Why Kubernetes does not run a pod or provide a volume, in its own words.
//
// Vocabulary   An *obstacle* is a cause that is not expected to pass by itself.
// Threads      The caller's, which may wait for the API server.
// Failure      Events that cannot be read count as absent.
#pragma once

#include "programs/operator/api.h"

namespace banyan::kubernetes {

// Returns why the process of a pod does not run, or an empty text if that is not known.
std::string trouble_of(const Object& pod);
// The last line that the program in the pod printed before it failed, or an empty text.
std::string last_words_of(const Object& pod);

// Each of these returns an empty text if there is nothing to report.
class Obstacles {
 public:
  Obstacles(const Api& api, UnixMs now) : api_(api), now_(now) {}

  std::string of_pod(const Object& pod) const;
  // For a StatefulSet, a Deployment or a Job that lacks a pod.
  std::string of_controller(const Object& controller) const;
  // For a claim that is not bound, or has not grown.
  std::string of_claim(const Object& claim) const { return newest_event(claim, true); }
  std::string news_of(const Object& object) const { return newest_event(object, false); }
  // Whether the object has had the time that its start normally takes.
  bool is_late(const Object& object) const;

 private:
  std::string newest_event(const Object& object, bool must_be_warning) const;

  const Api& api_;
  const UnixMs now_;
};

}  // namespace banyan::kubernetes
