#include "programs/dashboard/core/prefix_deletion.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"

namespace banyan::dashboard {
namespace {

constexpr std::size_t kBytesPerCountedKey = 112;  // a node of the map, without a long name
constexpr Duration kCountPollInterval = 20ms;

constexpr Bytes kUnlinkEach = R"(
local results = {}
for i = 1, #KEYS - 1 do results[i] = redis.call('UNLINK', KEYS[i]) end
return results
)";

// Returns whether a failover or a slot move can cause this error of a server.
bool is_temporary(Bytes error) {
  constexpr std::array kCodes = {"READONLY",   "LOADING", "CLUSTERDOWN",
                                 "MASTERDOWN", "BUSY",    "NOREPLICAS"};
  return error == kSlotMoves ||
         std::ranges::any_of(kCodes, [&](Bytes code) { return error.starts_with(code); });
}

}  // namespace

std::string pattern_of_prefix(Bytes prefix) {
  std::string pattern;
  for (const char each : prefix) {
    if (Bytes("*?[]\\").contains(each)) pattern += '\\';
    pattern += each;
  }
  return pattern + '*';
}

Bytes name_of(PrefixDeletion::State state) {
  constexpr std::array kNames = {"counting", "ready", "deleting", "done", "stopped", "failed"};
  return kNames.at(std::to_underlying(state));
}

PrefixDeletion::PrefixDeletion(const Tools& tools, std::int64_t number, std::string prefix)
    : tools_(tools),
      status_{.number = number, .prefix = std::move(prefix), .database = tools.homes.database} {}

void PrefixDeletion::count(std::int64_t keys_max) {
  keys_max_ = keys_max;
  walk_ = tools_.walks.start(
      {.pattern = pattern_of_prefix(status_.prefix),
       .database = status_.database,
       .weighs = true,
       .needs_primaries = true},
      [weak = weak_from_this()](const std::vector<resp::Value>& names, std::size_t group) {
        if (const auto self = weak.lock()) self->on_counted(names, group);
      });
  follow_count();
}

void PrefixDeletion::on_counted(const std::vector<resp::Value>& names, std::size_t group) {
  const std::uint32_t slots = tools_.homes.survey.slots();
  for (const resp::Value& name : names) {
    if (!name.text.starts_with(status_.prefix)) continue;
    if (used_bytes_ >= kBytesMax || status_.keys == keys_max_) {
      status_.is_partial = true;
      return walk_->stop();
    }
    const std::size_t place = slots == 0 ? group : topology::slot_of(name.text, slots);
    if (!keys_.try_emplace({place, name.text}, Key{.bytes = name.integer}).second) continue;
    used_bytes_ += kBytesPerCountedKey + name.text.size();
    ++status_.keys;
    if (status_.bytes) *status_.bytes += name.integer;
    status_.examples.insert(name.text);
    if (status_.examples.size() > kExamplesMax)
      status_.examples.erase(std::prev(status_.examples.end()));
  }
}

void PrefixDeletion::follow_count() {
  if (status_.state != State::counting) return;
  status_.percent = walk_->percent();
  status_.error = walk_->error;
  if (!walk_->memory_error.empty()) status_.bytes.reset();
  if (!status_.error.empty()) return end(State::failed);
  if (walk_->is_running()) {
    tools_.loop.call_after(kCountPollInterval,
                           [self = shared_from_this()] { self->follow_count(); });
    return;
  }
  status_.state = State::ready;
  tools_.loop.call_after(kPreviewLifetime, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr || self->status_.state != State::ready) return;
    self->status_.error = "The preview was not confirmed within ten minutes.";
    self->end(State::stopped);
  });
}

void PrefixDeletion::start(std::function<void(const Status&)> on_end) {
  CHECK(status_.state == State::ready);
  on_end_ = std::move(on_end);
  status_.state = State::deleting;
  status_.percent = 0;
  next_ = keys_.begin();
  last_progress_ = tools_.loop.now();
  tools_.walks.join();
  continue_after(0us);
}

void PrefixDeletion::stop() {
  // The replies to a request that is under way must still be counted.
  is_stopping_ = true;
  if (status_.state == State::counting || status_.state == State::ready) end(State::stopped);
}

void PrefixDeletion::continue_after(Duration pause) {
  tools_.loop.call_after(pause, [self = shared_from_this()] { self->delete_next(); });
}

