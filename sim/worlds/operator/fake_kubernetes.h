// FakeKubernetes: the controllers and the kubelet around a FakeApi. Its pods are whole servers,
// which start from the ConfigMap and the Secret as real ones do.
//
// Vocabulary   A *volume* is a machine of the world, so a pod keeps its address as long as it keeps
//              its claim. The pods of a Deployment do not run, and count as available. The address
//              of a Service is that of a server to which it leads.
// Threads      None. Must not outlive its World.
#pragma once

#include "programs/operator/resource.h"
#include "sim/kernel/world.h"
#include "sim/worlds/operator/fake_api.h"

namespace banyan::sim {

class FakeKubernetes : public FakeApi {
 public:
  explicit FakeKubernetes(World& world) : world_(world) {}

  // One round of the controllers and the kubelet.
  void work();
  std::optional<NodeId> volume_of(const std::string& pod) const;
  // The volume takes no more bytes until its claim is enlarged.
  void fill_volume(const std::string& pod);

 private:
  void keep_pods();
  void keep_claims();
  void keep_set(const Object& set);
  void keep_service(const Object& service);
  void create_pod(const Object& set, const std::string& name);
  std::unique_ptr<Node> start_process(Env& env, const std::string& pod);

  World& world_;
  std::map<std::string, NodeId> volumes_;          // by pod
  std::set<std::string> ending_;                   // pods that have got their signal
  kubernetes::Texts secret_files_, config_files_;  // as the kubelet has last seen them
  int volumes_made_ = 0;
};

}  // namespace banyan::sim
