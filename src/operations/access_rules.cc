// What keeps new connections out although the open ones work: certificates and passwords.
#include <algorithm>

#include "base/amounts.h"
#include "operations/judge.h"
#include "operations/rules.h"

namespace banyan::operations {
namespace {

constexpr std::int64_t kDayS = 86'400;
// Tools renew a certificate of 90 days when 30 are left. They get an hour for that.
constexpr std::int64_t kWarningS = 30 * kDayS - 3'600;

Remedy renew(const Platform* platform) {
  if (platform != nullptr && platform->is_kubernetes())
    return {"Renew the certificate in the Secret. The pods load it within a few minutes."};
  if (platform != nullptr && platform->is_described())
    return {
        "Renew the files that the description names on each machine. They are loaded within a "
        "minute."};
  return {"Renew the certificate, replace its file, and send SIGHUP to the programs that use it."};
}

Finding expired(const std::string& address, Bytes title, std::string evidence, Remedy remedy) {
  return {Level::warn,
          Code::certificate_expired,
          address,
          fmt::format("A certificate of {} has expired.", title),
          std::move(evidence),
          std::move(remedy)};
}

void judge_times(const Platform* platform, const std::string& address, Bytes title,
                 const CertificateTimes& left, Findings& to) {
  const auto first = std::ranges::min_element(left, {}, &CertificateTimes::value_type::second);
  if (first == left.end() || first->second >= kWarningS) return;
  const std::string file =
      first->first == "server" ? "tls-cert-file" : fmt::format("tls-{}-cert-file", first->first);
  Remedy remedy = renew(platform);
  if (first->first == "ca")
    remedy.advice += " If that CA has been replaced, remove it from the file instead.";
  if (first->second == 0)
    return to.push_back(expired(
        address, title,
        fmt::format("It is in its {}. Open connections go on, but no new one can use it.", file),
        remedy));
  to.push_back({Level::warn, Code::certificate_expiring, address,
                fmt::format("A certificate of {} expires within 30 days.", title),
                fmt::format("The one in its {} has less than {} left.", file,
                            counted(first->second / kDayS + 1, "day")),
                remedy});
}

bool refuses_password(const Node& node) {
  return node.refuses_login && (node.error.contains("WRONGPASS") || node.error.contains("NOAUTH"));
}

// Returns the users that have a password on the primary which none of these replicas accepts.
std::vector<std::string> users_with_own_password(const Node& primary,
                                                 const std::vector<const Node*>& replicas) {
  std::vector<std::string> names;
  for (const auto& [name, line] : primary.report.users) {
    const auto is_own = [&](const std::string& word) {
      return word.starts_with('#') && std::ranges::all_of(replicas, [&](const Node* replica) {
               const auto its = replica->report.users.find(name);
               return its != replica->report.users.end() && its->second.contains(" on ") &&
                      !its->second.contains(word) && !its->second.contains(" nopass");
             });
    };
    if (line.contains(" on ") && std::ranges::any_of(words_in(line), is_own)) names.push_back(name);
  }
  return names;
}

}  // namespace

std::vector<Finding> judge_certificates_of_proxy(const std::string& address,
                                                 const CertificateTimes& left) {
  Findings found;
  judge_times(nullptr, address, "the proxy " + address, left, found);
  return found;
}

// A node that cannot be asked any longer is known by the error of the handshake.
void judge_certificates(const Scene& scene, std::span<const ProxyView> proxies, Findings& to) {
  constexpr Bytes kSign = "certificate has expired";
  for (const auto& [address, node] : scene.survey.nodes())
    if (node.is_up())
      judge_times(&scene.platform, address, title_of(address, node), node.facts.certificates, to);
    else if (node.error.contains(kSign))
      to.push_back(expired(address, title_of(address, node), "", renew(&scene.platform)));
  for (const ProxyView& proxy : proxies) {
    const std::string title = "the proxy " + proxy.address;
    judge_times(&scene.platform, proxy.address, title, proxy.certificates, to);
    if (proxy.error.contains(kSign))
      to.push_back(expired(proxy.address, title, "", renew(&scene.platform)));
  }
}

// Who is connected to all servers compares their users. Who connects only now is refused by one
// side.
void judge_passwords(const Scene& scene, const Group& group, Findings& to) {
  if (group.primary.empty()) return;
  const Node& primary = scene.node(group.primary);
  std::set<std::string> nodes = {group.primary, users_of(group)};
  std::vector<const Node*> accepting;
  std::size_t refusing = 0;
  for (const std::string& address : group.nodes) {
    const Node& node = scene.node(address);
    if (address == group.primary || !(node.is_up() || refuses_password(node))) continue;
    nodes.insert(address);
    node.is_up() ? accepting.push_back(&node) : void(++refusing);
  }
  if (accepting.empty() == (refusing == 0)) return;
  const std::vector<std::string> names = primary.is_up() && refusing == 0
                                             ? users_with_own_password(primary, accepting)
                                             : std::vector<std::string>();
  const bool has_passwords = std::ranges::any_of(
      primary.report.users, [](const auto& user) { return user.second.contains(" #"); });
  const bool is_one_sided =
      refusing == 0 ? refuses_password(primary) : primary.is_up() && has_passwords;
  if (names.empty() && !is_one_sided) return;
  Remedy remedy = {
      "Passwords are not replicated. Either change it back on the primary, or set it on the "
      "replicas too, and in the masterauth of all servers and the auth-pass of the Sentinels if "
      "they log in with it."};
  to.push_back(
      {Level::warn, Code::password_differs, group.primary,
       fmt::format("A password seems to have been changed only on the primary {}.", group.primary),
       !names.empty()
           ? fmt::format("It has one for {} that its replicas lack.", fmt::join(names, " and "))
       : refusing == 0 ? "It refuses the login from here, which its replicas accept."
                       : "It accepts the login from here, which its replicas refuse.",
       std::move(remedy), std::move(nodes)});
}

}  // namespace banyan::operations
