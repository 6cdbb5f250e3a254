// Api: the API server of Kubernetes, for the objects of one namespace.
//
// Vocabulary   An object is the tree of its JSON. A *path* names a value in it, as in
//              "status.podIP".
// Threads      The caller's, which waits for each answer.
// Failure      The error has the message of the API server.
#pragma once

#include <functional>

#include "base/http_client.h"
#include "json/reader.h"
#include "json/writer.h"

namespace banyan::kubernetes {

using Object = resp::Value;

struct Kind {
  Bytes version, name, plural;
};
inline constexpr Kind kBanyan = {"banyan.example.org/v1", "Banyan", "banyans"};
inline constexpr Kind kSecret = {"v1", "Secret", "secrets"};
inline constexpr Kind kConfigMap = {"v1", "ConfigMap", "configmaps"};
inline constexpr Kind kService = {"v1", "Service", "services"};
inline constexpr Kind kPod = {"v1", "Pod", "pods"};
inline constexpr Kind kClaim = {"v1", "PersistentVolumeClaim", "persistentvolumeclaims"};
inline constexpr Kind kEvent = {"v1", "Event", "events"};
inline constexpr Kind kStatefulSet = {"apps/v1", "StatefulSet", "statefulsets"};
inline constexpr Kind kDeployment = {"apps/v1", "Deployment", "deployments"};
inline constexpr Kind kJob = {"batch/v1", "Job", "jobs"};
inline constexpr Kind kBudget = {"policy/v1", "PodDisruptionBudget", "poddisruptionbudgets"};

// Returns a null value if there is none. The second form is for a key with a dot in it.
const Object& at(const Object& object, Bytes path);
const Object& at(const Object& object, Bytes path, Bytes key);
inline const std::string& name_of(const Object& object) { return at(object, "metadata.name").text; }
json::Fragment fragment_of(const Object& value);

class Api {
 public:
  // The URL of the request is only its path and query.
  using Send = std::function<Result<HttpResponse>(HttpRequest request)>;

  // Without a namespace, list() covers all of them.
  Api(Send send, std::string space) : send_(std::move(send)), space_(std::move(space)) {}

  // Returns a null value if there is no such object.
  Result<Object> get(const Kind& kind, Bytes name) const;
  Result<std::vector<Object>> list(const Kind& kind, Bytes label_selector = {}) const;
  Result<> create(const Kind& kind, std::string body) const;
  // Server-side apply: the fields that an earlier body had and this one lacks are removed.
  Result<> apply(const Kind& kind, Bytes name, std::string body) const;
  // A JSON merge patch. `name` may end with "/status".
  Result<> patch(const Kind& kind, Bytes name, std::string body) const;
  // Deletes this very object, and not a successor that has its name.
  Result<> remove(const Kind& kind, const Object& object) const;

 private:
  Result<Object> request(Bytes method, const Kind& kind, Bytes rest, Bytes type = {},
                         std::string body = {}) const;

  const Send send_;
  const std::string space_;
};

}  // namespace banyan::kubernetes
