#include "sim/worlds/cluster/key_migration_world.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "base/check.h"
#include "base/number.h"
#include "base/overloaded.h"
#include "protocols/migration/key_migration.h"
#include "resp/request_parser.h"
#include "sim/kernel/faults.h"
#include "sim/worlds/sentinel/sentinel_wires.h"

namespace banyan::sim {
namespace {

using namespace migration;

constexpr HostId kSource = 1, kTarget = 2;
constexpr int kRounds = 20;
constexpr UnixMs kEpochMs = 1'700'000'000'000;

using Data = std::map<std::string, KeyCopy>;

std::vector<Words> split_commands(Bytes text) {
  std::vector<Words> commands;
  resp::RequestParser parser;
  std::vector<Bytes> words;
  while (!text.empty()) {
    words.clear();
    CHECK(parser.parse(text, {}, words) == resp::RequestParser::Outcome::command);
    commands.emplace_back(words.begin(), words.end());
    text.remove_prefix(parser.consumed());
  }
  return commands;
}

class Target final : public Service {
 public:
  Target(Wires& wires, Rng& rng) : wires_(wires), rng_(rng) {}

  void on_words(WireId wire, const Words& words) override {
    const bool is_ok = words[0] == "RESTORE" ? restore(words) : !refuses_database;
    wires_.answer(wire,
                  resp::Value::of_text(is_ok ? resp::Value::Kind::simple : resp::Value::Kind::error,
                                       is_ok ? "OK" : "ERR refused"));
  }
  void on_wire_closed(WireId) override {}

  Data data;
  double refusal = 0;
  bool refuses_database = false;

 private:
  bool restore(const Words& words) {
    const auto has = [&](const char* option) {
      return std::ranges::find(words, option) != words.end();
    };
    if (rng_.chance(refusal) || (data.contains(words[1]) && !has("REPLACE"))) return false;
    if (refuses_database) return true;  // it went into another one
    data.erase(words[1]);
    if (!has("ABSTTL")) data[words[1]] = {.key = words[1], .payload = words[3]};
    return true;
  }

  Wires& wires_;
  Rng& rng_;
};

// One MIGRATE after the other, each with keys of its own.
class Scenario {
 public:
  Scenario(std::uint64_t seed, bool trace)
      : rng_(seed), scheduler_(trace), wires_(scheduler_, rng_, 3), target_(wires_, rng_) {
    wires_.serve(kTarget, target_);
    scheduler_.run_next(Instant(1000s));
  }

  Result<KeyMigrationReport> run() {
    for (round_ = 1; round_ <= kRounds && failure_.empty(); ++round_) {
      const bool is_calm = round_ == kRounds;
      draw_trouble(is_calm);
      begin();
      const Instant limit = scheduler_.now() + 60s;
      while (!core_->is_over() && failure_.empty()) {
        step(is_calm);
        if (scheduler_.now() > limit) failure_ = "MIGRATE does not end";
      }
      look();
      if (is_calm && !error_.empty()) failure_ = "MIGRATE fails though nothing is wrong: " + error_;
    }
    if (!failure_.empty()) return fail(fmt::format("round {}: {}", round_ - 1, failure_));
    report_.event_hash = scheduler_.hash();
    return report_;
  }

 private:
  void draw_trouble(bool is_calm) {
    wires_.heal();
    wires_.freeze(kTarget, 0us);
    wires_.set_delay_mean(is_calm ? Duration(500us) : draw_exponential(rng_, 5ms));
    target_.refusal = !is_calm && rng_.chance(0.3) ? rng_.unit() * 0.5 : 0;
    target_.refuses_database = !is_calm && rng_.chance(0.1);
  }

  void begin() {
    source_.clear();
    target_.data.clear();
    expected_.clear();
    error_.clear();
    std::vector<KeyCopy> copies;
    for (int i = rng_.between(1, 5) > 4 ? 30 : 4; i > 0; --i) {
      const std::string key = fmt::format("{}.{}", round_, i);
      write(key);
      copies.push_back(source_.at(key));
    }
    const std::int64_t database = target_.refuses_database ? 1 : 0;
    core_.emplace(Request{.database = database, .timeout = 1s}, std::move(copies));
    last_progress_ = scheduler_.now();
    wire_ = 0;
    wires_.connect(kSource, kTarget,
                   {.on_connected =
                        [this, round = round_](WireId wire) {
                          if (round != round_ || core_->is_over())
                            return wires_.close(wire, kSource);
                          wire_ = wire;
                          tell(Connected{});
                        },
                    .on_closed =
                        [this, round = round_] {
                          if (round == round_) tell(Disconnected{});
                        },
                    .on_value =
                        [this, round = round_](const resp::Value& reply) {
                          if (round != round_) return;
                          last_progress_ = scheduler_.now();
                          tell(Replied{reply.is_error() ? reply.text : ""});
                        }});
  }

