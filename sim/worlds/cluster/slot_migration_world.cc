#include "sim/worlds/cluster/slot_migration_world.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>

#include "base/overloaded.h"
#include "protocols/cluster/migration_source.h"
#include "sim/kernel/faults.h"
#include "sim/worlds/sentinel/sentinel_wires.h"

namespace banyan::sim {
namespace {

using namespace cluster::slot_migration;
using cluster::SlotMigration;
using resp::Value;

constexpr HostId kSource = 1, kTarget = 2, kReplica = 3;
constexpr int kKeys = 20;
constexpr Duration kTurn = 1ms;
constexpr Duration kNodeTimeout = 3s;
constexpr int kMigrations = 6;
constexpr Duration kPauseSlack = 10ms;  // a turn, and what is frozen is no writer

using Data = std::map<int, std::uint64_t>;  // of the slots, by key
struct Write {
  int key = 0;
  std::uint64_t value = 0;
};

std::string digest_of(const Data& data) {
  std::string digest = "d";
  for (const auto& [key, value] : data) digest += fmt::format(" {}={}", key, value);
  return digest;
}

// The target, which answers CLUSTER SYNCSLOTS, and its replica.
class Target final : public Service {
 public:
  Target(Wires& wires, Rng& rng) : has_replica(rng.chance(0.7)), wires_(wires) {}

  void on_words(WireId wire, const Words& words) override {
    if (words[0] == "SET") {
      if (wire != source_) return answer(wire, Value::Kind::error, "ERR not importing");
      data[std::stoi(words[1])] = std::stoull(words[2]);
      ++writes_;
      return answer(wire, Value::Kind::simple, "OK");
    }
    if (words[0] == "BANYAN.CUSTODY")
      return wires_.later(kTarget, kTurn, [=, this, writes = writes_] {
        await_replica(wire, words.size() > 3 ? std::stoull(words[3]) : writes, std::stoi(words[2]));
      });
    if (words[2] == "IMPORT") {
      if (source_ != 0) return answer(wire, Value::Kind::error, "TRYAGAIN not empty yet");
      source_ = wire;
      return answer(wire, Value::Kind::simple, cluster::slot_migration::kAcceptedWithChecksum);
    }
    if (wire != source_) return answer(wire, Value::Kind::error, "ERR not importing");
    if (words[2] == "CHECKSUM") return answer(wire, Value::Kind::bulk, digest_of(data));
    if (words[2] == "READY") expects = true;
    if (words[2] == "SERVE") return void(asks_if_served_ = true);
    answer(wire, Value::Kind::simple, "OK");
  }
  void on_wire_closed(WireId wire) override {
    if (wire == source_ && !serves) forget();
  }

  void forget() {
    data.clear();
    source_ = 0;
    expects = serves = asks_if_served_ = false;
    writes_ = replicated_ = 0;
  }
  void claim() {
    serves = true;
    if (asks_if_served_) answer(source_, Value::Kind::simple, "OK");
  }
  void replicate() {
    if (wires_.is_awake(kTarget) && wires_.is_awake(kReplica) && wires_.is_whole(kTarget, kReplica))
      replicated_ = writes_;
  }
  bool is_replicated() const { return replicated_ == writes_; }

  Data data;
  const bool has_replica;
  bool expects = false, serves = false;

 private:
  void answer(WireId wire, Value::Kind kind, Bytes text) {
    wires_.answer(wire, Value::of_text(kind, text));
  }
  void await_replica(WireId wire, std::uint64_t writes, int tries) {
    if (!has_replica || replicated_ >= writes)
      return wires_.answer(wire, Value::of_integer(static_cast<std::int64_t>(writes)));
    if (tries == 0) return answer(wire, Value::Kind::error, "TRYAGAIN The replica lags.");
    wires_.later(kTarget, kTurn, [=, this] { await_replica(wire, writes, tries - 1); });
  }

  Wires& wires_;
  WireId source_ = 0;  // the connection that imports; 0: none
  std::uint64_t writes_ = 0, replicated_ = 0;
  bool asks_if_served_ = false;
};

class Scenario {
 public:
  Scenario(std::uint64_t seed, bool trace)
      : rng_(seed), scheduler_(trace), wires_(scheduler_, rng_, 4), target_(wires_, rng_) {
    wires_.serve(kTarget, target_);
    scheduler_.run_next(Instant(1000s));
  }

