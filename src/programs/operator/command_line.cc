#include "programs/operator/command_line.h"

#include <algorithm>

#include "options/parse.h"

namespace banyan::kubernetes {
namespace {

options::Section resource_options(CommandLine& told) {
  return {.title = "The resources",
          .options = {
              {.name = "--image",
               .value = "NAME",
               .help = "The container image for resources that do not specify one.",
               .set = options::store(told.image)},
              {.name = "--cluster-domain",
               .value = "NAME",
               .help = "The domain of the Kubernetes cluster. The default is cluster.local.",
               .set = options::store(told.cluster_domain)},
              {.name = "--namespace",
               .value = "NAME",
               .help = "Manage only the resources of this namespace.",
               .set = options::store(told.space)},
              {.name = "--resource",
               .value = "NAME",
               .help = "Manage only this resource of that namespace, and exit when it is gone.",
               .set = options::store(told.resource)},
          }};
}

options::Section running_options(CommandLine& told) {
  return {
      .title = "The operator itself",
      .options = {
          {.name = "--lease",
           .value = "NAMESPACE/NAME",
           .help = "Act only while holding this Lease, so that several operators can run.",
           .set = options::store(told.lease)},
          {.name = "--metrics",
           .value = "ADDRESS",
           .help =
               "Serve /metrics (for Prometheus), /health and /alive over HTTP at this "
               "address, which is PORT or HOST:PORT. The host 0.0.0.0 includes the IPv6 addresses.",
           .set = options::store_address(told.metrics)},
          {.name = "--apply-definition",
           .value = "FILE",
           .help = "Only update the definition of the kind Banyan from this file, and exit. "
                   "The Helm chart does this before an upgrade.",
           .set = options::store(told.definition_file)},
      }};
}

options::Section api_options(CommandLine& told) {
  return {.title = "The API server (the defaults are those of a pod)",
          .options = {
              {.name = "--server",
               .value = "URL",
               .help = "The URL of the API server.",
               .set = options::store(told.server)},
              {.name = "--token-file",
               .value = "FILE",
               .help = "The token of the service account. It is read for each request.",
               .set = options::store(told.token_file)},
              {.name = "--ca-cert-file",
               .value = "FILE",
               .help = "The certificate authority that has signed the API server's certificate.",
               .set = options::store(told.ca_file)},
          }};
}

options::Program declare_operator(CommandLine& told) {
  return {.name = "banyan-operator",
          .summary = "run groups and clusters on Kubernetes",
          .version = options::version_of("operator"),
          .forms = {"banyan-operator [OPTION...]"},
          .description =
              "The operator creates and changes the servers that the resources of the "
              "kind Banyan describe. /usr/share/doc/banyan/kubernetes.md explains how to "
              "install and use it.",
          .table = {resource_options(told), running_options(told), api_options(told),
                    options::general_options(told.request)}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_operator); }

Result<CommandLine> parse_command_line(options::Words words) {
  CommandLine told;
  TRY_DO(options::parse(declare_operator(told).table, words));
  if (!told.resource.empty() && told.space.empty()) return fail("--resource needs --namespace");
  if (!told.lease.empty() && (std::ranges::count(told.lease, '/') != 1 ||
                              told.lease.starts_with('/') || told.lease.ends_with('/')))
    return fail("--lease needs a namespace and a name, as in banyan-system/banyan-operator");
  return told;
}

}  // namespace banyan::kubernetes
