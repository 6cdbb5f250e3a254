#include "programs/dashboard/slots/slot_copy.h"

#include <algorithm>

#include "base/check.h"
#include "changes/changed_keys.h"
#include "programs/dashboard/core/slot_ranges.h"
#include "topology/slot_map.h"

namespace banyan::dashboard::slots {
namespace {

// All that is held goes to the target in one transaction, during which that serves no clients.
constexpr std::size_t kHeldMax = 128UL * 1024, kNearBytes = 64UL * 1024;
constexpr Duration kTick = 100ms;

// Whether the key is the same afterwards, whatever it was before.
bool replaces_key(std::span<const Bytes> words) {
  const auto is = [&](std::size_t at, Bytes word) { return equals_ignoring_case(words[at], word); };
  if (is(0, "set")) return words.size() == 3 || (words.size() == 5 && is(3, "pxat"));
  return is(0, "del") || is(0, "unlink") || is(0, "mset");
}

}  // namespace

SlotCopy::SlotCopy(Env& env, Caller& caller, Route route, Listener listener)
    : loop_(env.main_loop()),
      route_(std::move(route)),
      listener_(std::move(listener)),
      output_(env, *this,
              {.target = {.origins = {{.servers = {route_.target}}}, .login = route_.login},
               .name = std::string(kCopyKey.substr(kCopyKey.find(':') + 1)),
               .yields = true}),
      follower_(loop_, *this, {.user = route_.login.user, .password = route_.login.password},
                std::nullopt),
      comparison_(caller, output_, {route_.source.to_string(), route_.target.to_string()},
                  std::to_string(random_seed(env)),
                  {.has = [this](Bytes key) { return has(key); },
                   .on_failed = listener_.on_failed,
                   .on_step = [this] { send(); }}) {
  comparison_.prepare([this] {
    // From here on, the output notices by itself when the permit is taken away.
    output_.start([this](const std::optional<changes::StreamPosition>&) {
      comparison_.check_permit(route_.permit, [this] {
        follower_.follow(route_.source);
        tick();
      });
    });
  });
}

SlotCopy::~SlotCopy() { loop_.cancel(timer_); }

void SlotCopy::tick() {
  follower_.tick();
  comparison_.check_target([] {});
  timer_ = loop_.call_after(kTick, [this] { tick(); });
}

bool SlotCopy::is_near() const {
  return comparison_.is_near() && follower_.is_streaming() && output_.size() < kNearBytes;
}

bool SlotCopy::has(Bytes key) const {
  return !is_own_key(key) &&
         route_.slots[topology::slot_of(key, static_cast<std::uint32_t>(route_.slots.size()))];
}

void SlotCopy::on_snapshot_begin() {
  if (std::exchange(has_begun_, true)) return on_trouble(Error(Errc::err, "the source has failed"));
  output_.begin_snapshot();
}

void SlotCopy::on_snapshot_end(const changes::StreamPosition&) {
  is_whole_ = true;
  comparison_.begin();
}

void SlotCopy::on_key(std::int64_t database, const persist::RdbKey& key, int version) {
  if (database != 0 || !has(key.key)) return;
  ++keys_;
  output_.add_key(database, key, version);
  send();
}

bool SlotCopy::wants(const changes::Command& command) {
  const auto keys = changes::changed_keys(command);
  const Bytes name = command.words[0];
  if (keys.empty() &&
      (equals_ignoring_case(name, "flushall") || equals_ignoring_case(name, "flushdb") ||
       equals_ignoring_case(name, "swapdb")))
    on_trouble(Error(Errc::err, "the data of the source were flushed"));
  const bool is_marked = !keys.empty() && keys[0].key == topology::SlotMap::kKey &&
                         !mark_.empty() && command.words.back() == mark_;
  is_marked_ = is_marked_ || is_marked;
  bool is_wanted = false;
  for (const auto& each : keys) {
    if (each.database != 0 || !has(each.key)) continue;
    is_wanted = true;
    // Behind the mark, no client writes: the source only drops what expires.
    if (!is_marked_ && !replaces_key(command.words)) comparison_.on_changed(each.key);
  }
  return is_wanted;
}

void SlotCopy::on_change(const changes::Change& change) {
  // The target may have the slots by now, and another dashboard may delete them at the source.
  if (is_drained_) return;
  std::vector<changes::Command> wanted;
  for (const changes::Command& command : change.commands)
    if (wants(command)) wanted.push_back(command);
  if (!wanted.empty()) {
    DCHECK(is_whole_ || !follower_.position());
    changes::Change passed = change;
    passed.commands = wanted;
    output_.add(passed);
  }
  for (const changes::Command& command : change.commands)
    if (command.words.size() == 4 && command.words[1] == topology::SlotMap::kKey)
      comparison_.on_mark(command.words[3]);
  comparison_.go_on();
  send();
}

void SlotCopy::send() {
  follower_.pause(output_.size() > kHeldMax || comparison_.is_asking());
  if (is_sending_) return;
  if (output_.size() > 0) {
    is_sending_ = true;
    output_.send(follower_.position(), false, [this, has_question = comparison_.take_question()] {
      CHECK(is_sending_);
      is_sending_ = false;
      if (has_question) comparison_.on_delivered();
      send();
    });
  } else if (is_marked_ && comparison_.is_level() && !std::exchange(is_drained_, true)) {
    comparison_.check_target(listener_.on_drained);
  }
}

}  // namespace banyan::dashboard::slots