  Result<SlotMigrationReport> run() {
    for (int i = 1; i <= kMigrations && failure_.empty(); ++i) {
      const bool is_calm = i == kMigrations;
      begin(is_calm);
      const Instant limit = scheduler_.now() + 300s;
      while (!core_->is_over() && failure_.empty()) {
        turn();
        if (!is_calm) trouble();
        if (scheduler_.now() > limit) failure_ = "the migration does not end";
      }
      if (is_calm && migration_.state != SlotMigration::State::success)
        complain("the slots do not arrive though nothing is wrong: " + migration_.message);
      ++(migration_.state == SlotMigration::State::success ? report_.successes : report_.failures);
    }
    if (!failure_.empty()) return fail(failure_ + "\n" + log_);
    report_.event_hash = scheduler_.hash();
    return report_;
  }

 private:
  void complain(std::string text) {
    if (failure_.empty()) failure_ = std::move(text);
  }

  // The slots are back at the source.
  void begin(bool is_calm) {
    wires_.heal();
    for (const HostId host : {kSource, kTarget, kReplica}) wires_.freeze(host, 0us);
    wires_.set_delay_mean(is_calm ? Duration(500us) : draw_exponential(rng_, 5ms));
    const auto maybe = [&](double most) { return rng_.chance(0.5) ? rng_.unit() * most : 0; };
    cuts_ = maybe(0.001);
    freezes_ = maybe(0.001);
    restarts_ = maybe(0.0005);
    closes_ = maybe(0.001);
    refusals_ = is_calm ? 0 : 0.1;
    if (target_.serves) target_.forget();
    reachable_at_ = scheduler_.now();
    is_owner_ = true;
    has_grant_ = false;
    migration_ = {.name = "m", .slots = {}, .source = {}, .target = {}};
    migration_.slots.add(cluster::Slot{1});
    core_.emplace(migration_);
  }

  void trouble() {
    if (rng_.chance(cuts_)) wires_.cut(kSource, kTarget);
    if (rng_.chance(cuts_)) wires_.cut(kTarget, rng_.chance(0.5) ? kSource : kReplica);
    if (rng_.chance(0.002)) wires_.heal();
    if (rng_.chance(freezes_))
      wires_.freeze(rng_.chance(0.5) ? kTarget : kReplica, draw_exponential(rng_, 2s));
    if (rng_.chance(closes_) && wire_ != 0) {
      wires_.close(wire_, kTarget);
      target_.on_wire_closed(wire_);
    }
    if (rng_.chance(restarts_) && !target_.serves) {
      wires_.stop(kTarget);
      target_.forget();
      wires_.start(kTarget);
    }
  }

  // A turn of the source's loop.
  void turn() {
    const Instant end = scheduler_.now() + kTurn;
    while (scheduler_.run_next(end)) continue;
    if (rng_.chance(0.5)) write();
    if (target_.has_replica) target_.replicate();
    if (wires_.is_awake(kTarget) && wires_.is_whole(kSource, kTarget))
      reachable_at_ = scheduler_.now();
    answer_grant();
    send_some();
    judge_pause();
    Actions actions;
    core_->tick(progress(), view(), scheduler_.now(), actions);
    carry_out(actions);
  }

  void write() {
    if (!is_owner_ || has_grant_ || paused_at_) return;
    const Write write{static_cast<int>(rng_.below(kKeys)), ++last_value_};
    data_[write.key] = write.value;
    writes_.push_back(write);
  }

  // grants.h: the target takes the slots, or says that it does not expect them.
  void answer_grant() {
    if (!has_grant_ || !wires_.is_awake(kTarget) || !wires_.is_whole(kSource, kTarget)) return;
    if (!rng_.chance(0.1)) return;
    has_grant_ = false;
    if (!target_.expects) return;
    is_owner_ = false;
    target_.claim();
  }

  void judge_pause() {
    if (paused_at_ && scheduler_.now() - *paused_at_ > MigrationSource::kPauseMax + kPauseSlack)
      complain("writers wait for too long");
  }

  // ---- The driver of the source.
  View view() const {
    return {.is_primary = true,
            .owned = is_owner_ ? 1U : 0U,
            .has_grant = has_grant_,
            .to = cluster::Address{.host = "target"},
            .is_lost = scheduler_.now() - reachable_at_ > kNodeTimeout};
  }
  Progress progress() const {
    const std::size_t unsent = copy_.size() + writes_.size() - sent_;
    return {.unsent = static_cast<std::int64_t>(unsent) * 10'000,
            .is_at_mark = mark_ && collected_ == *mark_,
            .last_io = last_io_};
  }

  void tell(const Event& event) {
    Actions actions;
    core_->on(event, view(), scheduler_.now(), actions);
    carry_out(actions);
  }

