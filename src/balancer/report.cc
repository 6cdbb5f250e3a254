#include "balancer/report.h"

#include "json/reader.h"

namespace banyan::balancer {
namespace {

constexpr std::array<Bytes, 4> kStateNames = {"proposed", "running", "done", "stopped"};

template <class Enum>
Enum named(std::span<const Bytes> names, Bytes name, Enum otherwise) {
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? otherwise : static_cast<Enum>(found - names.begin());
}

void write_decision(json::Writer& out, const Decision& decision) {
  out.object({{"time", decision.time},
              {"state", kStateNames.at(static_cast<std::size_t>(decision.state))},
              {"action", decision.action},
              {"reason", decision.reason},
              {"effect", decision.effect}});
}

void write_finding(json::Writer& out, const operations::Finding& finding) {
  out.object({{"code", code_name(finding.code)},
              {"subject", finding.subject},
              {"text", finding.text},
              {"evidence", finding.evidence},
              {"advice", finding.remedy.advice}});
}

}  // namespace

std::vector<Decision> without_running(std::vector<Decision> decisions) {
  for (Decision& each : decisions)
    if (each.state == Decision::State::running) {
      each.state = Decision::State::stopped;
      each.effect = "The balancer was stopped or replaced, so the effect was not measured.";
    }
  return decisions;
}

void write_report(json::Writer& out, const Report& report) {
  const auto in_seconds = [](Duration time) { return static_cast<std::int64_t>(time / 1s); };
  out.object({{"mode", kModeNames.at(static_cast<std::size_t>(report.mode))},
              {"activity", report.activity},
              {"shardsNeeded", report.shards_needed},
              {"secondsUntilFull", report.time_until_full.transform(in_seconds)},
              {"decisions", json::list(report.decisions, write_decision)},
              {"findings", json::list(report.findings, write_finding)}});
}

Report read_report(const resp::Value& json) {
  using json::member;
  Report report{.mode = named(kModeNames, member(json, "mode").text, Mode::off),
                .activity = member(json, "activity").text,
                .shards_needed = static_cast<int>(member(json, "shardsNeeded").integer)};
  if (const resp::Value& seconds = member(json, "secondsUntilFull"); !seconds.is_null())
    report.time_until_full =
        std::chrono::seconds(std::clamp<std::int64_t>(seconds.integer, 0, INT32_MAX));
  for (const resp::Value& each : member(json, "decisions").items)
    report.decisions.push_back(
        {member(each, "time").integer,
         named(kStateNames, member(each, "state").text, Decision::State::stopped),
         member(each, "action").text, member(each, "reason").text, member(each, "effect").text});
  for (const resp::Value& each : member(json, "findings").items)
    if (const auto code = operations::code_named(member(each, "code").text))
      report.findings.push_back({operations::Level::warn,
                                 *code,
                                 member(each, "subject").text,
                                 member(each, "text").text,
                                 member(each, "evidence").text,
                                 {member(each, "advice").text}});
  return report;
}

}  // namespace banyan::balancer
