// Asks a proxy which servers are behind it, and whether it can use them.
//
// Threads   The calling thread waits. The connections run on `loop`, which another thread runs.
// Failure   What cannot be found out is a finding.
#pragma once

#include "operations/finding.h"
#include "operations/survey.h"
#include "programs/banyan/doctor/remote_server.h"

namespace banyan::doctor {

struct ProxyReport {
  std::vector<client::Deployment> deployments = {};  // one for each group, or the cluster
  std::vector<operations::Finding> findings = {};
  std::vector<operations::Finding> warnings = {};  // which its servers cannot have caused

  // The findings, marked as possible consequences of what is wrong with these servers.
  std::vector<operations::Finding> failures_in(const operations::Survey& survey) const;
};

inline bool is_proxy(const Fields& info) { return info.contains("proxy_pool"); }

// The servers get the logins of `own_url`, if there is one, and otherwise that of the proxy.
ProxyReport ask_proxy(Loop& loop, Files& files, RemoteServer& proxy, const std::string& own_url);
// `listener` and `url` are the values of the proxy's option --listen.
Access access_to_proxy(Files& files, const std::string& listener, const std::string& url);
// Returns the servers of a URL, with the passwords of the files that it names.
Result<client::Deployment> deployment_at(Files& files, const std::string& url);

}  // namespace banyan::doctor
