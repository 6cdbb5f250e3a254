#include "programs/dashboard/monitoring_options.h"

#include <fmt/format.h>

#include <algorithm>

#include "programs/dashboard/store/store_place.h"

namespace banyan::dashboard {
namespace {

using alerts::Receiver;

options::Setter add_receiver(std::vector<Receiver>& receivers, Receiver::Kind kind) {
  return [&receivers, kind](const options::Given& given) -> Result<> {
    TRY_IN(Receiver receiver, alerts::parse_receiver(kind, given.value()), std::string(given.name));
    if (std::ranges::count(receivers, receiver.url, &Receiver::url) == 0)
      receivers.push_back(std::move(receiver));
    return {};
  };
}

}  // namespace

options::Section monitoring_options(MonitoringOptions& into) {
  return {.title = "Monitoring",
          .options = {
              {.name = "--alert-webhook",
               .value = "URL",
               .help = "Post alerts to this URL, as JSON that the incoming webhooks of Slack "
                       "accept. The option can be repeated.",
               .set = add_receiver(into.alerts.receivers, Receiver::Kind::webhook)},
              {.name = "--alertmanager",
               .value = "URL",
               .help = "Send alerts to the Alertmanager at this URL. The option can be repeated.",
               .set = add_receiver(into.alerts.receivers, Receiver::Kind::alertmanager)},
              {.name = "--name",
               .value = "NAME",
               .help = "The name of the deployment in alerts. The default is the group or the "
                       "first address in the first URL.",
               .set = options::store(into.alerts.deployment)},
              {.name = "--history-file",
               .value = "FILE",
               .help = "The file for the charts. The default is the file of --store with .history "
                       "added, or dashboard-PORT.history with etcd and ZooKeeper.",
               .set = options::store(into.history_file)},
              {.name = "--proxy-user",
               .value = "NAME",
               .help = "The user with which the dashboard logs in to proxies.",
               .set = options::store(into.proxy_user)},
              {.name = "--proxy-password-file",
               .value = "FILE",
               .help = "A file whose first line is the password for proxies. Without it, a proxy "
                       "that requires a password shows no figures and cannot be drained.",
               .set = options::store(into.proxy_password_file)},
          }};
}

Result<> complete(MonitoringOptions& given, const std::string& store, std::uint16_t port) {
  if (!given.proxy_user.empty() && given.proxy_password_file.empty())
    return fail("--proxy-user needs --proxy-password-file");
  if (given.history_file == store) return fail("--history-file and --store name the same file");
  if (given.history_file.empty())
    given.history_file =
        is_shared(store) ? fmt::format("dashboard-{}.history", port) : store + ".history";
  return {};
}

}  // namespace banyan::dashboard
