// Implements get_or_load(). See loads.h for the design.
#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <thread>

#include "library/batch.h"
#include "library/cache.h"
#include "library/core.h"
#include "library/loads.h"

namespace banyan::v1::detail {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::string_view kNone = "N";  // the value of a lease if the row does not exist
constexpr std::string_view kBuilt = "~built";
constexpr std::int64_t kLeaseMs = 1000;
constexpr Duration kFirstPause(5), kLongestPause(200);
// This fraction of the filter's negative answers is checked by loading anyway.
constexpr double kFilterCheckRate = 0.001;

constexpr std::string_view kStore =
    "if redis.call('GET',KEYS[2])~=ARGV[1] then return 0 end "
    "redis.call('SET',KEYS[1],ARGV[2],'PX',ARGV[3]) redis.call('DEL',KEYS[2]) return 1";
constexpr std::string_view kRemember =
    "if redis.call('GET',KEYS[2])~=ARGV[1] then return 0 end "
    "redis.call('DEL',KEYS[1]) redis.call('SET',KEYS[2],ARGV[2],'PX',ARGV[3]) return 1";
constexpr std::string_view kDiscard =
    "if redis.call('GET',KEYS[2])~=ARGV[1] then return 0 end "
    "return redis.call('DEL',KEYS[1],KEYS[2])";
constexpr std::string_view kRenew =
    "if redis.call('GET',KEYS[2])~=ARGV[1] then return 0 end "
    "return redis.call('PEXPIRE',KEYS[2],ARGV[2])";
constexpr std::string_view kRelease =
    "if redis.call('GET',KEYS[2])~=ARGV[1] then return 0 end return redis.call('DEL',KEYS[2])";

constexpr std::string_view kForget = "return redis.call('DEL',KEYS[1],KEYS[2])";

// Returns the name of the lease for `key`, which is in the same slot.
std::string lease_of(std::string_view key) {
  const topology::Tag tag{.kind = topology::Tag::Kind::pair};
  if (tag.part_of(key).size() != key.size()) return std::string(key) + "~load";
  if (key.find_first_of("{}") == key.npos) return "{" + std::string(key) + "}~load";
  // The key contains braces and cannot serve as a tag, so find a number that has the same slot.
  std::uint32_t other = 0;
  while (topology::cluster_slot(std::to_string(other)) != topology::cluster_slot(key)) ++other;
  return "{" + std::to_string(other) + "}" + std::string(key) + "~load";
}

Outcome ask(Core& core, client::Place place, std::initializer_list<Word> words) {
  std::vector<banyan::Bytes> views;
  for (const Word& word : words) views.push_back(word.text());
  return library::run_and_wait(core.engine(), views, core.options({}), place);
}

// Runs a script that changes `key`. Unlike a caller's script, it leaves other cached keys valid.
std::optional<Error> change_key(Core& core, client::Place place, std::string_view key,
                                std::initializer_list<Word> words) {
  const Outcome outcome = ask(core, place, words);
  if (library::Cache* const cache = core.find_cache())
    cache->on_command(std::array<banyan::Bytes, 2>{"DEL", key}, library::Cache::answered(outcome));
  return outcome.error;
}

// One call of get_or_load().
class Attempt {
 public:
  Attempt(Core& core, std::string_view key, const LoadPlan& plan, const Loader& loader)
      : core_(core),
        loads_(core.loads()),
        key_(key),
        lease_(lease_of(key)),
        place_(core.engine().router().place_of(key)),
        plan_{bounded(plan.ttl), bounded(plan.stale), bounded(plan.absent), bounded(plan.wait),
              plan.filter},
        loader_(loader),
        deadline_(Clock::now() + plan_.wait) {}

  Loaded run() {
    if (auto found = look_up()) return *std::move(found);
    // Within this process, only one thread continues. The others return the old value, or wait.
    if (!loads_.enter(key_, old_ ? Clock::now() : deadline_))
      return old_ ? old_value() : timed_out();
    Loaded loaded = run_alone();
    loads_.leave(key_);
    // Nothing will be stored, so other threads would gain nothing by waiting for this loader.
    return is_lease_refused_ ? load_without_lease(*loaded.error) : loaded;
  }

 private:
  using Found = std::optional<Loaded>;

  Loaded old_value() const { return {old_, {}}; }
  Loaded timed_out() const {
    return {{},
            Error(Code::timeout,
                  "timed out while waiting for another caller to load '" + key_ + "'", false)};
  }

  // Looks the key up on the server. Returns nullopt if the value has to be loaded.
  Found look_up() {
    if (!plan_.filter.empty()) {
      Outcome known = library::run_and_wait(
          core_.engine(), std::array<banyan::Bytes, 4>{"BF.MEXISTS", plan_.filter, key_, kBuilt},
          core_.options({}));
      std::vector<std::int64_t> exists;
      if (const auto error = read_outcome(known, exists)) return on_error(*error);
      // A filter that lacks the kBuilt marker is incomplete, and is ignored.
      if (exists == std::vector<std::int64_t>{0, 1} && loads_.draw() >= kFilterCheckRate)
        return Loaded{};
    }
    Batch batch;
    batch.go_to(place_);
    const Words none;
    batch.add({{"PTTL", key_}, none, none});
    batch.add({{"GET", key_}, none, none});
    batch.run(core_.engine(), core_.options({}));
    Outcome life = batch.outcome_of(0), value = batch.outcome_of(1);
    std::int64_t left = 0;
    if (const auto error = read_outcome(life, left)) return on_error(*error);
    if (const auto error = read_outcome(value, old_)) return on_error(*error);
    if (old_ && (left < 0 || !is_due(left))) return old_value();
    return std::nullopt;
  }

