// The nodes, proxies and machines that do not answer, and the nodes that turn clients away.
#include <algorithm>

#include "operations/rules.h"

namespace banyan::operations {
namespace {

// An outage if the node is a primary that has keys to serve.
Level level_of_refusal(const Survey& survey, const std::string& address) {
  const Group* const group = survey.find_group(address);
  return group != nullptr && group->primary == address && survey.serves_keys(*group) ? Level::bad
                                                                                     : Level::warn;
}

void judge_rejection(const Scene& scene, const std::string& address, const Node& node,
                     Findings& to) {
  const Level level = level_of_refusal(scene.survey, address);
  const std::string evidence =
      node.is_up() ? fmt::format("It has as many as its maxclients of {}.", node.facts.clients_max)
                   : sentence("It reports: " + node.error);
  if (node.is_full())
    return to.push_back({level, Code::clients_full, address,
                         title_of(address, node) + " refuses new connections.", evidence,
                         free_connections(scene, address)});
  if (node.is_up())
    return to.push_back({level,
                         Code::connections_fail,
                         address,
                         title_of(address, node) + " accepts no new connections.",
                         sentence("The error is: " + node.trial_error),
                         {"Correct what the error names: its certificate, its limit on open files, "
                          "or a firewall."}});
  to.push_back({level, Code::node_refuses, address, title_of(address, node) + " refuses commands.",
                evidence,
                node.error.contains("BUSY ") ? end_script(scene, address)
                                             : end_refusal(scene, address, node.error)});
}

void judge_silent_node(const Scene& scene, const std::string& address, const Node& node,
                       Findings& to) {
  const std::string name = title_of(address, node), error = sentence("The error is: " + node.error);
  if (node.state == Node::State::down)
    to.push_back({Level::warn, Code::node_down, address, name + " is down.", error,
                  start_again(scene, {address}, false)});
  else if (node.refuses_login)
    to.push_back({Level::unknown,
                  Code::node_unseen,
                  address,
                  name + " refuses the login from here.",
                  error,
                  {"Check the user and the password of who asks."}});
  else
    to.push_back({Level::unknown,
                  Code::node_unseen,
                  address,
                  name + " cannot be reached from here.",
                  error,
                  {"Check that it runs, its address, and the firewall."}});
}

void judge_proxies(const Scene& scene, std::span<const ProxyView> proxies, Findings& to) {
  std::size_t draining = 0;
  std::set<std::string> down;
  for (const ProxyView& proxy : proxies) {
    draining += proxy.state == ProxyView::State::draining;
    if (proxy.state != ProxyView::State::down) continue;
    down.insert(proxy.address);
    to.push_back({Level::warn, Code::proxy_down, proxy.address,
                  fmt::format("The proxy {} does not answer.", proxy.address),
                  sentence("The error is: " + proxy.error),
                  start_again(scene, {proxy.address}, false)});
  }
  if (proxies.empty() || down.size() + draining < proxies.size()) return;
  Remedy remedy = {draining == 0 ? "Start a proxy." : "Resume a proxy that is draining."};
  for (const ProxyView& proxy : proxies)
    if (proxy.state == ProxyView::State::draining)
      remedy.lines.push_back(scene.platform.cli(proxy.address) + " PROXY RESUME");
  to.push_back({Level::bad, Code::no_proxy, "",
                draining == 0 ? "No proxy answers." : "No proxy is offered to new clients.", "",
                std::move(remedy), std::move(down)});
}

struct MachineState {
  std::vector<std::string> silent = {};
  bool is_alive = false, is_confirmed = false;
};

// One silent program says nothing about its machine. If no node answers at all, the fault is more
// likely that of who asks.
void judge_machines(const Scene& scene, std::span<const ProxyView> proxies, Findings& to) {
  std::map<std::string, MachineState> machines;
  bool is_any_up = false;
  for (const auto& [address, node] : scene.survey.nodes()) {
    MachineState& its = machines[node.machine.empty() ? machine_of(address) : node.machine];
    is_any_up |= node.is_up();
    its.is_alive |= node.is_up() || node.refuses_login || node.state == Node::State::waiting;
    its.is_confirmed |= node.state == Node::State::down;
    its.silent.push_back(address);
  }
  for (const ProxyView& proxy : proxies) {
    MachineState& its = machines[machine_of(proxy.address)];
    its.is_alive |= proxy.state != ProxyView::State::down;
    its.silent.push_back(proxy.address);
  }
  for (const auto& [name, its] : machines) {
    if (!is_any_up || its.is_alive || its.silent.size() < 2) continue;
    Finding& found = to.emplace_back(
        its.is_confirmed
            ? Finding{Level::warn, Code::machine_down, name,
                      fmt::format("The machine {} is down, or none of its programs runs.", name),
                      "", start_again(scene, its.silent, true)}
            : Finding{Level::unknown,
                      Code::machine_unseen,
                      name,
                      fmt::format("The machine {} cannot be reached from here.", name),
                      "",
                      {"Check that it runs, and the firewall."}});
    found.nodes = {its.silent.begin(), its.silent.end()};
  }
}

}  // namespace

std::string title_of(const std::string& address, const Node& node) {
  return (node.is_sentinel ? "Sentinel " : "") + address;
}

void judge_silence(const Scene& scene, std::span<const ProxyView> proxies, Findings& to) {
  judge_machines(scene, proxies, to);
  judge_proxies(scene, proxies, to);
  for (const auto& [address, node] : scene.survey.nodes())
    if (node.turns_clients_away())
      judge_rejection(scene, address, node, to);
    else if (!node.is_up() && node.state != Node::State::waiting)
      judge_silent_node(scene, address, node, to);
}

}  // namespace banyan::operations
