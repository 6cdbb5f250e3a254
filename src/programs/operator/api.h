// Api: the API server of Kubernetes, for the objects of one namespace.
//
// Threads   The caller's, which waits for each answer.
// Failure   The error has the message of the API server. It is *passing* if the same request may
//           succeed a moment later: the server is unreachable or busy, or there was a conflict.
#pragma once

#include <functional>

#include "programs/operator/answers.h"
#include "programs/operator/object.h"

namespace banyan::kubernetes {

struct Kind {
  Bytes version, name, plural;
  // A watch covers only the objects that have the label of a resource, unless this is set.
  bool is_watched_whole = false;
  Duration unwatched_lifetime = 0s;  // of an answer, for a kind that is never watched
};
inline constexpr Kind kBanyan = {"banyan.example.org/v1", "Banyan", "banyans", true};
inline constexpr Kind kSecret = {"v1", "Secret", "secrets", true};
inline constexpr Kind kConfigMap = {"v1", "ConfigMap", "configmaps"};
inline constexpr Kind kService = {"v1", "Service", "services"};
inline constexpr Kind kPod = {"v1", "Pod", "pods"};
inline constexpr Kind kClaim = {"v1", "PersistentVolumeClaim", "persistentvolumeclaims"};
inline constexpr Kind kEvent = {"v1", "Event", "events", false, 5s};
inline constexpr Kind kStatefulSet = {"apps/v1", "StatefulSet", "statefulsets"};
inline constexpr Kind kDeployment = {"apps/v1", "Deployment", "deployments"};
inline constexpr Kind kJob = {"batch/v1", "Job", "jobs"};
inline constexpr Kind kBudget = {"policy/v1", "PodDisruptionBudget", "poddisruptionbudgets"};
inline constexpr Kind kPodMonitor = {"monitoring.coreos.com/v1", "PodMonitor", "podmonitors", false,
                                     120s};
inline constexpr Kind kNamespace = {"v1", "Namespace", "namespaces", false, 600s};
inline constexpr Kind kLease = {"coordination.k8s.io/v1", "Lease", "leases"};
inline constexpr Kind kDefinition = {"apiextensions.k8s.io/v1", "CustomResourceDefinition",
                                     "customresourcedefinitions"};

// The path of the objects of a kind. Without a namespace, it covers all of them.
std::string path_of(const Kind& kind, Bytes space);
// Returns the object in a response, or the reason why the API server has refused the request.
Result<Object> read_response(const HttpResponse& response, Bytes method, const Kind& kind);
inline bool is_passing(const Error& error) { return error.code() == Errc::timed_out; }

class Api {
 public:
  // The URL of the request is only its path and query.
  using Send = std::function<Result<HttpResponse>(HttpRequest request)>;

  // With `answers`, a request is not sent if its answer is known. That includes a write that was
  // refused or had no effect.
  Api(Send send, std::string space, Answers* answers = nullptr)
      : send_(std::move(send)), space_(std::move(space)), answers_(answers) {}

  // Returns a null value if there is no such object.
  Result<Object> get(const Kind& kind, Bytes name) const;
  // `selector` is a part of a query, such as "labelSelector=a%3Db".
  Result<std::vector<Object>> list(const Kind& kind, Bytes selector = {}) const;
  // These three return the object as it then is.
  Result<Object> create(const Kind& kind, std::string body) const;
  // Server-side apply: the fields that an earlier body had and this one lacks are removed.
  Result<Object> apply(const Kind& kind, Bytes name, std::string body) const;
  // A JSON merge patch. `name` may end with "/status".
  Result<Object> patch(const Kind& kind, Bytes name, std::string body) const;
  // Deletes this very object, and not a successor that has its name.
  enum class Dependents : std::uint8_t { deleted, orphaned };
  Result<> remove(const Kind& kind, const Object& object,
                  Dependents dependents = Dependents::deleted) const;

 private:
  struct Request {
    Bytes method, name = {};
    std::string query = {}, body = {};
    Bytes type = "application/json";
  };

  Result<Object> request(const Kind& kind, Request request) const;
  Result<HttpResponse> answer(const Kind& kind, Bytes name, HttpRequest request) const;

  const Send send_;
  const std::string space_;
  Answers* const answers_;
};

}  // namespace banyan::kubernetes