  // One caller reloads a value before it expires. The longer loading takes, the earlier it starts.
  bool is_due(std::int64_t left) const {
    const double early = loads_.cost_ms() * -std::log(1 - loads_.draw());
    return static_cast<double>(left) < static_cast<double>(plan_.stale.count()) + early;
  }

  Loaded on_error(const Error& error) {
    const bool is_gone = error.code() != Code::server && error.code() != Code::misuse;
    return is_gone ? load_without_lease(error) : Loaded{{}, error};
  }

  // When the server is unavailable, the number of concurrent loads is limited, so that the database
  // does not receive all the load that the cache had absorbed.
  Loaded load_without_lease(const Error& error) {
    if (!loads_.enter_database()) return {{}, error};
    Loaded loaded;
    if (!loader_(loaded.value)) loaded.value.reset();
    loads_.leave_database();
    return loaded;
  }

  Loaded run_alone() {
    Duration pause = kFirstPause;
    while (true) {
      if (auto found = look_up()) return *std::move(found);
      const std::string token = loads_.draw_token();
      Batch batch;
      batch.go_to(place_);
      const Words none;
      batch.add({{"SET", lease_, token, "NX", "PX", kLeaseMs}, none, none});
      batch.add({{"GET", lease_}, none, none});
      batch.run(core_.engine(), core_.options({}));
      Outcome holder = batch.outcome_of(1);
      std::optional<std::string> held;
      const std::optional<Error> read_error = read_outcome(holder, held);
      if (held == token) return load(token);
      if (old_) return old_value();  // another process is loading, or no value can be stored
      if (held == kNone) return {};
      if (const std::optional<Error> refusal = batch.outcome_of(0).error) {
        is_lease_refused_ = true;
        return {{}, refusal};
      }
      if (read_error) return on_error(*read_error);
      if (Clock::now() >= deadline_) return timed_out();
      std::this_thread::sleep_for(pause);
      pause = std::min(pause * 2, kLongestPause);
    }
  }

  Loaded load(const std::string& token) {
    const Clock::time_point begun = Clock::now();
    loads_.begin_renewing(key_, [&core = core_, place = place_, key = key_, lease = lease_, token] {
      ask(core, place, {"EVAL", kRenew, 2, key, lease, token, kLeaseMs});
    });
    Loaded loaded;
    const bool is_loaded = loader_(loaded.value);
    loads_.end_renewing(key_);
    if (!is_loaded) {
      release(token);
      return {};
    }
    loads_.note_cost(std::chrono::duration<double, std::milli>(Clock::now() - begun).count());
    const std::optional<Error> error = store(token, loaded.value);
    if (error && error->code() == Code::server) release(token);
    return loaded;
  }

  std::optional<Error> store(const std::string& token, const std::optional<std::string>& value) {
    if ((value ? plan_.ttl + plan_.stale : plan_.absent) == 0ms)
      return change_key(core_, place_, key_, {"EVAL", kDiscard, 2, key_, lease_, token});
    if (!value)
      return change_key(core_, place_, key_,
                        {"EVAL", kRemember, 2, key_, lease_, token, kNone, plan_.absent.count()});
    // Random jitter keeps values that were loaded together from expiring together.
    const double life = static_cast<double>(plan_.ttl.count()) * (0.9 + 0.1 * loads_.draw()) +
                        static_cast<double>(plan_.stale.count());
    return change_key(core_, place_, key_,
                      {"EVAL", kStore, 2, key_, lease_, token, *value,
                       std::max<std::int64_t>(1, static_cast<std::int64_t>(life))});
  }

  // A lease that stayed would make other callers wait for a loader that has ended.
  void release(const std::string& token) {
    const auto error = ask(core_, place_, {"EVAL", kRelease, 2, key_, lease_, token}).error;
    if (!error || error->code() != Code::server) return;
    // The server refuses scripts. If the lease changes hands between these two commands, its new
    // holder merely does not store its value.
    const Outcome holder = ask(core_, place_, {"GET", lease_});
    if (!holder.error && holder.node->view() == token) ask(core_, place_, {"DEL", lease_});
  }

  Core& core_;
  library::Loads& loads_;
  const std::string key_, lease_;
  const client::Place place_;
  const LoadPlan plan_;
  const Loader& loader_;
  const Clock::time_point deadline_;
  std::optional<std::string> old_;
  bool is_lease_refused_ = false;
};

}  // namespace

Loaded get_or_load(Core& core, std::string_view key, const LoadPlan& plan, const Loader& loader) {
  return Attempt(core, key, plan, loader).run();
}

std::optional<Error> forget(Core& core, std::string_view key) {
  const client::Place place = core.engine().router().place_of(key);
  return change_key(core, place, key, {"EVAL", kForget, 2, key, lease_of(key)});
}

}  // namespace banyan::v1::detail
