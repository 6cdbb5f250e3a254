#include "programs/banyan/doctor/proxies.h"

#include <fmt/format.h>

#include "client/url.h"
#include "operations/judge.h"
#include "programs/banyan/doctor/surroundings.h"
#include "programs/banyan/doctor/target.h"
#include "resp/info_text.h"

namespace banyan::doctor {
namespace {

using operations::Level;

// Returns the URLs of the servers behind a proxy.
std::vector<std::string> urls_in(const Fields& info) {
  std::vector<std::string> urls;
  for (const auto& [name, value] : info)
    if (resp::info_index(name, "origin")) urls.push_back(value);
  return urls;
}

// Returns the URLs of the groups in the slot map. Unlike the proxy's own list, the map includes the
// groups that were added after the proxy had started.
std::vector<std::string> urls_in_map(Loop& loop, const client::Deployment& first) {
  const operations::Survey survey = survey_of(loop, first);
  std::vector<std::string> urls;
  for (const auto& [address, node] : survey.nodes()) {
    if (!node.is_up() || node.is_sentinel || !urls.empty()) continue;
    RemoteServer server(loop, {operations::parse_address(address).value_or(Address()),
                               first.login.user, first.login.password, first.login.is_encrypted});
    const Result<resp::Value> text =
        server.ask({"HGET", std::string(topology::SlotMap::kKey), "map"});
    if (const auto map = topology::parse_slot_map(text ? text->text : ""))
      for (const topology::SlotMap::Group& group : map->groups) urls.push_back(group.url);
  }
  return urls;
}

std::vector<client::Deployment> deployments_at(const std::vector<std::string>& urls,
                                               const client::Deployment& logins) {
  std::vector<client::Deployment> all;
  for (const std::string& url : urls)
    if (Result<client::Deployment> its = client::parse_url(url)) {
      const bool is_encrypted = its->login.is_encrypted;
      its->login = logins.login;
      its->sentinel_login = logins.sentinel_login;
      its->login.is_encrypted = its->sentinel_login.is_encrypted = is_encrypted;
      all.push_back(*std::move(its));
    }
  return all;
}

}  // namespace

std::vector<operations::Finding> ProxyReport::failures_in(const operations::Survey& survey) const {
  std::vector<operations::Finding> all = findings;
  for (operations::Finding& finding : all)
    for (const auto& [address, node] : survey.nodes()) finding.nodes.insert(address);
  return all;
}

// The proxy sends DBSIZE to every primary, so that command fails if any primary is unusable. We ask
// for INFO first, because a failed DBSIZE may cost us the connection, and a proxy that has lost its
// servers may be unable to check a new login.
ProxyReport ask_proxy(Loop& loop, Files& files, RemoteServer& proxy, const std::string& own_url) {
  ProxyReport report;
  const std::string name = proxy.name();
  const Fields info = proxy.info().value_or(Fields());
  CertificateTimes left;
  for (const char* const role : {"server", "ca"})
    if (!field(info, certificate_field(role)).empty())
      left[role] = number(info, certificate_field(role));
  report.warnings = operations::judge_certificates_of_proxy(name, left);
  if (const Result<resp::Value> tried = proxy.ask({"DBSIZE"}); !tried) {
    const bool is_unknown = operations::concerns_login(tried.error().text());
    report.findings.push_back(
        {is_unknown ? Level::unknown : Level::bad,
         operations::Code::proxy_failing,
         name,
         fmt::format(fmt::runtime(is_unknown ? "The proxy {} refuses the login from here."
                                             : "Requests through the proxy {} fail."),
                     name),
         fmt::format("The error is: {}{}", tried.error().text(),
                     tried.error().text().ends_with('.') ? "" : "."),
         {is_unknown ? "Put a password into REDISCLI_AUTH."
                     : "Start the servers that the error names, or correct the URL that the proxy "
                       "has for them."}});
  }
  client::Deployment logins;
  logins.login.user = proxy.access().user;
  logins.login.password = proxy.access().password;
  logins.sentinel_login = logins.login;
  if (const Result<client::Deployment> own = deployment_at(files, own_url)) {
    if (!own->login.password.empty()) logins.login = own->login;
    logins.sentinel_login = own->sentinel_login;
  }
  std::vector<std::string> urls = urls_in(info);
  if (urls.empty()) urls = {own_url};
  report.deployments = deployments_at(urls, logins);
  if (number(info, "proxy_slots") != 0 && !report.deployments.empty())
    if (const auto mapped = urls_in_map(loop, report.deployments.front()); !mapped.empty())
      report.deployments = deployments_at(mapped, logins);
  if (report.deployments.empty() && report.findings.empty())
    report.findings.push_back(
        {Level::unknown,
         operations::Code::question_refused,
         name,
         fmt::format("The proxy {} does not tell which servers it has.", name),
         "",
         {"Give the doctor the address of one of them."}});
  return report;
}

// A proxy may let its servers check the logins of clients. If the servers have the same users as
// the Sentinels, we can therefore log in with the Sentinels' login from the proxy's URL.
Access access_to_proxy(Files& files, const std::string& listener, const std::string& url) {
  Access access = target_of(files, listener).value_or(Target()).access;
  if (access.address.host == "0.0.0.0") access.address.host = "127.0.0.1";
  if (access.address.host == "::") access.address.host = "::1";
  if (const Result<client::Deployment> own = deployment_at(files, url);
      own && access.password.empty()) {
    access.user = own->sentinel_login.user;
    access.password = own->sentinel_login.password;
  }
  return access;
}

Result<client::Deployment> deployment_at(Files& files, const std::string& url) {
  TRY(client::Deployment deployment, client::parse_url(url));
  TRY_DO(client::read_password_files(files, deployment));
  return deployment;
}

}  // namespace banyan::doctor
