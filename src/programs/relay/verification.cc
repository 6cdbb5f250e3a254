#include "programs/relay/verification.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/amounts.h"
#include "changes/target_search.h"
#include "programs/relay/relay.h"

namespace banyan::relay {
namespace {

using changes::Key;

constexpr std::size_t kVerifiedAtOnce = 100;
constexpr int kRoundsMax = 8;
constexpr Duration kCatchUpTimeout = 10s, kRelayPoll = 20ms;
constexpr Duration kRoundPause = 250ms;  // the wait if no relay has stored its progress

bool is_same(const KeyState& source, const KeyState& target) {
  return source.is_elsewhere ||
         (source.checksum == target.checksum &&
          (!source.expiry || !target.expiry || source.expiry == target.expiry));
}

const char* describe(const KeyState& source, const KeyState& target) {
  if (target.checksum == 0) return "is missing on the target";
  if (source.checksum == 0) return "is only on the target";
  return source.checksum != target.checksum ? "has a different value on the target"
                                            : "has a different expiry time on the target";
}

std::string line_for(const Key& key, const char* text) {
  return fmt::format("{} in database {} {}", resp::quoted(key.key), key.database, text);
}

bool has_passed(const changes::Progress& progress, const replication::Position& position) {
  return std::ranges::any_of(progress.shards, [&](const changes::ShardProgress& shard) {
    return shard.settled && shard.settled->at.replid == position.replid &&
           shard.settled->at.offset >= position.offset;
  });
}

}  // namespace

Verification::Verification(Env& env, const Settings& settings, Print print, Done done)
    : loop_(env.main_loop()),
      filter_(filter_for(settings.source, true, settings.filter)),
      progress_key_(std::string(changes::kProgressPrefix) + settings.name),
      print_(std::move(print)),
      done_(std::move(done)),
      source_(env, settings.source, "source"),
      target_(env, settings.target, "target") {
  walk(true);
}

template <class T>
VerifiedSide::Done<T> Verification::unless_failed(std::move_only_function<void(T)> next) {
  return [this, next = std::move(next)](Result<T> result) mutable {
    result ? next(*std::move(result)) : done_(std::unexpected(result.error()));
  };
}

// ---- Scanning the keys.

void Verification::walk(bool is_of_source) {
  (is_of_source ? source_ : target_)
      .list(unless_failed<std::optional<Keys>>([this, is_of_source](std::optional<Keys> keys) {
        if (!keys) return is_of_source ? walk(false) : begin_round();
        listed_ = *std::move(keys);
        std::erase_if(listed_, [&](const Key& key) { return !filter_.wants_key(view_of(key)); });
        check_piece(is_of_source);
      }));
}

// When the target is scanned, only the keys that the source lacks remain to be compared.
void Verification::check_piece(bool is_of_source) {
  if (listed_.empty()) return walk(is_of_source);
  const auto first =
      listed_.end() - static_cast<std::ptrdiff_t>(std::min(listed_.size(), kVerifiedAtOnce));
  const Keys keys(first, listed_.end());
  listed_.erase(first, listed_.end());
  source_.read(keys, !is_of_source, unless_failed<States>([=, this](States source) {
                 if (!is_of_source) {
                   for (std::size_t i = 0; i < keys.size(); ++i)
                     if (source[i] == KeyState{} && suspects_.try_emplace(keys[i]).second)
                       ++compared_;
                   return check_piece(false);
                 }
                 target_.read(keys, false, unless_failed<States>([=, this](States target) {
                                compared_ += keys.size();
                                for (std::size_t i = 0; i < keys.size(); ++i)
                                  if (!is_same(source[i], target[i]))
                                    suspects_.try_emplace(keys[i]);
                                check_piece(true);
                              }));
               }));
}

// ---- The rounds.

void Verification::begin_round() {
  if (suspects_.empty() || ++rounds_ > kRoundsMax) return end();
  read_suspects(Pass::before, {});
}

void Verification::read_suspects(Pass pass, const Key& from) {
  Keys keys;
  for (auto at = suspects_.lower_bound(from);
       at != suspects_.end() && keys.size() < kVerifiedAtOnce; ++at)
    keys.push_back(at->first);
  if (keys.empty()) {
    if (pass == Pass::after) return begin_round();
    if (pass == Pass::target) return read_suspects(Pass::after, {});
    return source_.ask_positions(unless_failed<std::vector<replication::Position>>(
        [this](const auto& positions) { await_relay(positions, loop_.now() + kCatchUpTimeout); }));
  }
  (pass == Pass::target ? target_ : source_)
      .read(keys, false, unless_failed<States>([=, this](States states) {
              for (std::size_t i = 0; i < keys.size(); ++i) take(pass, keys[i], states[i]);
              read_suspects(pass, {keys.back().database, keys.back().key + '\0'});
            }));
}

void Verification::await_relay(const std::vector<replication::Position>& positions, Instant until) {
  target_.get(
      progress_key_, unless_failed<std::string>([=, this](const std::string& record) {
        const auto progress = changes::parse_progress(record);
        if (progress && std::ranges::all_of(positions, [&](const replication::Position& each) {
              return has_passed(*progress, each);
            }))
          return read_suspects(Pass::target, {});
        if (progress && !is_relay_behind_ && loop_.now() < until) {
          timer_ = loop_.call_after(kRelayPoll, [=, this] { await_relay(positions, until); });
          return;
        }
        is_relay_behind_ = is_relay_behind_ || progress;
        timer_ = loop_.call_after(kRoundPause, [this] { read_suspects(Pass::target, {}); });
      }));
}

void Verification::take(Pass pass, const Key& key, const KeyState& state) {
  Suspect& suspect = suspects_.at(key);
  if (pass == Pass::target && rounds_ > 1 && state != suspect.target)
    suspect.has_target_changed = true;
  (pass == Pass::target ? suspect.target : suspect.source) = state;
  if (pass != Pass::before && is_same(suspect.source, suspect.target)) suspects_.erase(key);
}

void Verification::end() {
  std::uint64_t different = 0, changing = 0;
  for (const auto& [key, suspect] : suspects_) {
    ++(suspect.has_target_changed ? changing : different);
    print_(line_for(key, suspect.has_target_changed ? "changes too often to be compared"
                                                    : describe(suspect.source, suspect.target)));
  }
  if (is_relay_behind_ && different > 0)
    print_(
        fmt::format("The relay did not catch up within {} seconds. It may be stopped or lagging.",
                    kCatchUpTimeout / 1s));
  print_(fmt::format("{} compared, and {} {}.",
                     counted(compared_ - changing, "key was", "keys were"), different,
                     different == 1 ? "differs" : "differ"));
  done_(different == 0);
}

}  // namespace banyan::relay
