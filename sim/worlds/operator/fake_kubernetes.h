// FakeKubernetes: as much of an API server, a StatefulSet controller and a kubelet as the operator
// needs. Its pods are whole servers, which start from the ConfigMap and the Secret as real ones do.
//
// Vocabulary   A *volume* is a machine of the world, so a pod keeps its address as long as it keeps
//              its volume. The pods of a Deployment do not run, and count as available.
// Threads      None. Must not outlive its World.
#pragma once

#include "programs/operator/resource.h"
#include "sim/kernel/world.h"

namespace banyan::sim {

class FakeKubernetes {
 public:
  using Object = kubernetes::Object;

  explicit FakeKubernetes(World& world) : world_(world) {}

  HttpResponse answer(const HttpRequest& request);
  // One round of the controller and the kubelet.
  void work();

  // By name.
  const std::map<std::string, Object>& all(const kubernetes::Kind& kind) {
    return objects_[std::string(kind.plural)];
  }
  std::optional<NodeId> volume_of(const std::string& pod) const;
  // Its pod gets another volume when it is created again.
  void lose_volume(const std::string& pod) { lost_.insert(pod); }

 private:
  Object write(Bytes plural, const std::string& name, Object object);
  void end_pod(Object& pod);
  void keep_set(Object& set);
  void create_pod(const Object& set, const std::string& name);
  std::unique_ptr<Node> start_process(Env& env, const std::string& pod);

  World& world_;
  std::map<std::string, std::map<std::string, Object>, std::less<>> objects_;  // by plural and name
  std::map<std::string, NodeId> volumes_;                                      // by pod
  std::set<std::string> lost_;
  int last_number_ = 0;
};

}  // namespace banyan::sim