  UnixMs wall() const { return kEpochMs + scheduler_.now().time_since_epoch() / 1ms; }

  void step(bool is_calm) {
    const Instant end = scheduler_.now() + 1ms;
    while (scheduler_.run_next(end)) continue;
    if (!core_->is_over() && rng_.chance(0.5)) run_client();
    if (!is_calm && rng_.chance(0.002)) wires_.cut(kSource, kTarget);
    if (!is_calm && rng_.chance(0.002)) wires_.cut(kTarget, kSource);
    if (!is_calm && rng_.chance(0.002)) wires_.freeze(kTarget, draw_exponential(rng_, 500ms));
    if (!is_calm && wire_ != 0 && rng_.chance(0.002)) wires_.close(wire_, kTarget);
    Actions actions;
    core_->tick(last_progress_, scheduler_.now(), actions);
    carry_out(actions);
  }

  // ---- The driver.
  void tell(const Event& event) {
    Actions actions;
    core_->on(event, wall(), actions);
    carry_out(actions);
  }

  void carry_out(const Actions& actions) {
    for (const Action& action : actions)
      std::visit(overloaded{
                     [&](const Send& a) {
                       for (Words& words : split_commands(a.commands))
                         wires_.ask(wire_, std::move(words));
                     },
                     [](const Build&) { CHECK(false); },  // no key is large
                     [&](const Compare& a) { compare(a.key); },
                     [&](const Over& a) {
                       error_ = a.error;
                       report_.failed += a.error.empty() ? 0 : 1;
                       if (wire_ != 0) wires_.close(wire_, kSource);
                     },
                 },
                 action);
  }

  void compare(const std::string& key) {
    const auto found = source_.find(key);
    const KeyCopy present =
        found == source_.end() ? KeyCopy{.key = key, .is_gone = true} : found->second;
    Actions actions;
    if (core_->on_present(&present, wall(), actions)) {
      source_.erase(key);
      moved_.insert(key);
      ++report_.moved;
    } else {
      ++report_.resent;
    }
    carry_out(actions);
  }

  // ---- Clients.
  void write(const std::string& key) {
    expected_[key] = std::to_string(++last_value_);
    // A key that has moved is written where it is.
    Data& data = moved_.contains(key) ? target_.data : source_;
    data[key] = {.key = key, .payload = expected_[key]};
  }

  void run_client() {
    auto chosen = expected_.begin();
    std::advance(chosen, rng_.below(expected_.size()));
    const std::string key = chosen->first;
    look_at(key);
    if (rng_.chance(0.3)) write(key);
    if (rng_.chance(0.05) && !moved_.contains(key)) {
      source_.erase(key);
      expected_[key].clear();
    }
  }

  // While a key is being moved it is served by the source, whether it exists or not.
  void look_at(const std::string& key) {
    const Data& data = moved_.contains(key) ? target_.data : source_;
    const auto found = data.find(key);
    const std::string value = found == data.end() ? "" : found->second.payload;
    if (value != expected_[key] && failure_.empty())
      failure_ = fmt::format("{} has the value '{}' in place of '{}'", key, value, expected_[key]);
  }

  void look() {
    for (const auto& [key, value] : std::map(expected_)) look_at(key);
  }

  Rng rng_;
  Scheduler scheduler_;
  Wires wires_;
  Target target_;
  Data source_;
  std::map<std::string, std::string> expected_;  // empty: deleted
  std::set<std::string> moved_;                  // the target serves them
  std::optional<KeyMigration> core_;
  WireId wire_ = 0;
  Instant last_progress_{};
  std::uint64_t last_value_ = 0;
  int round_ = 0;
  std::string error_, failure_;
  KeyMigrationReport report_;
};

}  // namespace

Result<KeyMigrationReport> run_key_migration_world(std::uint64_t seed, bool trace) {
  return Scenario(seed, trace).run();
}

}  // namespace banyan::sim