void PrefixDeletion::delete_next() {
  while (next_ != keys_.end() && next_->second.server != nullptr) ++next_;
  if (next_ == keys_.end())
    return reopen_after_failovers() ? continue_after(0us) : end(State::done);
  if (is_stopping_) return end(State::stopped);
  const Result<Home> home = tools_.homes.of_place(next_->first.first);
  if (!home) return retry_or_fail(home.error(), true);
  std::vector<Keys::iterator> batch = choose_batch(*home);
  client::Words names;
  std::vector<client::Words> commands;
  for (const Keys::iterator& key : batch) {
    names.push_back(key->first.second);
    commands.push_back({"UNLINK", names.back()});  // a cluster refuses keys of several slots
  }
  if (home->map_version) commands = {guarded_script(*home, kUnlinkEach, std::move(names), {})};
  tools_.caller.call_at(
      home->server, commands,
      [self = shared_from_this(), home = *home, batch = std::move(batch),
       begun = tools_.loop.precise_now()](const Result<std::vector<resp::Value>>& replies) {
        if (!replies) return self->retry_or_fail(replies.error(), true);
        const Result<> done = self->on_deleted(batch, home, *replies);
        if (!done)
          return self->retry_or_fail(Error(done.error()).in(home.server.address),
                                     is_temporary(done.error().text()));
        // A reply that a failover has delayed says nothing about the load.
        self->continue_after(std::min<Duration>(self->tools_.walks.rest_after(begun), 1s));
      });
}

std::vector<PrefixDeletion::Keys::iterator> PrefixDeletion::choose_batch(const Home& home) const {
  const int keys_max = tools_.walks.keys_per_call(home.server.address);
  std::vector<Keys::iterator> batch;
  std::int64_t bytes = 0;
  for (auto key = next_; key != keys_.end() && std::ssize(batch) < keys_max; ++key) {
    bytes += key->second.bytes;
    if (!batch.empty()) {
      if (bytes > kRequestMemoryMax || key->second.server != nullptr) break;
      if (key->first.first != batch.back()->first.first) {
        const Result<Home> other = tools_.homes.of_place(key->first.first);
        if (!other || other->server.address != home.server.address) break;
      }
    }
    batch.push_back(key);
  }
  return batch;
}

Result<> PrefixDeletion::on_deleted(const std::vector<Keys::iterator>& batch, const Home& home,
                                    const std::vector<resp::Value>& replies) {
  if (home.map_version) TRY_DO(check_reply(replies[0]));
  const std::vector<resp::Value>& results = home.map_version ? replies[0].items : replies;
  if (results.size() != batch.size()) return fail("the reply to UNLINK cannot be read");
  const std::string* const server = &*servers_.insert(home.server.address).first;
  Result<> outcome;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    if (results[i].is_error()) {
      outcome = check_reply(results[i]);
      continue;
    }
    Key& key = batch[i]->second;
    key.server = server;
    last_progress_ = tools_.loop.now();
    if (key.fate != Key::Fate::open) continue;  // it was counted before a failover
    key.fate = results[i].integer == 0 ? Key::Fate::missing : Key::Fate::deleted;
    ++(key.fate == Key::Fate::missing ? status_.missing : status_.deleted);
  }
  const std::int64_t percent = (status_.deleted + status_.missing) * 100 / status_.keys;
  status_.percent = static_cast<int>(std::min<std::int64_t>(percent, 99));
  status_.error.clear();
  return outcome;
}

bool PrefixDeletion::reopen_after_failovers() {
  std::set<const std::string*> replaced;
  for (const std::string& server : servers_) {
    const Group* const group = tools_.homes.survey.find_group(server);
    if (group == nullptr || group->primary != server) replaced.insert(&server);
  }
  if (replaced.empty()) return false;
  bool has_reopened = false;
  for (auto& [name, key] : keys_) {
    if (!replaced.contains(key.server)) continue;
    key.server = nullptr;
    has_reopened = true;
  }
  next_ = keys_.begin();
  return has_reopened;
}

void PrefixDeletion::retry_or_fail(const Error& error, bool may_pass) {
  status_.error = error.describe();
  if (!may_pass || tools_.loop.now() > last_progress_ + kRetryTimeout) return end(State::failed);
  continue_after(kRetryPause);
}

void PrefixDeletion::end(State state) {
  if (status_.state == State::deleting) tools_.walks.leave();
  status_.state = state;
  if (state == State::done) status_.percent = 100;
  walk_->stop();
  keys_.clear();
  if (on_end_) std::exchange(on_end_, nullptr)(status_);
}

}  // namespace banyan::dashboard
