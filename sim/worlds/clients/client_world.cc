#include "sim/worlds/clients/client_world.h"

#include <fmt/core.h>

#include "base/check.h"
#include "client/router.h"
#include "resp/request_writer.h"
#include "sim/worlds/clients/client_groups.h"

namespace banyan::sim {
namespace {

using namespace client;

constexpr Duration kTrouble = 20s, kHealing = 30s, kCalm = 3s;
constexpr Duration kSlack = 20ms;  // the timer for a deadline may fire late

// One command, or several that are sent together.
struct Call final : Answer {
  void on_reply(Bytes bytes) override {
    ++told;
    replies = bytes;
  }
  void on_failure(const client::Failure& cause) override {
    ++told;
    failure = cause;
  }

  std::uint64_t first = 0, count = 1;  // numbers of its commands
  bool is_write = false, is_cancelled = false, is_over = false;
  bool must_succeed = false;  // it began after the world was healed
  Instant deadline{};
  Router::Ticket ticket;
  int told = 0;
  std::string replies;
  std::optional<client::Failure> failure;
};

class Scenario {
 public:
  Scenario(std::uint64_t seed, bool trace)
      : rng_(seed),
        kind_(static_cast<Kind>(seed % 3)),
        world_(rng_.next(), {.faults = draw_client_network(rng_), .trace = trace}),
        machine_(world_.add_bystander("client")),
        groups_(world_, rng_, kind_) {
    world_.run_for(500ms);
    router_.emplace(world_.env(machine_).main_loop(), groups_.describe(), rng_.next());
  }

  Result<ClientReport> run() {
    go_on(kTrouble, true);
    world_.heal();
    state_changes_ = false;
    go_on(kHealing, false);
    must_succeed_ = true;
    go_on(kCalm, true);
    must_succeed_ = false;
    go_on(12s, false);  // wait for the last deadlines
    for (Call& call : calls_) look_at_end(call);
    if (!failure_.empty()) return fail(fmt::format("{}\n{}", failure_, world_.logs()));
    report_.event_hash = world_.event_hash();
    return report_;
  }

 private:
  using Kind = ClientGroups::Kind;

  // ---- What the client does.

  void go_on(Duration length, bool calls) {
    const Instant end = world_.now() + length;
    while (world_.now() < end && failure_.empty()) {
      world_.run_for(Duration(rng_.between(1'000, 10'000)));
      if (state_changes_ && rng_.chance(0.01)) report_.changes += groups_.change_something();
      report_.changes += groups_.replace_the_dead();
      if (calls && rng_.chance(0.7)) start();
      if (rng_.chance(0.05) && !calls_.empty()) cancel(calls_[rng_.below(calls_.size())]);
      look();
    }
  }

  void start() {
    Call& call = calls_.emplace_back();
    call.is_write = rng_.chance(0.5);
    call.must_succeed = must_succeed_;
    // In a cluster, a client that sends several commands looks at the replies itself.
    call.count = kind_ != Kind::cluster && rng_.chance(0.2) ? 1 + rng_.below(5) : 1;
    call.first = last_number_ + 1;
    last_number_ += call.count;
    Command command{
        .replies = static_cast<std::uint32_t>(call.count),
        .is_readonly = !call.is_write,
        .blocks = rng_.chance(0.1),
        .from = call.is_write || !rng_.chance(0.2) ? ReadFrom::primary : ReadFrom::nearest,
        .timeout = must_succeed_ ? 5s : Duration(rng_.between(5'000, 3'000'000))};
    const std::string& tag = groups_.tag_of(rng_.below(ClientGroups::kSlotsInUse));
    for (std::uint64_t i = 0; i < call.count; ++i) {
      const std::string key = fmt::format("{}:{}", tag, call.first + i);
      if (call.is_write)
        resp::append_command(command.bytes, {"SET", key, "x"});
      else
        resp::append_command(command.bytes, {"GET", key});
    }
    command.place = router_->place_of(tag);
    call.deadline = world_.now() + command.timeout;
    call.ticket = router_->start(std::move(command), call);
    router_->flush();
  }

  void cancel(Call& call) {
    if (call.told > 0 || call.must_succeed) return;
    call.is_cancelled = true;
    router_->cancel(call.ticket);
  }

  // ---- What must hold.

  void complain(const Call& call, const std::string& what) {
    if (failure_.empty())
      failure_ =
          fmt::format("call {} ({}): {}{}", call.first, call.is_write ? "write" : "read", what,
                      call.failure ? "; it failed: " + call.failure->error.describe() : "");
  }

  void look() {
    for (Call& call : calls_) {
      if (call.is_over) continue;
      if (call.told == 0 && !call.is_cancelled && world_.now() > call.deadline + kSlack)
        return complain(call, "has not ended by its deadline");
      if (call.told == 0) continue;
      call.is_over = true;
      if (call.is_cancelled) return complain(call, "got a result after it was cancelled");
      if (call.must_succeed && call.failure)
        return complain(call, "failed though nothing is wrong");
      look_at_reply(call);
    }
  }

  void look_at_reply(const Call& call) {
    if (call.failure) {
      ++(call.failure->may_have_run ? report_.failed_perhaps_run : report_.failed_unrun);
      return;
    }
    ++report_.answered;
    Bytes rest = call.replies;
    for (std::uint64_t i = 0; i < call.count; ++i) {
      const std::string number = std::to_string(call.first + i);
      const std::string expected = fmt::format("${}\r\n{}\r\n", number.size(), number);
      if (rest.starts_with('-')) {  // this one of the commands has not run
        rest.remove_prefix(rest.find('\n') + 1);
        continue;
      }
      if (!rest.starts_with(expected))
        return complain(call, fmt::format("got the reply '{}'", rest.substr(0, 40)));
      rest.remove_prefix(expected.size());
    }
    if (!rest.empty()) complain(call, "got too many replies");
  }

  void look_at_end(const Call& call) {
    if (call.told > 1) complain(call, fmt::format("ended {} times", call.told));
    if (call.told == 0 && !call.is_cancelled) complain(call, "never ended");
    if (!call.is_write) return;
    Bytes rest = call.replies;
    for (std::uint64_t number = call.first; number < call.first + call.count; ++number) {
      const auto found = groups_.truth().runs.find(number);
      const unsigned runs = found == groups_.truth().runs.end() ? 0 : found->second;
      if (runs > 1) complain(call, fmt::format("has run {} times", runs));
      if (call.failure && !call.failure->may_have_run && runs > 0)
        complain(call, "has run, although it was reported as not run");
      if (call.told == 0 || call.failure) continue;
      const bool was_refused = rest.starts_with('-');
      rest.remove_prefix(std::min(rest.size(), rest.find('\n') + 1));
      if (!was_refused) rest.remove_prefix(std::min(rest.size(), rest.find('\n') + 1));
      if (runs != (was_refused ? 0U : 1U)) complain(call, "has a reply, and has not run");
    }
  }

  Rng rng_;
  const Kind kind_;
  World world_;
  const NodeId machine_;
  ClientGroups groups_;
  std::optional<Router> router_;
  std::deque<Call> calls_;
  std::uint64_t last_number_ = 0;
  bool state_changes_ = true, must_succeed_ = false;
  std::string failure_;
  ClientReport report_;
};

}  // namespace

Result<ClientReport> run_client_world(std::uint64_t seed, bool trace) {
  return Scenario(seed, trace).run();
}

}  // namespace banyan::sim