  void carry_out(const Actions& actions) {
    for (const Action& action : actions)
      std::visit(overloaded{
                     [&](const Connect&) { connect(); },
                     [&](const Ask& a) {
                       send_writes(collected_);
                       send(a.words, true);
                     },
                     [&](const Copy&) {
                       copy_ = data_;
                       is_copying_ = has_copy_ = true;
                       sent_ = collected_ = writes_.size();
                     },
                     [&](const SendWrites&) {
                       sends_writes_ = true;
                       mark_.reset();
                     },
                     [&](const TakeDigest&) {
                       mark_ = writes_.size();
                       wires_.later(kSource, draw_up_to(rng_, 10ms),
                                    [this, attempt = attempt_, digest = digest_of(data_)] {
                                      if (attempt == attempt_) tell(Digested{digest});
                                    });
                     },
                     [&](const PauseWriters&) {
                       mark_ = writes_.size();
                       paused_at_ = scheduler_.now();
                     },
                     [&](const Grant&) { grant(); },
                     [&](const Stop&) { stop(); },
                     [&](const LogLine& a) { log_ += a.text + '\n'; },
                 },
                 action);
  }

  void connect() {
    last_io_ = scheduler_.now();
    const auto is_old = [this, attempt = ++attempt_] { return attempt != attempt_; };
    wires_.connect(kSource, kTarget,
                   {.on_connected =
                        [=, this](WireId wire) {
                          if (is_old()) return wires_.close(wire, kSource);
                          wire_ = wire;
                          tell(Connected{});
                        },
                    .on_closed =
                        [=, this] {
                          if (!is_old()) tell(Disconnected{"closed"});
                        },
                    .on_value =
                        [=, this](const Value& reply) {
                          if (!is_old()) hear(reply);
                        }});
  }

  void send(const Words& words, bool is_question) {
    questions_.push_back(is_question);
    wires_.ask(wire_, words);
  }

  void hear(const Value& reply) {
    last_io_ = scheduler_.now();
    const bool is_question = questions_.front();
    questions_.pop_front();
    if (is_question) return tell(Replied{reply});
    if (reply.is_error()) tell(Refused{reply.text});
  }

  void send_some() {
    if (is_copying_ && !copy_.empty()) {
      const auto first = copy_.begin();
      send({"SET", std::to_string(first->first), std::to_string(first->second)}, false);
      copy_.erase(first);
    } else if (std::exchange(is_copying_, false)) {
      tell(Copied{});
    }
    const std::size_t end = mark_.value_or(writes_.size());
    // A busy node reads its log late, and then much of it at once.
    if (has_copy_ && rng_.chance(0.3)) collected_ = std::min<std::size_t>(end, collected_ + 4);
    if (sends_writes_) send_writes(collected_);
  }

  void send_writes(std::size_t end) {
    for (; sent_ < end; ++sent_)
      send({"SET", std::to_string(writes_[sent_].key), std::to_string(writes_[sent_].value)},
           false);
  }

  void grant() {
    if (rng_.chance(refusals_)) return tell(Granted{"The cluster is down"});
    ++report_.grants;
    if (target_.expects && target_.data != data_) complain("the target lacks writes");
    if (target_.expects && target_.has_replica && !target_.is_replicated())
      complain("no replica of the target has the last writes");
    if (!paused_at_) complain("writers go on while the owner changes");
    has_grant_ = true;
    tell(Granted{});
  }

  void stop() {
    if (migration_.message.starts_with("the data differ")) complain(migration_.message);
    if (wire_ != 0) wires_.close(wire_, kSource);
    ++attempt_;
    wire_ = 0;
    copy_.clear();
    questions_.clear();
    is_copying_ = has_copy_ = sends_writes_ = false;
    sent_ = collected_ = writes_.size();
    mark_.reset();
    paused_at_.reset();
  }

  Rng rng_;
  Scheduler scheduler_;
  Wires wires_;
  Target target_;
  double cuts_ = 0, freezes_ = 0, restarts_ = 0, closes_ = 0, refusals_ = 0;

  // The source: its data, and what it sends.
  Data data_, copy_;
  std::vector<Write> writes_;  // the log
  std::uint64_t last_value_ = 0;
  std::size_t sent_ = 0, collected_ = 0;  // of writes_
  std::optional<std::size_t> mark_;
  std::optional<Instant> paused_at_;
  bool is_owner_ = true, has_grant_ = false, is_copying_ = false, has_copy_ = false,
       sends_writes_ = false;
  WireId wire_ = 0;
  std::uint64_t attempt_ = 0;
  std::deque<bool> questions_;          // by reply to come: false for keys and writes
  Instant last_io_{}, reachable_at_{};  // the second: on the cluster bus

  SlotMigration migration_;
  std::optional<MigrationSource> core_;
  std::string failure_, log_;
  SlotMigrationReport report_;
};

}  // namespace

Result<SlotMigrationReport> run_slot_migration_world(std::uint64_t seed, bool trace) {
  return Scenario(seed, trace).run();
}

}  // namespace banyan::sim
