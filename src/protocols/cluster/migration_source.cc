#include "protocols/cluster/migration_source.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/amounts.h"
#include "base/overloaded.h"
#include "base/too_old.h"

namespace banyan::cluster::slot_migration {

View look(const State& state, const SlotMigration& migration) {
  const Node& me = state.self();
  View view{.is_primary = me.is_primary(), .has_grant = state.grant.has_value()};
  view.owned = me.slots.count_common(migration.slots);
  const Node* target = state.find(migration.target);
  if (target != nullptr) view.to = target->address;
  view.is_lost = target == nullptr || target->has(kFailed);
  return view;
}

static std::string name_of_target(const View& view, const SlotMigration& migration) {
  if (!view.to) return migration.target.str();
  return fmt::format("{}:{}", view.to->host, view.to->client_port(view.to->port == 0));
}

void MigrationSource::enter(Stage stage) {
  using Shown = SlotMigration::State;
  constexpr Shown kShown[] = {Shown::waiting,      Shown::waiting,      Shown::waiting,
                              Shown::copying,      Shown::following,    Shown::comparing,
                              Shown::comparing,    Shown::comparing,    Shown::handing_over,
                              Shown::handing_over, Shown::handing_over, Shown::handing_over,
                              Shown::handing_over};
  stage_ = stage;
  migration_.state = kShown[static_cast<std::size_t>(stage)];
}

// ---- Events.

void MigrationSource::on(const Event& event, const View& view, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, false, now, out);
  if (is_over() || stage_ == Stage::resting) return;
  std::visit(overloaded{
                 [&](const Connected&) { prepare(view, out); },
                 [&](const Disconnected& e) { fail(e.cause, true, out); },
                 [&](const Replied& e) {
                   is_asking_ = false;
                   on_reply(e.reply, view, now, out);
                 },
                 [&](const Refused& e) {
                   fail("the target replied: " + e.error, e.error.starts_with("NOREPLICAS"), out);
                 },
                 [&](const CopyFailed& e) {
                   // With the grant, the copy has done its work.
                   if (stage_ != Stage::granted) fail(e.why, false, out);
                 },
                 [&](const Copied&) {
                   enter(Stage::following);
                   out.push_back(SendWrites{});
                 },
                 [&](const Digested& e) {
                   ours_ = e.digest;
                   judge_digests(out);
                 },
                 [&](const Granted& e) {
                   if (!e.error.empty()) return fail(e.error, true, out);
                   enter(Stage::granted);
                   ask({"CLUSTER", "SYNCSLOTS", "SERVE"}, out);
                 },
             },
             event);
}

void MigrationSource::ask(std::vector<std::string> words, Actions& out) {
  is_asking_ = true;
  out.push_back(Ask{std::move(words)});
}

void MigrationSource::prepare(const View& view, Actions& out) {
  if (view.owned < migration_.slots.count())
    return fail("this node no longer owns all the slots", false, out);
  enter(Stage::preparing);
  std::vector<std::string> words{"CLUSTER", "SYNCSLOTS", "IMPORT", migration_.name,
                                 migration_.source.str()};
  for (const auto [first, last] : migration_.slots.ranges()) {
    words.push_back(std::to_string(first));
    words.push_back(std::to_string(last));
  }
  ask(std::move(words), out);
}

void MigrationSource::on_reply(const resp::Value& reply, const View& view, Instant now,
                               Actions& out) {
  if (stage_ == Stage::granted) return void(is_served_ = true);
  if (reply.is_error() && stage_ == Stage::preparing) {
    if (!reply.text.starts_with("TRYAGAIN")) return fail(reply.text, false, out);
    migration_.message = reply.text;
    next_at_ = now + kTick;
    return;
  }
  if (stage_ == Stage::replicating || stage_ == Stage::securing || stage_ == Stage::confirming)
    return on_custody(reply, now, out);
  if (reply.is_error()) return fail(reply.text, true, out);
  if (stage_ == Stage::preparing) {
    if (!reply.text.starts_with(kAcceptedWithChecksum))
      return fail(too_old("the target " + name_of_target(view, migration_)), false, out);
    migration_.message.clear();
    enter(Stage::copying);
    out.push_back(Copy{reply.text.starts_with(kAcceptedByBanyanAlone)});
  } else if (stage_ == Stage::comparing) {
    theirs_ = reply.text;
    judge_digests(out);
  } else if (stage_ == Stage::readying) {
    enter(Stage::granting);
    out.push_back(Grant{});
  }
}

void MigrationSource::judge_digests(Actions& out) {
  if (ours_.empty() || theirs_.empty()) return;
  if (ours_ != theirs_)
    return fail(fmt::format("the data differ: the digest is {} on the source and {} on the target",
                            ours_, theirs_),
                true, out);
  log(LogLevel::notice,
      fmt::format("The moving slots have the same digest {} on this node and on {}.", ours_,
                  migration_.target.text()),
      out);
  await_copy(out);
}

// ---- The custody of the target's shard.

void MigrationSource::await_copy(Actions& out) {
  enter(Stage::replicating);
  ask({"BANYAN.CUSTODY", "COPIED", "1000"}, out);
}

// The target runs no writes of this connection while it waits. The waits are short, so that the
// writes which are not secured are as recent there as they were here.
void MigrationSource::await_security(Actions& out) {
  enter(Stage::securing);
  ask({"BANYAN.CUSTODY", "SECURED", std::to_string(kTick / 1ms), std::to_string(copied_)}, out);
}

