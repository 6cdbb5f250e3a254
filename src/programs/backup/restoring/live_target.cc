#include "programs/backup/restoring/live_target.h"

#include "base/amounts.h"
#include "commands/keys/dump_codec.h"
#include "data/values/hash_value.h"
#include "programs/backup/restoring/live_indexes.h"

namespace banyan::backup {
namespace {

constexpr std::size_t kLiveBatchKeys = 1000;

UnixMs lasts_until(const store::Entry& entry, UnixMs expiry) {
  const auto as_time = [](UnixMs time) { return time == kNoExpiry ? INT64_MAX : time; };
  if (entry.type() != values::Type::hash) return as_time(expiry);
  const values::HashView hash(entry.body());
  if (hash.soonest_expiry() == kNoExpiry) return as_time(expiry);
  UnixMs last = 0;
  hash.for_each(
      [&](const values::HashField& field) { last = std::max(last, as_time(field.expiry)); });
  return std::min(as_time(expiry), last);
}

}  // namespace

LiveTarget::LiveTarget(const Repository& repository, Servers& servers, const TargetCheck& check,
                       LiveOptions options, const ExtractionOptions& extraction)
    : repository_(repository),
      servers_(servers),
      check_(check),
      options_(options),
      clock_(extraction.target_clock),
      written_(repository, extraction.temporary_directory) {}

// Returns false if the value is left to RESTORE: because the user may run nothing else, because an
// element is too long unless it is compressed, or because an index would read a document again for
// each piece.
Result<bool> LiveTarget::add_large_key(const Item& item, const store::Entry& entry) {
  if (!migration::is_large(entry) ||
      (entry.type() == values::Type::document && !check_.indexes().empty()))
    return false;
  TRY_DO(send_batch());
  TRY_DO(await_batch());
  if (!try_piecewise(servers_, item.key, entry.type(), options_.replaces).empty()) return false;
  if (!options_.replaces) {
    TRY(const std::vector<Presence> found, find_keys(servers_, {&item.key, 1}));
    if (found[0].exists) {
      outcome_.existing.add(kKeySubject, item.key.key);
      return true;
    }
  }
  const Servers::Answer answer = write_piecewise(servers_, item, entry, options_.replaces);
  has_used_commands_ = true;
  if (!answer.replies || answer.error().starts_with("NOPERM") ||
      answer.error().contains("Protocol error"))
    return false;
  TRY_DO(take(item, answer));
  return true;
}

// A long payload travels alone, because the server may close the connection over it.
Result<> LiveTarget::add_key(unsigned database, const store::Entry& entry, UnixMs expiry) {
  Item item{{{database, std::string(entry.key())}, "", expiry},
            memory_need_of(entry),
            lasts_until(entry, expiry)};
  if (check_.is_too_large(item.key)) {
    outcome_.left_out.add(kKeySubject, item.key.key);
    return {};
  }
  TRY(const bool is_added, add_large_key(item, entry));
  if (is_added) return {};
  item.payload = keys::dump_value(entry);
  const std::size_t bytes = item.payload.size() + item.key.key.size();
  if (filling_bytes_ + bytes > kLiveBatchBytes || filling_.size() == kLiveBatchKeys)
    TRY_DO(send_batch());
  filling_bytes_ += bytes;
  filling_.push_back(std::move(item));
  return {};
}

// The indexes come before the keys. They are then complete when the restore ends, and it notices
// the memory that they take.
Result<> LiveTarget::begin() {
  has_begun_ = true;
  for (const auto& [address, state] : check_.primaries())
    if (state.room && !(state.evicts && options_.allows_eviction))
      needs_[address] = check_.needs().contains(address) ? check_.needs().at(address) : 0;
  for (const TargetCheck::SavedIndexes& saved : check_.indexes()) {
    for (const std::string& name : saved.existing)
      if (!options_.replaces) outcome_.existing.add(kIndexSubject, name);
    const Judge judge_index = [this](Bytes name, const Servers::Answer& answer) {
      return judge(kIndexSubject, name, answer);
    };
    TRY(const search::Words kept,
        define_indexes(servers_, saved, options_.replaces, judge_index, repository_.console));
    for (const std::string& alias : kept) outcome_.existing.add("the alias", alias);
  }
  return {};
}

Result<> LiveTarget::send_batch() {
  TRY_DO(await_batch());
  if (!has_begun_) TRY_DO(begin());
  if (!needs_.empty()) TRY_DO(check_primaries());
  if (std::exchange(filling_bytes_, 0) > kLiveBatchBytes && argument_limit_ == SIZE_MAX)
    argument_limit_ = read_argument_limit(servers_);
  sent_ = std::exchange(filling_, {});
  std::vector<Servers::Request> requests;
  for (const Item& item : sent_) {
    if (!can_restore(item)) continue;
    const std::string deadline = std::to_string(item.expiry == kNoExpiry ? 0 : item.expiry);
    std::vector<Bytes> words{"RESTORE", item.key.key, deadline, item.payload, "ABSTTL"};
    if (options_.replaces) words.emplace_back("REPLACE");
    requests.push_back({item.key, std::move(changes::Questions().add(words)),
                        options_.replaces && item.payload.size() <= kLiveBatchBytes});
  }
  answers_ = servers_.start(std::move(requests));
  return {};
}

Result<> LiveTarget::await_batch() {
  if (!answers_.valid()) return {};
  const Servers::Answers answers = answers_.get();
  auto next = answers.begin();
  std::vector<const Item*> others;
  for (const Item& item : sent_) {
    const Servers::Answer* const answer = can_restore(item) ? &*next++ : nullptr;
    const bool was_too_large = answer != nullptr && item.payload.size() > kLiveBatchBytes &&
                               (!answer->replies || answer->error().contains("Protocol error"));
    if (was_too_large) {
      argument_limit_ = kLiveBatchBytes;
      (void)find_keys(servers_, {&item.key, 1});  // a question survives the end of the connection
    }
    if (answer == nullptr || was_too_large || is_about_payload(answer->error()))
      others.push_back(&item);
    else
      TRY_DO(take(item, *answer));
  }
  has_used_commands_ = has_used_commands_ || !others.empty();
  const Servers::Answers outcomes = write_piecewise(
      servers_, std::vector<const DumpedKey*>(others.begin(), others.end()), options_.replaces);
  for (std::size_t i = 0; i < others.size(); ++i) TRY_DO(take(*others[i], outcomes[i]));
  return {};
}

Result<> LiveTarget::take(const Item& item, const Servers::Answer& answer) {
  if (answer.error() == kValueVanished) {
    ++outcome_.keys_written;
    note_gone(item.key.key, item.lasts_until);
    return {};
  }
  if (!answer.replies &&
      std::max<std::uint64_t>(item.payload.size(), item.memory_bytes) > kLiveBatchBytes)
    return refused(kKeySubject, item.key.key,
                   answer.error() +
                       "; an element may exceed its proto-max-bulk-len or its "
                       "client-query-buffer-limit");
  TRY(const bool is_written, judge(kKeySubject, item.key.key, answer));
  return is_written ? note_written(item, answer.server) : Result<>();
}

// A key that may have expired does not count.
void LiveTarget::note_gone(Bytes key, UnixMs end) {
  constexpr UnixMs kClockErrorMs = 1000;
  const UnixMs now = clock_ ? clock_->now() : repository_.env.unix_ms();
  if (end > now + kClockErrorMs) outcome_.gone.add(kKeySubject, key);
}

// Returns whether the key or the library was written.
Result<bool> LiveTarget::judge(Bytes kind, Bytes name, const Servers::Answer& answer) {
  const std::string error = answer.error();
  if (error.empty()) return true;
  if (error.starts_with("BUSYKEY") ||
      (error.starts_with("ERR Library") && error.ends_with("already exists")))
    outcome_.existing.add(kind, name);
  else if (options_.is_best_effort && (error.starts_with("ERR") || error.starts_with("NOPERM")))
    outcome_.left_out.add(kind, name);
  else
    return refused(kind, name, error);
  return false;
}

// In these records, the time until which a key lasts takes the place of the offset.
Result<> LiveTarget::note_written(const Item& item, const Address& server) {
  constexpr std::size_t kPieceBytes = std::size_t{4} << 20;
  ++outcome_.keys_written;
  if (const auto need = needs_.empty() ? needs_.end() : needs_.find(server.to_string());
      need != needs_.end())
    need->second -= std::min(need->second, item.memory_bytes);
  const Bytes name = item.key.key;
  const changes::Command record{item.key.database, {&name, 1}};
  append_records(last_written_, {{&record, 1}, item.lasts_until});
  if (last_written_.size() < kPieceBytes) return {};
  return written_.add(0, std::exchange(last_written_, {}));
}

Result<> LiveTarget::add_function(const std::string& name, Bytes code) {
  TRY_DO(send_batch());
  TRY_DO(await_batch());
  TRY(const Servers::Answers answers,
      servers_.send_to_each_primary(
          {.commands = options_.replaces ? one_command({"FUNCTION", "LOAD", "REPLACE", code})
                                         : one_command({"FUNCTION", "LOAD", code}),
           .may_repeat = options_.replaces}));
  const auto gravity = [](const Servers::Answer& answer) {
    return answer.error().empty() ? 0 : answer.error().ends_with("already exists") ? 1 : 2;
  };
  TRY_DO(judge(kLibrarySubject, name, *std::ranges::max_element(answers, {}, gravity)));
  return {};
}

// A failover can undo writes. The count finds a missing key, but not an old or a partial value.
Result<> LiveTarget::check_primaries() {
  TRY(const PrimaryStates now, read_primaries(servers_));
  outcome_.evicted_keys = 0;
  for (const auto& [address, before] : check_.primaries()) {
    if (!before.is_known) continue;
    const auto same =
        std::ranges::find(now, before.run_id, [](const auto& each) { return each.second.run_id; });
    if (same != now.end() && same->second.is_replica == before.is_replica)
      outcome_.evicted_keys +=
          same->second.evicted_keys - std::min(before.evicted_keys, same->second.evicted_keys);
    else if ((options_.replaces && check_.existing().count > 0) || has_used_commands_)
      return fail(address +
                  " has failed, restarted or ceased to be a primary, so some keys may not have "
                  "their restored values; only a repetition with --replace corrects them");
  }
  if (outcome_.evicted_keys > 0 && !options_.allows_eviction)
    return fail(
        fmt::format("the target has evicted {} during the restore; raise its maxmemory, or add "
                    "--allow-eviction",
                    counted(outcome_.evicted_keys, "key")));
  return check_room(now, needs_);
}

Result<> LiveTarget::count_keys(Bytes records) {
  std::vector<changes::Key> keys;
  std::vector<UnixMs> ends;
  const auto count = [&]() -> Result<> {
    TRY_IN(const std::vector<Presence> found, find_keys(servers_, keys), "count the keys");
    for (std::size_t i = 0; i < keys.size(); ++i)
      if (!found[i].exists && found[i].refusal.empty()) note_gone(keys[i].key, ends[i]);
    keys.clear();
    ends.clear();
    return {};
  };
  TRY_DO(read_records(records, [&](UnixMs end, const changes::Command& record) {
    keys.push_back({record.database, std::string(record.words[0])});
    ends.push_back(end);
    return keys.size() < kLiveBatchKeys ? Result<>() : count();
  }));
  return count();
}

Result<> LiveTarget::finish() {
  TRY_DO(send_batch());
  TRY_DO(await_batch());
  needs_.clear();
  Progress progress(repository_.console, "counting the keys", written_.size());
  TRY_DO(
      written_.read(progress, [this](std::int64_t, Bytes records) { return count_keys(records); }));
  TRY_DO(count_keys(last_written_));
  TRY_DO(check_primaries());
  for (const TargetCheck::SavedIndexes& saved : check_.indexes())
    TRY_DO(await_indexes(servers_, saved, repository_.console));
  return {};
}

}  // namespace banyan::backup
