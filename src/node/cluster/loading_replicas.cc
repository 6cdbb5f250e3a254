#include "node/cluster/loading_replicas.h"

#include "node/replication/replication.h"
#include "protocols/cluster/comeback.h"

namespace banyan::node {

void report_loading_replicas(Membership& member, MemberSurvey& survey) {
  Node& node = member.node();
  if (node.replication().guardian().is_restored()) return;  // its data win in any case
  const Instant now = member.now().instant;
  std::vector<replication::Address> addresses;
  std::vector<cluster::LoadSeen> answers;
  for (const auto& [id, other] : member.state().nodes) {
    if (!cluster::may_be_loading(other, member.state(), now)) continue;
    // A replica with a new address reports it only after the load, so its name is tried too.
    for (const std::string& host : {other.address.host, other.labels.hostname}) {
      if (host.empty()) continue;
      addresses.push_back({host, other.address.client_port(node.settings().tls.replication)});
      if (const auto is_loading = survey.is_loading(addresses.back()))
        answers.push_back({id, *is_loading});
    }
  }
  survey.ask(addresses);
  for (const cluster::LoadSeen& answer : answers) member.tell(answer);
}

}  // namespace banyan::node