void MigrationSource::confirm_last_writes(Actions& out) {
  enter(Stage::confirming);
  ask({"BANYAN.CUSTODY", "COPIED", "1000"}, out);
}

void MigrationSource::on_custody(const resp::Value& reply, Instant now, Actions& out) {
  constexpr Bytes kNotYet = "TRYAGAIN ";
  if (reply.is_error() && !reply.text.starts_with(kNotYet)) return fail(reply.text, true, out);
  migration_.message = reply.is_error() ? reply.text.substr(kNotYet.size()) : "";
  const bool is_held = migration_.message.empty();
  if (stage_ == Stage::confirming) {
    if (!is_held) return fail("the target's replicas lag too much", true, out);
    enter(Stage::readying);
    return ask({"CLUSTER", "SYNCSLOTS", "READY"}, out);
  }
  if (stage_ == Stage::replicating && is_held) copied_ = reply.integer;
  const bool is_to_secure = stage_ == Stage::securing ? !is_held : is_held;
  if (is_to_secure) return await_security(out);
  if (is_held && is_near_) return pause_writers(now, out);
  await_copy(out);
}

void MigrationSource::pause_writers(Instant now, Actions& out) {
  enter(Stage::pausing);
  paused_at_ = now;
  out.push_back(PauseWriters{2 * kPauseMax});
}

// ---- Time.

void MigrationSource::tick(const Progress& progress, const View& view, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, true, now, out);
  if (is_over()) return;
  if (stage_ == Stage::resting) return begin(view, now, out);
  constexpr std::int64_t kNearBytes = 64 * 1024;  // of the log: milliseconds
  is_near_ =
      progress.unsent_max < 0 || progress.unsent <= std::max(kNearBytes, progress.unsent_max);
  active_at_ = std::max(active_at_, progress.last_io);
  // A large value takes us long, and meanwhile the target has nothing to answer.
  if (!progress.is_blocked && !is_asking_ && stage_ != Stage::connecting) active_at_ = now;
  if (!judge_failure(progress, view, now, out)) advance(progress, view, now, out);
}

void MigrationSource::begin(const View& view, Instant now, Actions& out) {
  if (!next_at_) next_at_ = now + kRetryPause;
  if (now < *next_at_) return;
  if (!view.to) return fail("the target is no longer a known node", false, out);
  log(LogLevel::notice,
      fmt::format("Moving {} to {} ({})", counted(migration_.slots.count(), "slot"),
                  migration_.target.text(), name_of_target(view, migration_)),
      out);
  active_at_ = now;
  enter(Stage::connecting);
  out.push_back(Connect{*view.to});
}

bool MigrationSource::judge_failure(const Progress& progress, const View& view, Instant now,
                                    Actions& out) {
  const auto ends = [&](const char* why, bool may_try_again) {
    fail(why, may_try_again, out);
    return true;
  };
  if (stage_ > Stage::preparing && stage_ < Stage::granting) {
    if (!view.is_primary) return ends("this node is no longer a primary", false);
    if (progress.collected_max > 0 && progress.collected > progress.collected_max)
      return ends(
          "the target cannot keep up with the writes within the replica class of "
          "client-output-buffer-limit",
          false);
  }
  if (stage_ >= Stage::pausing && now - paused_at_ >= kPauseMax)
    return ends("the target did not take the slots in time", stage_ < Stage::granted);
  // Digests of large values take long: meanwhile the cluster bus tells whether the target is alive.
  const bool is_silent = now - active_at_ >= kPatience && stage_ != Stage::comparing;
  return (view.is_lost || is_silent) && ends("the target does not respond", true);
}

void MigrationSource::advance(const Progress& progress, const View& view, Instant now,
                              Actions& out) {
  if (stage_ == Stage::preparing && !is_asking_ && now >= next_at_) {
    prepare(view, out);
  } else if (stage_ == Stage::following && is_near_) {
    enter(Stage::comparing);
    out.push_back(TakeDigest{});
  } else if (stage_ == Stage::comparing && progress.is_at_mark && !has_asked_digest_) {
    has_asked_digest_ = true;
    ask({"CLUSTER", "SYNCSLOTS", "CHECKSUM"}, out);
    out.push_back(SendWrites{});
  } else if (stage_ == Stage::pausing && progress.is_at_mark) {
    confirm_last_writes(out);
  } else if (stage_ == Stage::granted && (view.owned == 0 || !view.has_grant)) {
    if (view.owned > 0) return fail("the slots were returned to the source", true, out);
    // Redirecting clients earlier would make the target send them back here.
    if (!is_served_ && now - paused_at_ <= kPauseMax / 2) return;
    migration_.state = SlotMigration::State::success;
    migration_.message.clear();
    out.push_back(Stop{});
  }
}

// ---- The end of an attempt.

void MigrationSource::cancel(Actions& out) {
  if (is_over()) return;
  fail("cancelled", false, out);
  migration_.state = SlotMigration::State::cancelled;
}

void MigrationSource::fail(std::string why, bool may_try_again, Actions& out) {
  log(LogLevel::warning,
      fmt::format("Moving slots to {} failed: {}", migration_.target.text(), why), out);
  migration_.message = std::move(why);
  out.push_back(Stop{});
  is_asking_ = has_asked_digest_ = is_near_ = is_served_ = false;
  ours_.clear();
  theirs_.clear();
  enter(Stage::resting);
  if (!may_try_again || ++tries_ >= kTriesMax) migration_.state = SlotMigration::State::failed;
  next_at_.reset();
}

}  // namespace banyan::cluster::slot_migration
