#include "programs/dashboard/alerts/message.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/base64.h"
#include "json/writer.h"
#include "programs/dashboard/store/store_place.h"

namespace banyan::dashboard::alerts {
namespace {

constexpr std::size_t kItemsShown = 5;

std::string timestamp(UnixMs time) {
  return fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(static_cast<std::time_t>(time / 1000)),
                     time % 1000);
}

// The lines that follow the headline.
std::string details_of(const Message& message) {
  std::vector<std::string> lines;
  if (message.condition.severity == Severity::none) return "";
  for (const Incident& incident : message.incidents)
    for (const Finding& finding : incident.findings)
      if (finding.sentences() != message.condition.headline)
        lines.push_back((&finding == &incident.cause() ? "" : "- ") + finding.sentences());
  if (const std::size_t count = lines.size(); count > kItemsShown + 1) {
    lines.resize(kItemsShown);
    lines.push_back(fmt::format("The dashboard lists {} more problems.", count - kItemsShown));
  }
  for (const std::string& address : message.condition.lost_primaries)
    lines.push_back(fmt::format("{} was a primary and does not answer.", address));
  if (const std::string remedy =
          message.incidents.empty() ? "" : message.incidents[0].cause().remedy.text();
      !remedy.empty())
    lines.push_back("Remedy: " + remedy);
  return fmt::format("{}", fmt::join(lines, "\n"));
}

void write_alert_incident(json::Writer& out, const Incident& incident) {
  const Finding& cause = incident.cause();
  std::vector<std::string> consequences;
  for (const Finding& finding : std::span(incident.findings).subspan(1))
    consequences.push_back(finding.sentences());
  out.object({{"code", code_name(cause.code)},
              {"subject", cause.subject},
              {"cause", cause.sentences()},
              {"remedy", cause.remedy.text()},
              {"consequences", consequences}});
}

// Slack reads these three characters as markup, and the text includes what servers have said.
std::string escape_for_slack(Bytes text) {
  std::string escaped;
  for (const char c : text)
    escaped += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : Bytes(&c, 1);
  return escaped;
}

std::string webhook_body(const Message& message) {
  const Condition& condition = message.condition;
  const bool is_over = condition.severity == Severity::none;
  const std::string details = details_of(message);
  const std::string text =
      fmt::format("[{}] {}: {}{}{}", is_over ? "RESOLVED" : upper(name_of(condition.severity)),
                  message.deployment, condition.headline, details.empty() ? "" : "\n", details);
  const std::vector<std::string> lost(condition.lost_primaries.begin(),
                                      condition.lost_primaries.end());
  return json::write_object({{"text", escape_for_slack(text)},
                             {"deployment", message.deployment},
                             {"status", is_over ? "resolved" : "firing"},
                             {"severity", name_of(condition.severity)},
                             {"headline", condition.headline},
                             {"lost_primaries", lost},
                             {"problems", message.problems},
                             {"incidents", json::list(message.incidents, write_alert_incident)},
                             {"incident_began", message.began},
                             {"time", message.time}});
}

// The severity is a label, so a new severity is a new alert, and the old one has to be ended.
std::string alertmanager_body(const Message& message) {
  const std::string details = details_of(message);
  const auto write_alert = [&](json::Writer& out, Severity severity, UnixMs end) {
    if (severity == Severity::none) return;
    out.object({{"labels", json::object({{"alertname", "BanyanDeployment"},
                                         {"deployment", message.deployment},
                                         {"severity", name_of(severity)}})},
                {"annotations",
                 json::object({{"summary", message.condition.headline}, {"description", details}})},
                {"startsAt", timestamp(std::min(message.began, message.time))},
                {"endsAt", timestamp(end)}});
  };
  return json::write([&](json::Writer& out) {
    out.begin_array();
    if (message.previous != message.condition.severity)
      write_alert(out, message.previous, message.time);
    write_alert(out, message.condition.severity, message.time + 4 * (kRepeatInterval / 1ms));
    out.end_array();
  });
}

}  // namespace

Result<Receiver> parse_receiver(Receiver::Kind kind, Bytes url) {
  const bool is_printable = std::ranges::all_of(url, [](char c) { return c > ' ' && c < 127; });
  if (!is_printable || (!url.starts_with("http://") && !url.starts_with("https://")))
    return fail("expected a URL that begins with http:// or https:// and has no spaces");
  const Bytes scheme = url.substr(0, url.find("//") + 2);
  url.remove_prefix(scheme.size());
  Bytes host = url.substr(0, url.find_first_of("/?"));
  std::string path(url.substr(host.size()));
  Receiver receiver = {.kind = kind};
  if (const std::size_t at = host.rfind('@'); at != Bytes::npos) {
    TRY(const std::string login, decode_percents(host.substr(0, at)));
    receiver.authorization = "Basic " + to_base64(login);
    host.remove_prefix(at + 1);
  }
  if (host.empty()) return fail("the URL has no host");
  constexpr Bytes kAlertsPath = "/api/v2/alerts";
  if (kind == Receiver::Kind::alertmanager && !path.contains(kAlertsPath)) {
    if (path.ends_with('/')) path.pop_back();
    path += kAlertsPath;
  }
  receiver.url = fmt::format("{}{}{}{}", scheme, host, path.starts_with('/') ? "" : "/", path);
  receiver.name =
      fmt::format("{} {}", kind == Receiver::Kind::webhook ? "webhook" : "Alertmanager", host);
  return receiver;
}

HttpRequest make_request(const Receiver& receiver, const Message& message) {
  const bool is_webhook = receiver.kind == Receiver::Kind::webhook;
  HttpRequest request = {.method = "POST",
                         .url = receiver.url,
                         .headers = {{"Content-Type", "application/json"}},
                         .body = is_webhook ? webhook_body(message) : alertmanager_body(message),
                         .response_bytes_max = std::size_t{1} << 20U};
  if (!receiver.authorization.empty())
    request.headers.push_back({"Authorization", receiver.authorization});
  return request;
}

}  // namespace banyan::dashboard::alerts
