#include "programs/dashboard/core/board.h"

#include <fmt/format.h>

#include <functional>

#include "programs/dashboard/core/json.h"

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

const char* name_of(Level level) {
  return level == Level::fine ? "fine" : level == Level::warn ? "warn" : "bad";
}

const char* role_of(const Node& node) {
  if (node.is_sentinel) return "sentinel";
  if (node.facts.is_replica) return "replica";
  return node.heard == 0 ? "unknown" : "primary";
}

// What was never heard is null, never 0.
std::string write_node(const std::string& address, const Node& node) {
  const Facts& facts = node.facts;
  const auto figure = [&](std::int64_t value) {
    return node.heard == 0 ? std::string("null") : std::to_string(value);
  };
  return fmt::format(
      R"({{"address":{},"role":"{}","state":"{}","since":{},"error":{},"primary":{},)"
      R"("linked":{},"loading":{},"behind_bytes":{},"memory_bytes":{},"memory_max_bytes":{},)"
      R"("requests_per_s":{},"clients":{},"keys":{},"version":{},"zone":{},"started":{}}})",
      json_text(address), role_of(node), name_of(node.state), node.since, json_text(node.error),
      json_text(facts.primary), facts.is_linked, facts.is_loading,
      facts.is_replica && node.behind ? std::to_string(*node.behind) : "null", figure(facts.memory),
      figure(facts.memory_max), figure(facts.requests), figure(facts.clients), figure(facts.keys),
      json_text(facts.version), json_text(facts.zone),
      // To the minute, since two clocks never agree on the second.
      figure((node.heard / 1000 - facts.uptime_s) / 60 * 60'000));
}

std::string write_group(const Group& group, const Activity::Lead& lead) {
  const auto write_range = [](const auto& range) {
    return fmt::format("[{},{}]", range.first, range.second);
  };
  return fmt::format(R"({{"name":{},"primary":{},"changed":{},"former":{},"silent_ms":{},)"
                     R"("nodes":{},"slots":{}}})",
                     json_text(group.name), json_text(group.primary), lead.changed,
                     json_text(lead.former), lead.silent, json_list(group.nodes, json_text),
                     json_list(group.slots, write_range));
}

std::string write_entry(const Activity::Entry& entry) {
  return fmt::format(R"({{"number":{},"time":{},"text":{}}})", entry.number, entry.time,
                     json_text(entry.text));
}

// Memory and keys are those of the primaries, which have each key once. Of a node that cannot be
// reached, its last values count, unless others miss it, too.
std::string write_totals(const Survey& survey) {
  std::int64_t requests = 0, clients = 0, memory = 0, memory_max = 0, keys = 0;
  bool has_limit = true, is_known = false;
  for (const auto& [address, node] : survey.nodes()) {
    if (node.is_sentinel || node.heard == 0 || node.state == Node::State::down) continue;
    is_known = true;
    requests += node.facts.requests;
    clients += node.facts.clients;
    if (node.facts.is_replica) continue;
    memory += node.facts.memory;
    memory_max += node.facts.memory_max;
    has_limit &= node.facts.memory_max > 0;
    keys += node.facts.keys;
  }
  const auto figure = [&](std::int64_t value) {
    return is_known ? std::to_string(value) : std::string("null");
  };
  return fmt::format(
      R"({{"requests_per_s":{},"clients":{},"memory_bytes":{},"memory_max_bytes":{},"keys":{}}})",
      figure(requests), figure(clients), figure(memory), has_limit ? memory_max : 0, figure(keys));
}

std::string event(const char* name, const std::string& data) {
  return fmt::format("event: {}\ndata: {}\n\n", name, data);
}

}  // namespace

std::string Board::write_summary(const Verdict& verdict, UnixMs now) {
  std::map<std::string, UnixMs> problems;
  for (const Problem& each : verdict.problems) {
    const auto before = problems_.find(each.text);
    problems[each.text] = before == problems_.end() ? now : before->second;
  }
  problems_ = std::move(problems);
  const auto write_problem = [this](const Problem& each) {
    return fmt::format(R"({{"level":"{}","text":{},"since":{}}})", name_of(each.level),
                       json_text(each.text), problems_.at(each.text));
  };
  constexpr const char* kKinds[] = {"servers", "sentinels", "cluster"};
  return fmt::format(
      R"("kind":"{}","slots":{},"level":"{}","headline":{},"problems":{},"totals":{},"groups":{})",
      kKinds[static_cast<std::size_t>(survey_.kind())], survey_.slots(), name_of(verdict.level),
      json_text(verdict.headline), json_list(verdict.problems, write_problem),
      write_totals(survey_), json_list(survey_.groups(), [this](const auto& entry) {
        return write_group(entry.second, activity_.lead_of(entry.first));
      }));
}

std::string Board::refresh(UnixMs now) {
  survey_.conclude(now);
  history_.look(survey_, now);
  std::string events;
  const std::size_t news = activity_.look(survey_, now);
  const auto& entries = activity_.entries();
  for (std::size_t i = entries.size() - news; i < entries.size(); ++i)
    events += event("activity", write_entry(entries[i]));

  std::vector<std::string> changed, gone;
  for (const auto& [address, node] : survey_.nodes()) {
    std::string text = write_node(address, node);
    std::string& before = nodes_[address];
    if (text == before) continue;
    before = std::move(text);
    changed.push_back(before);
  }
  std::erase_if(nodes_, [&](const auto& entry) {
    if (survey_.nodes().contains(entry.first)) return false;
    gone.push_back(entry.first);
    return true;
  });
  std::string summary = write_summary(judge(survey_), now);
  if (summary == summary_ && changed.empty() && gone.empty()) return events;
  summary_ = std::move(summary);
  return events + event("change", fmt::format(R"({{{},"nodes":{},"gone":{}}})", summary_,
                                              json_list(changed, std::identity()),
                                              json_list(gone, json_text)));
}

std::string Board::deployment() const {
  return fmt::format(R"({{{},"nodes":{}}})", summary_,
                     json_list(nodes_, [](const auto& entry) { return entry.second; }));
}

std::string Board::activity() const { return json_list(activity_.entries(), write_entry); }

std::string Board::whole() const {
  return event("whole", deployment()) + event("history", activity());
}

}  // namespace banyan::dashboard
