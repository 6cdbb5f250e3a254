#include "programs/relay/relay.h"

#include <vector>

#include "base/check.h"
#include "resp/request_writer.h"

namespace banyan::relay {
namespace {

constexpr std::size_t kHeldMax = 4UL * 1024 * 1024;
constexpr Duration kTick = 100ms, kNotePeriod = 1s, kLookPeriod = 500ms;

}  // namespace

Relay::Relay(Env& env, const client::Deployment& source, changes::Filter filter,
             const MakeOutput& make_output, Log log)
    : env_(env),
      loop_(env.main_loop()),
      log_(std::move(log)),
      filter_(std::move(filter)),
      output_(make_output(env, *this)),
      router_(loop_, source, random_seed(env)),
      settings_{.user = source.login.user,
                .password = source.login.password,
                .is_encrypted = source.login.is_encrypted} {}

void Relay::start() {
  output_->start([this](std::optional<changes::StreamPosition> from) {
    noted_ = from;
    log_(from ? "going on behind offset " + std::to_string(from->at.offset)
              : std::string("beginning with a snapshot"));
    make_follower(std::move(from));
    look_for_primary();
    tick();
    loop_.set_turn_hook([this] {
      send();
      return false;
    });
  });
}

void Relay::stop() {
  is_stopping_ = true;
  if (follower_ == nullptr) return env_.stop(0);
  follower_->pause(true);
  send();
}

// ---- The primary.

void Relay::make_follower(std::optional<changes::StreamPosition> from) {
  follower_ = std::make_unique<changes::Follower>(loop_, static_cast<changes::ChangeSink&>(*this),
                                                  settings_, std::move(from));
}

void Relay::look_for_primary() {
  router_.start({.bytes = resp::encode_command({"PING"}), .is_readonly = true}, *this);
  router_.flush();
}

void Relay::on_reply(Bytes) {
  const std::vector<client::Place> places = router_.all_places();
  if (!places.empty())
    if (const auto primary = router_.primary_at(places[0])) follower_->follow(*primary);
  loop_.call_after(kLookPeriod, [this] { look_for_primary(); });
}

void Relay::on_failure(const client::Failure& failure) {
  on_trouble(failure.error);
  loop_.call_after(kLookPeriod, [this] { look_for_primary(); });
}

void Relay::tick() {
  follower_->tick();
  loop_.call_after(kTick, [this] { tick(); });
}

// ---- What comes.

void Relay::on_snapshot_begin() {
  log_("a snapshot begins");
  output_->begin_snapshot();
}

void Relay::on_key(std::int64_t database, const persist::RdbKey& key, int version) {
  DCHECK(!follower_->position());  // A restart must not go on inside of a snapshot.
  if (filter_.wants_key(database, key.key)) output_->add_key(database, key, version);
}

void Relay::on_function(Bytes code) { output_->add_function(code); }

void Relay::on_snapshot_end(const changes::StreamPosition& at) {
  CHECK(follower_->position() == at);
  log_("the snapshot is complete");
  output_->end_snapshot(at);
}

void Relay::on_change(const changes::Change& change) {
  // The position may be saved at any time, so it must not be ahead of what the output has received.
  DCHECK(!follower_->position() || follower_->position()->at.offset < change.offset);
  std::vector<changes::Command> wanted;
  for (const changes::Command& command : change.commands)
    if (filter_.wants(command)) wanted.push_back(command);
  if (wanted.empty()) return;
  changes::Change passed = change;
  passed.commands = wanted;
  output_->add(passed);
}

// ---- What leaves.

// After each turn of the loop: what came in it leaves together.
void Relay::send() {
  if (std::exchange(starts_over_, false)) {
    const std::optional<Address> primary = follower_->primary();
    make_follower(std::nullopt);
    follower_->follow(*primary);
  }
  follower_->pause(is_stopping_ || output_->size() > kHeldMax);
  if (is_sending_) return;
  const std::optional<changes::StreamPosition> position = follower_->position();
  const bool must_note =
      position && position != noted_ && (is_stopping_ || loop_.now() - noted_at_ >= kNotePeriod);
  if (output_->size() == 0 && !must_note) {
    if (is_stopping_) env_.stop(0);
    return;
  }
  is_sending_ = true;
  if (must_note) {
    noted_ = position;
    noted_at_ = loop_.now();
  }
  output_->send(position, must_note, [this] {
    CHECK(is_sending_);
    is_sending_ = false;
  });
}

// ---- The log.

void Relay::on_log_line(const LogLine& line) {
  if (line.level == LogLevel::warning) log_(line.text);
}

void Relay::on_trouble(const Error& error) { log_(error.describe()); }

void Relay::on_hopeless(const Error& error) {
  log_(error.describe());
  env_.stop(1);
}

}  // namespace banyan::relay
