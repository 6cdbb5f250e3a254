#include "programs/backup/restoring/extraction.h"

#include <fmt/core.h>

#include <ranges>

#include "commands/cold_record.h"
#include "data/persist/saved_indexes.h"
#include "data/values/hash_value.h"
#include "os/allowance.h"
#include "programs/backup/restoring/base_reading.h"
#include "programs/backup/restoring/log_spool.h"
#include "programs/backup/restoring/replay.h"
#include "programs/backup/store/times.h"
#include "resp/value.h"
#include "topology/slot_map.h"

namespace banyan::backup {
namespace {

void shift_fields(store::Entry& entry, std::int64_t shift) {
  if (entry.type() != values::Type::hash) return;
  values::Hash hash(entry.body());
  if (hash.soonest_expiry() == kNoExpiry) return;
  std::vector<std::pair<std::string, UnixMs>> expiring;
  hash.for_each([&](const values::HashField& field) {
    if (field.expiry != kNoExpiry) expiring.emplace_back(field.member, field.expiry);
  });
  constexpr UnixMs kFieldExpiryMax = (UnixMs{1} << 46) - 1;  // what Redis accepts
  for (const auto& [field, expiry] : expiring)
    hash.set_expiry(field, std::max(expiry, std::min(expiry + shift, kFieldExpiryMax)));
}

std::string short_quote(Bytes text) { return resp::quoted(text.substr(0, 100)); }

class Extraction {
 public:
  Extraction(const Repository& repository, const Plan& plan, const ExtractionOptions& options,
             LogSpool& spool, Target& target, bool is_trial)
      : repository_(repository),
        plan_(plan),
        options_(options),
        target_(target),
        filter_(options.filter),
        slots_(plan.backup->slots),
        now_(options.target_clock ? options.target_clock->correct(repository.env.unix_ms())
                                  : repository.env.unix_ms()),
        shift_(options.shifts_expiry ? std::max<UnixMs>(now_ - plan.point.latest, 0) : 0),
        is_trial_(is_trial),
        spool_(spool),
        moving_(slots_) {
    for (const Point::Shard& shard : plan.point.shards)
      for (const auto& [first, last] : shard.moving)
        for (std::uint32_t slot = first; slot <= last && slot < slots_; ++slot)
          moving_[slot] = true;
  }

  Result<Extracted> run();

 private:
  Result<> take_shard(std::size_t shard, Progress& progress);
  Result<> replay_log(std::size_t shard, Replay& replay, Progress& progress);
  Result<> take_own(Replay& replay);
  Result<> take_if_own(unsigned database, store::Entry& entry);
  Result<> keep_if_late(unsigned database, const store::Entry& entry);
  Result<persist::OwnedEntry> copy_of(unsigned database, const store::Entry& entry) const;
  Result<> pass_on(unsigned database, store::Entry& entry);
  Result<> leave_out(const std::string& why);
  void say_once(const std::string& text) {
    if (!is_trial_ && said_.insert(text).second) repository_.console.say(text);
  }
  bool may_concern_wanted_keys(const changes::Command& command) const {
    return filter_.checksum().empty() ||
           std::ranges::any_of(command.words.subspan(1), [&](Bytes word) {
             return filter_.wants_key({command.database, word});
           });
  }
  bool is_in_wanted_slot(Bytes key) const {
    return options_.slots.empty() ||
           std::ranges::any_of(options_.slots,
                               [slot = topology::slot_of(key, slots_)](const auto& run) {
                                 return run.first <= slot && slot <= run.second;
                               });
  }
  bool is_wanted(std::uint64_t database, Bytes key) const {
    return filter_.wants_key({static_cast<std::int64_t>(database), key}) &&
           is_in_wanted_slot(key) && !topology::is_control_key(key);
  }

