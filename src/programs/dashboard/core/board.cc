#include "programs/dashboard/core/board.h"

#include <fmt/format.h>

#include <optional>

namespace banyan::dashboard {
namespace {

const char* name_of(Node::State state) {
  switch (state) {
    case Node::State::waiting:
      return "waiting";
    case Node::State::up:
      return "up";
    case Node::State::unreachable:
      return "unreachable";
    case Node::State::down:
      return "down";
  }
  return "";
}

// The API has three levels, and marks what is unknown by a field of its own.
const char* name_of(Level level) {
  return level == Level::fine ? "fine" : level == Level::bad ? "bad" : "warn";
}

const char* role_of(const Node& node) {
  if (node.is_sentinel) return "sentinel";
  if (node.facts.is_replica) return "replica";
  return node.heard == 0 ? "unknown" : "primary";
}

void write_proxy(json::Writer& out, const ProxyView& proxy) {
  constexpr std::array kStates = {"waiting", "up", "draining", "down"};
  out.object({{"address", proxy.address},
              {"state", kStates.at(static_cast<std::size_t>(proxy.state))},
              {"clients", proxy.clients},
              {"requests_per_s", proxy.requests_per_s},
              {"error", proxy.error}});
}

void write_site(json::Writer& out, const Facts::Site& site) {
  out.object({{"name", site.name}, {"state", site.state}, {"lag_ms", site.lag_ms}});
}

// A relay listens on no port, so its address is that of its machine. One that acknowledges the
// offset 0, so as not to count as a copy, does not reveal its lag.
void write_relay(json::Writer& out, const Facts::Replica& relay) {
  out.object({{"address", machine_of(relay.address)},
              {"lag_ms", relay.offset == 0 ? std::nullopt : std::optional(relay.lag_ms)}});
}

void write_load(json::Writer& out, const Load& load) {
  for (std::size_t i = 0; i < kMeasureNames.size(); ++i)
    out.member(kMeasureNames.at(i), rounded(load.values.at(i)));
}

// The figures of a node that has never answered are null, not 0.
void write_node(json::Writer& out, const std::string& address, const Node& node, const Load& load) {
  const Facts& facts = node.facts;
  const auto figure = [&](std::int64_t value) {
    return node.heard == 0 ? std::nullopt : std::optional(value);
  };
  out.begin_object();
  out.members({{"address", address},
               {"role", role_of(node)},
               {"state", name_of(node.state)},
               {"since", node.since},
               {"error", node.error},
               {"primary", facts.primary},
               {"linked", facts.is_linked},
               {"loading", facts.is_loading},
               {"memory_max_bytes", figure(facts.memory_max)},
               {"voter", !facts.voter.empty()},
               {"promotable", why_never_promoted(node).empty()},
               {"site", facts.site},
               {"sites", json::list(facts.sites, write_site)},
               {"relays", json::list(facts.relays, write_relay)},
               {"version", facts.version},
               {"zone", facts.zone},
               // Rounded to the minute, because the two clocks never agree to the second.
               {"started", figure((node.heard / 1000 - facts.uptime_s) / 60 * 60'000)}});
  if (const Facts::DataDisk& disk = facts.disk; !disk.status.empty())
    out.members({{"disk_status", disk.status},
                 {"disk_values", disk.values},
                 {"disk_bytes", disk.value_bytes},
                 {"disk_max_bytes", disk.capacity},
                 {"disk_misses_per_s", rounded(load.disk_misses_per_s)},
                 {"disk_wait_us", rounded(load.disk_wait_us)}});
  write_load(out, load);
  out.end_object();
}

void write_group(json::Writer& out, const Group& group, const Activity::Lead& lead, Outage outage) {
  constexpr std::array kOutages = {"none", "writes", "new_clients", "all"};
  const auto write_range = [](json::Writer& to, const auto& range) {
    to.array({range.first, range.second});
  };
  out.object({{"name", group.name},
              {"primary", group.primary},
              {"changed", lead.changed},
              {"former", lead.former},
              {"silent_ms", lead.silent},
              {"outage", kOutages.at(static_cast<std::size_t>(outage))},
              {"nodes", group.nodes},
              {"slots", json::list(group.slots, write_range)}});
}

void write_entry(json::Writer& out, const Activity::Entry& entry, bool shows_keys = false) {
  out.begin_object();
  out.members({{"number", entry.number}, {"time", entry.time}, {"text", entry.text}});
  if (!entry.user.empty()) out.member("user", entry.user);
  if (entry.restore_time != 0) out.member("restore_time", entry.restore_time);
  if (shows_keys && !entry.pattern.empty()) out.member("pattern", entry.pattern);
  out.end_object();
}

// The limit of the memory is 0 unless all primaries have one.
void write_totals(json::Writer& out, const Survey& survey, const Load& total) {
  std::int64_t memory_max = 0;
  bool has_limit = true;
  for (const auto& [address, node] : survey.nodes()) {
    if (node.is_sentinel || node.heard == 0 || node.state == Node::State::down) continue;
    if (node.facts.is_replica) continue;
    memory_max += node.facts.memory_max;
    has_limit &= node.facts.memory_max > 0;
  }
  out.begin_object();
  out.member("memory_max_bytes", has_limit ? memory_max : 0);
  write_load(out, total);
  out.end_object();
}

// An incident names its findings by their places among all.
void write_incident(json::Writer& out, const Incident& incident, const std::vector<Finding>& all) {
  std::vector<std::int64_t> places, remedies;
  for (std::size_t i = 0; i < incident.findings.size(); ++i) {
    const Finding& its = incident.findings[i];
    places.push_back(std::ranges::find_if(all,
                                          [&](const Finding& other) {
                                            return other.code == its.code &&
                                                   other.subject == its.subject;
                                          }) -
                     all.begin());
    if (incident.shows_remedy[i]) remedies.push_back(places.back());
  }
  out.object({{"level", name_of(incident.level)},
              {"unknown", incident.level == Level::unknown},
              {"cause", places.front()},
              {"consequences", std::vector(places.begin() + 1, places.end())},
              {"remedies", remedies}});
}

std::string event(const char* name, const std::string& data) {
  return fmt::format("event: {}\ndata: {}\n\n", name, data);
}

}  // namespace

std::string Board::Summary::write(json::Members more) const {
  return json::write([&](json::Writer& out) {
    out.begin_object();
    out.members({{"kind", kind},
                 {"slots", slots},
                 {"level", level},
                 {"headline", headline},
                 {"problems", problems},
                 {"incidents", incidents},
                 {"totals", totals},
                 {"groups", groups},
                 {"proxies", proxies},
                 {"alerts", alerts}});
    out.members(more);
    out.end_object();
  });
}

void Board::set_own_problem(const std::string& topic, std::string text) {
  own_problems_.erase(topic);
  if (!text.empty()) own_problems_[topic] = std::move(text);
}

Board::Summary Board::summarize(UnixMs now) {
  std::vector<Finding> findings = verdict_.findings;
  for (const auto& [topic, text] : own_problems_)
    findings.push_back({Level::warn, Code::dashboard, "", text});
  std::ranges::stable_sort(findings, std::ranges::greater(), &Finding::level);
  std::map<std::string, UnixMs> problems;
  for (const Finding& each : findings) {
    const auto before = problems_.find(each.text);
    problems[each.text] = before == problems_.end() ? now : before->second;
  }
  problems_ = std::move(problems);
  const auto write_problem = [this](json::Writer& out, const Finding& each) {
    out.object({{"level", name_of(each.level)},
                {"unknown", each.level == Level::unknown},
                {"code", code_name(each.code)},
                {"subject", each.subject},
                {"text", each.text},
                {"evidence", each.evidence},
                {"remedy", each.remedy.text()},
                {"advice", each.remedy.advice},
                {"mendable", !each.remedy.orders.empty()},
                {"since", problems_.at(each.text)}});
  };
  const auto write_numbered_group = [this](json::Writer& out, const auto& entry) {
    write_group(out, entry.second, activity_.lead_of(entry.first),
                outage_of(survey_, entry.second));
  };
  const auto write_placed_incident = [&findings](json::Writer& out, const Incident& incident) {
    write_incident(out, incident, findings);
  };
  constexpr const char* kKinds[] = {"servers", "sentinels", "cluster"};
  return {.kind = kKinds[static_cast<std::size_t>(survey_.kind())],
          .slots = survey_.slots(),
          .level = name_of(verdict_.level),
          .headline = verdict_.headline,
          .problems = json::Fragment(json::list(findings, write_problem)),
          .incidents = json::Fragment(json::list(verdict_.incidents, write_placed_incident)),
          .totals = json::Fragment(
              [this](json::Writer& out) { write_totals(out, survey_, figures_.total()); }),
          .groups = json::Fragment(json::list(survey_.groups(), write_numbered_group)),
          .proxies = json::Fragment(json::list(proxies_, write_proxy)),
          .alerts = alert_receivers_};
}

std::string Board::refresh(UnixMs now, bool has_paused) {
  survey_.conclude(now);
  verdict_ = judge(survey_, {.proxies = proxies_, .findings = balance_findings_});
  if (has_paused && verdict_.level != Level::bad) {
    verdict_.is_searching = true;
    verdict_.headline = "The dashboard has not run for a while, and is asking the servers again.";
  }
  latencies_.forget_silent(survey_);
  figures_.look(survey_, latencies_);
  history_.look(survey_, figures_, now);
  std::string events;
  const std::size_t news = activity_.look(survey_, verdict_, now);
  const auto& entries = activity_.entries();
  for (std::size_t i = entries.size() - news; i < entries.size(); ++i)
    events +=
        event("activity", json::write([&](json::Writer& out) { write_entry(out, entries[i]); }));

  std::vector<json::Fragment> changed;
  std::vector<std::string> gone;
  for (const auto& entry : survey_.nodes()) {
    json::Fragment node([&](json::Writer& out) {
      write_node(out, entry.first, entry.second, figures_.nodes().at(entry.first));
    });
    json::Fragment& before = nodes_[entry.first];
    if (node == before) continue;
    before = std::move(node);
    changed.push_back(before);
  }
  std::erase_if(nodes_, [&](const auto& entry) {
    if (survey_.nodes().contains(entry.first)) return false;
    gone.push_back(entry.first);
    return true;
  });
  Summary summary = summarize(now);
  if (summary == summary_ && changed.empty() && gone.empty()) return events;
  summary_ = std::move(summary);
  return events + event("change", summary_.write({{"nodes", changed}, {"gone", gone}}));
}

std::string Board::deployment() const {
  const auto write_known = [](json::Writer& out, const auto& entry) { out.value(entry.second); };
  return summary_.write({{"nodes", json::list(nodes_, write_known)}});
}

std::string Board::activity(bool shows_keys) const {
  const auto write = [shows_keys](json::Writer& out, const Activity::Entry& entry) {
    write_entry(out, entry, shows_keys);
  };
  return json::write(json::list(activity_.entries(), write));
}

std::string Board::whole() const {
  return event("whole", deployment()) + event("history", activity());
}

}  // namespace banyan::dashboard
