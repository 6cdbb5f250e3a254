// The client of the world `operator`. It writes to whichever server is the primary, and remembers
// the keys that were acknowledged.
//
// Threads   None. Its functions wait, so only scripts of the stage may call them.
#pragma once

#include "deploy/wire.h"
#include "sim/kernel/stage.h"
#include "sim/worlds/operator/fake_kubernetes.h"

namespace banyan::sim {

class OperatorClient {
 public:
  OperatorClient(Stage& stage, FakeKubernetes& kubernetes, NodeId machine)
      : stage_(stage), kubernetes_(kubernetes), machine_(machine) {}

  // A wire that sends nothing if `may_send` says no.
  deploy::Wire make_wire(const std::function<bool()>& may_send);
  deploy::Wire::Replies call(const std::string& address, std::vector<client::Words> commands);
  std::vector<std::string> servers();
  std::string address_of(const std::string& pod) const;
  std::string password_in(const std::string& secret);

  void write_key();
  // Fails the play unless all acknowledged keys are there, or at least a new one is taken.
  void check_writes(bool may_be_lost);

  bool is_writing = true;

 private:
  std::optional<resp::Value> ask_primary(const client::Words& words);

  Stage& stage_;
  FakeKubernetes& kubernetes_;
  const NodeId machine_;
  std::string target_;
  int last_key_ = 0;
  std::vector<std::string> acknowledged_;
};

}  // namespace banyan::sim