  const Repository& repository_;
  const Plan& plan_;
  const ExtractionOptions& options_;
  Target& target_;
  const changes::Filter filter_;
  const std::uint32_t slots_;
  const UnixMs now_;
  const std::int64_t shift_;
  const bool is_trial_;
  LogSpool& spool_;
  std::set<std::string> said_;
  changes::SlotSet owned_, moving_;  // slots that this shard owns, and that move in any shard
  std::set<changes::Key> unmoved_;   // keys of moving slots that their owners still had
  std::map<changes::Key, persist::OwnedEntry> late_;
  std::map<std::string, std::string> functions_;
  search::Catalogs catalogs_;
  Extracted totals_;
};

Result<Extracted> Extraction::run() {
  const std::vector<Base>& bases = plan_.backup->bases;
  std::uint64_t base_bytes = 0, log_bytes = 0;
  for (std::size_t shard = 0; shard < bases.size(); ++shard) {
    base_bytes += bases[shard].bytes;
    log_bytes += spool_.of_shard(shard).size();
  }
  Progress progress(repository_.console,
                    is_trial_ ? "checking the backup and the target" : "restoring",
                    base_bytes + log_bytes);
  for (std::size_t shard = 0; shard < bases.size(); ++shard) TRY_DO(take_shard(shard, progress));
  for (const auto& [key, entry] : late_)
    if (!unmoved_.contains(key)) TRY_DO(pass_on(static_cast<unsigned>(key.database), *entry));
  if (options_.is_partial()) functions_.clear();
  for (const auto& [name, code] : functions_) TRY_DO(target_.add_function(name, code));
  totals_.functions = functions_.size();
  for (const auto& [database, catalog] : catalogs_.by_database)
    if (!options_.is_partial() && !catalog.is_empty())
      TRY_DO(target_.add_indexes(static_cast<unsigned>(database), catalog));
  // After a mistyped pattern, an empty snapshot must not replace a full one.
  if (totals_.keys > 0 || !options_.is_partial()) TRY_DO(target_.finish());
  return totals_;
}

Result<> Extraction::take_shard(std::size_t shard, Progress& progress) {
  owned_ = changes::set_of(plan_.point.shards[shard].slots, slots_);
  const bool has_log = spool_.of_shard(shard).size() > 0;
  Replay replay(slots_ == kClusterSlots,
                {&repository_.env.files(), options_.temporary_directory,
                 options_.memory_bytes.value_or(os::allowed_memory_bytes() / 2)});
  TRY_DO(replay.use(plan_.backup->bases[shard].series_settings));
  const auto on_key = [&](std::uint64_t database, persist::OwnedEntry entry) -> Result<> {
    if (has_log || database >= Replay::kDatabases) {
      TRY_DO(replay.insert(database, std::move(entry)));
      return replay.make_room(0);
    }
    TRY_DO(keep_if_late(static_cast<unsigned>(database), *entry));
    return take_if_own(static_cast<unsigned>(database), *entry);
  };
  const auto on_foreign_key = [&](std::uint64_t database, Bytes key,
                                  const std::string& type) -> Result<> {
    if (!is_wanted(database, key)) return {};
    return leave_out(fmt::format("the key {} has the type {}, which Banyan does not have",
                                 short_quote(key), type));
  };
  const auto on_indexes = [&](std::uint64_t database, std::span<const Bytes> words) -> Result<> {
    const Result<> ran = replay.run({static_cast<std::int64_t>(database), words});
    if (ran || options_.is_partial()) return {};
    return leave_out("a search index cannot be restored: " + ran.error().describe());
  };
  const auto on_aux = [&](Bytes name, Bytes value) -> Result<> {
    replay.note_aux(name);
    if (shard != 0 || options_.is_partial() || !persist::database_of_graphs(name)) return {};
    return target_.add_graph_field(name, value);
  };
  TRY_DO(load_base(repository_, plan_.backup->bases[shard], progress,
                   {on_key, [&](Bytes code) { return replay.add_function(code); }, on_foreign_key,
                    on_aux, on_indexes}));
  return replay_log(shard, replay, progress);
}

Result<> Extraction::replay_log(std::size_t shard, Replay& replay, Progress& progress) {
  bool is_beyond_point = false;
  const auto on_run = [&](UnixMs time, Bytes records) {
    replay.set_time(time);
    return read_records(records, [&](std::int64_t offset, const changes::Command& command) {
      if (offset > plan_.point.shards[shard].offset && !std::exchange(is_beyond_point, true))
        if (Result<> taken = take_own(replay); !taken) return taken;
      Result<> ran = replay.run(command);
      if (ran)
        return replay.make_room(std::ranges::fold_left(
            command.words | std::views::transform(&Bytes::size), 0UZ, std::plus()));
      if (!may_concern_wanted_keys(command)) {
        say_once(upper(command.words[0].substr(0, 100)) +
                 " cannot be replayed, and is skipped where it names none of the selected keys");
        return Result<>();
      }
      return leave_out(fmt::format("the command {} {} of about {} cannot be replayed: {}",
                                   upper(command.words[0].substr(0, 100)),
                                   command.words.size() > 1 ? short_quote(command.words[1]) : "",
                                   time_text(time), ran.error().describe()));
    });
  };
  TRY_DO(spool_.of_shard(shard).read(progress, on_run));
  if (!is_beyond_point) TRY_DO(take_own(replay));
  if (std::ranges::count(moving_, true) == 0) return {};
  return replay.for_each(
      [this](unsigned database, store::Entry& entry) { return keep_if_late(database, entry); });
}

Result<> Extraction::take_own(Replay& replay) {
  const bool has_slots = slots_ == 0 || std::ranges::count(owned_, true) > 0;
  for (const auto& [name, code] : replay.functions())
    if (has_slots && functions_.try_emplace(name, code).first->second != code)
      say_once(fmt::format(
          "the shards had different libraries named {}; the library of the first shard is restored",
          name));
  for (const auto& [database, catalog] : replay.catalogs().by_database)
    if (has_slots) catalogs_.by_database[database].merge(catalog);
  return replay.for_each(
      [this](unsigned database, store::Entry& entry) { return take_if_own(database, entry); });
}

Result<> Extraction::take_if_own(unsigned database, store::Entry& entry) {
  if (repository_.console.is_stopping) return fail(Errc::closed, "interrupted");
  const Bytes key = entry.key();
  if (slots_ == 0 && key == topology::SlotMap::kKey)
    say_once(
        "warning: the source had a slot map, so this backup has only one of its sharded groups");
  if (!is_wanted(database, key)) return {};
  if (slots_ != 0) {
    const std::uint32_t slot = topology::slot_of(key, slots_);
    totals_.strays += !owned_[slot] && !moving_[slot] ? 1U : 0U;
    if (!owned_[slot]) return {};
    if (moving_[slot]) unmoved_.insert({database, std::string(key)});
  }
  return pass_on(database, entry);
}

Result<> Extraction::keep_if_late(unsigned database, const store::Entry& entry) {
  if (slots_ == 0) return {};
  const Bytes key = entry.key();
  const std::uint32_t slot = topology::slot_of(key, slots_);
  if (!moving_[slot] || owned_[slot] || !is_wanted(database, key)) return {};
  TRY(persist::OwnedEntry copy, copy_of(database, entry));
  late_[{database, std::string(key)}] = std::move(copy);
  return {};
}

// The copy is in memory, also if the replay has moved the value to a temporary file.
Result<persist::OwnedEntry> Extraction::copy_of(unsigned database,
                                                const store::Entry& entry) const {
  if (!entry.is_cold())
    return persist::OwnedEntry(store::Entry::make_copy(entry, entry.key(), entry.expiry()));
  store::ColdRead read(database, entry);
  read.perform();
  if (!read.record)
    return fail(Errc::io, fmt::format("a temporary file in {} cannot be read: {}",
                                      options_.temporary_directory, read.record.error().text()));
  return commands::load_cold_record(read, {});
}

Result<> Extraction::pass_on(unsigned database, store::Entry& entry) {
  if (entry.is_cold()) {
    TRY(const persist::OwnedEntry copy, copy_of(database, entry));
    return pass_on(database, *copy);
  }
  UnixMs expiry = entry.expiry();
  if (entry.has_expiry()) expiry += std::min(shift_, INT64_MAX - expiry);
  if (entry.has_expiry() && expiry <= now_) {
    totals_.expired += entry.expiry() > plan_.point.latest ? 1U : 0U;
    return {};
  }
  if (shift_ != 0) shift_fields(entry, shift_);
  ++totals_.keys;
  return target_.add_key(database, entry, expiry);
}

Result<> Extraction::leave_out(const std::string& why) {
  constexpr std::uint64_t kNamedMax = 10;
  if (!options_.is_best_effort) return fail(why + "; --best-effort would leave it out");
  if (++totals_.left_out <= kNamedMax) say_once(why);
  return {};
}

}  // namespace

Result<Extracted> extract(const Repository& repository, const Plan& plan,
                          const ExtractionOptions& options, Target& target, Target* trial) {
  LogSpool spool(repository, plan);
  TRY_DO(spool.fill(options.temporary_directory));
  if (trial != nullptr) TRY_DO(Extraction(repository, plan, options, spool, *trial, true).run());
  return Extraction(repository, plan, options, spool, target, false).run();
}

}  // namespace banyan::backup
