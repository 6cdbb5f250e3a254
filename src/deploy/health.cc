#include "deploy/health.h"

#include "deploy/cluster_view.h"

namespace banyan::deploy {
namespace {

constexpr UnixMs kNow = 1;  // a view is a single moment

operations::Survey begin_with_group(const View& view) {
  client::Origin sentinels{.servers = {}, .sentinel_group = view.description.group_name}, servers;
  for (const Seen& member : view.members)
    if (member.is_sentinel || member.facts.is_replica || !member.facts.replicas.empty() ||
        !view.description.has_sentinels)
      if (const auto address = operations::parse_address(surveyed_address(view, member)))
        (member.is_sentinel ? sentinels : servers).servers.push_back(*address);
  client::Deployment given;
  given.login.is_encrypted = view.description.tls.has_value();
  if (view.description.has_sentinels) given.origins.push_back(sentinels);
  if (!servers.servers.empty()) given.origins.push_back(servers);
  return operations::Survey(given);
}

operations::Survey begin_with_cluster(const View& view) {
  client::Deployment given = {.origins = {}, .is_cluster = true};
  given.login.is_encrypted = view.description.tls.has_value();
  operations::Survey survey(given);
  const Seen* const teller = teller_of(view);
  if (teller == nullptr) return survey;
  std::vector<operations::ClusterNode> nodes = teller->known;
  std::erase_if(nodes, [&](const operations::ClusterNode& node) {  // ghosts at a member's address
    return member_by_id(view, node.id) == nullptr &&
           (node.is_joining || first_where(view, [&](const Seen& member) {
                                 return member.is_up() &&
                                        surveyed_address(view, member) == node.address;
                               }) != nullptr);
  });
  survey.on_cluster_nodes(surveyed_address(view, *teller), nodes, kNow);
  return survey;
}

}  // namespace

std::string surveyed_address(const View& view, const Seen& member) {
  if (!view.description.is_cluster) {
    const bool is_named_by_ip =
        first_where(view, [&](const Seen& other) {
          return other.watch() != nullptr && std::ranges::count(other.watch()->all(), member.reach,
                                                                &operations::Watched::address) > 0;
        }) != nullptr;
    return is_named_by_ip ? member.reach : member.address();
  }
  const Seen* const teller = teller_of(view);
  const operations::ClusterNode* const node =
      teller == nullptr ? nullptr : node_at(*teller, member.self.id);
  return node == nullptr || node->address.empty() ? member.reach : node->address;
}

operations::Survey survey_of(const View& view) {
  operations::Survey survey =
      view.description.is_cluster ? begin_with_cluster(view) : begin_with_group(view);
  // The survey takes only the reports of nodes that it knows, and each round may add some.
  for (int round = 0; round < 3; ++round) {
    for (const Seen& member : view.members) {
      const std::string address = surveyed_address(view, member);
      survey.on_machine(address, member.machine, member.host);
      if (!member.is_up()) {
        survey.on_failure(address, member.error, kNow, member.refuses_login);
        continue;
      }
      survey.on_info(address, member.facts, kNow);
      survey.on_report(address, member, kNow);
    }
    survey.conclude(kNow);
  }
  survey.give_up_waiting("it does not answer as a member", kNow);
  return survey;
}

}  // namespace banyan::deploy
