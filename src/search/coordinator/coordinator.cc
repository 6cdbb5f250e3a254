#include "search/coordinator/coordinator.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/too_old.h"
#include "resp/index_writes.h"
#include "search/requests/parse_request.h"
#include "search/requests/replies.h"

namespace banyan::search {
namespace {

// Even without a timeout, shards that do not answer are not asked for longer than this.
constexpr Duration kRetriesMax = 30s;
// Deleting the keys of an index takes as long as it must, so the timeout begins anew afterwards.
constexpr Duration kPurgeMax = 600s;
// A shard has the same timeout, and its own error explains more than ours would.
constexpr Duration kGrace = 500ms;

// These errors end when a shard has loaded its data, or when a failover is over.
bool may_pass(Bytes error) {
  constexpr Bytes kCodes[] = {"LOADING",    "BUSY",     "CLUSTERDOWN", "TRYAGAIN",
                              "MASTERDOWN", "READONLY", "REDIRECT",    "NOREPLICAS"};
  return std::ranges::count(kCodes, error.substr(0, error.find(' '))) > 0;
}

}  // namespace

Result<> check_change(const Permit& permit, const Catalog& catalog, const Change& change) {
  for (const auto& [name, entry] : change.entries.entries())
    for (const Catalog::Named* const index :
         {catalog.find_index(name), change.entries.find_index(name),
          entry.target ? catalog.find_index(*entry.target) : nullptr})
      if (index != nullptr)
        TRY_DO(permit(*index->second.definition,
                      change.purged == name || (entry.definition != nullptr &&
                                                entry.definition->idle_seconds_max != 0)));
  const WordLists::Items& items = change.entries.word_lists().items();
  // A dictionary counts as an index whose prefix is its name.
  for (auto each = items.begin(); each != items.end() && !each->first.is_synonym;
       each = items.lower_bound({false, each->first.list + '\0'}))
    TRY_DO(permit({.prefixes = {each->first.list}}, false));
  for (auto each = items.lower_bound({true}); each != items.end();
       each = items.lower_bound({true, each->first.list + '\0'}))
    if (const Catalog::Named* const index = catalog.find_index(each->first.list))
      TRY_DO(permit(*index->second.definition, false));
  return {};
}

Result<> check_listing(const Permit& permit, const Catalog& catalog, std::span<const Bytes> words) {
  const Catalog::Named* const index =
      equals_ignoring_case(words[0], "FT.SYNDUMP") ? catalog.find_index(words[1]) : nullptr;
  return index == nullptr ? Result<>() : permit(*index->second.definition, false);
}

Coordinator::Coordinator(Words command, Settings settings, Instant now, UnixMs unix_now)
    : words_(std::move(command)), settings_(std::move(settings)), unix_now_(unix_now), began_(now) {
  const std::vector<Bytes> words = views_of(words_);
  Duration timeout = settings_.timeout;
  if (time_series::is_label_query(words[0])) {
    command_ = Command::series;
    Result<time_series::LabelQuery> query = time_series::parse_label_query(words);
    if (!query) error_ = query.error();
    if (query)
      series_ = std::make_unique<SeriesMerge>(*std::move(query), settings_.protocol,
                                              settings_.key_permit);
  } else if (lists_catalog(words[0])) {
    command_ = Command::list;
  } else if (equals_ignoring_case(words[0], "FT.INFO")) {
    command_ = Command::info;
  } else if (resp::index_command_of(words).empty()) {
    command_ = Command::query;
    const Result<Request> request = parse_request(words, nullptr, settings_.defaults);
    if (!request) error_ = request.error();
    if (request && request->timeout) timeout = *request->timeout;
  }
  if (command_ <= Command::info) begin_gathering();
  timeout_ = timeout > 0us ? timeout : std::chrono::hours(24 * 365);
  deadline_ = now + timeout_;
  last_retry_ = std::min(deadline_, now + kRetriesMax);
}

Duration Coordinator::patience(Instant now) const {
  const bool purges = change_ && phase_ == Phase::gathering;
  return std::max(deadline_ - now, purges ? kPurgeMax : 0us) + kGrace;
}

void Coordinator::begin_gathering() {
  phase_ = Phase::gathering;
  missing_.set();
  parts_.clear();
  part_bytes_ = 0;
}

std::vector<Coordinator::Ask> Coordinator::begin_round(Layout layout) {
  layout_ = std::move(layout);
  is_round_whole_ = !layout_.shards.empty();
  if (layout_.shards.empty()) obstacle_ = "no shard is known";
  if (layout_.slot_count == kCodisSlots) missing_ &= ~Slots() >> (kClusterSlots - kCodisSlots);
  std::vector<std::string> names;
  for (const Layout::Shard& shard : layout_.shards) names.push_back(shard.name);
  if (phase_ > Phase::comparing && names != compared_) phase_ = Phase::comparing;
  if (phase_ == Phase::comparing) {
    encoded_.assign(names.size(), {});
    compared_ = std::move(names);
  }
  std::vector<Ask> asks;
  for (std::size_t i = 0; i < layout_.shards.size(); ++i) {
    if (phase_ == Phase::comparing) {
      asks.push_back({i, {"FT._CATALOG", "2"}});  // a shard that is too old refuses the argument
    } else if (phase_ == Phase::gathering) {
      if ((layout_.shards[i].slots & missing_).any())
        asks.push_back({i, ask_for_part(layout_.shards[i])});
    } else if (phase_ == Phase::deciding) {
      if (i == arbiter()) asks.push_back({i, ask_to_merge(change_->entries, base_)});
    } else if (const Catalog lacking = catalog_.later_than(of_shards_[i]); !lacking.is_empty()) {
      asks.push_back({i, ask_to_merge(lacking, "")});
    }
  }
  may_have_changed_ |= change_ && phase_ != Phase::comparing && !asks.empty();
  return asks;
}

std::size_t Coordinator::arbiter() const {
  return static_cast<std::size_t>(std::ranges::min_element(compared_) - compared_.begin());
}

Words Coordinator::ask_to_merge(const Catalog& entries, Bytes base) const {
  Words words{"FT._MERGE", entries.encode(), std::string(base)};
  if (change_)
    for (const auto& [name, entry] : change_->entries.entries()) words.push_back(name);
  return words;
}

Words Coordinator::ask_for_part(const Layout::Shard& shard) const {
  const std::string scope =
      Scope{layout_.slot_count, layout_.map_version, shard.slots & missing_}.encode();
  if (change_) return {"FT._PURGE", scope, *change_->purged};
  Words words{command_ == Command::series ? "TS._PART" : "FT._PART", scope};
  words.insert(words.end(), words_.begin(), words_.end());
  return words;
}

void Coordinator::on_reply(std::size_t shard, const Result<resp::Value>& reply) {
  const std::string& name = layout_.shards.at(shard).name;
  if (!reply || (reply->is_error() && may_pass(reply->text))) {
    is_round_whole_ = false;
    obstacle_ = fmt::format("{}: {}", name, reply ? reply->text : reply.error().describe());
  } else if (reply->is_error() && reply->text == kChangedMeanwhile) {
    is_round_whole_ = false;
    obstacle_ = "other clients are changing the same definition";
    change_.reset();
  } else if (reply->is_error() && phase_ == Phase::comparing &&
             reply->text.contains("wrong number of arguments")) {
    error_ = fail(too_old("the shard " + name)).error();
  } else if (reply->is_error()) {
    error_.emplace(Errc::custom, fmt::format("{} (from the shard {})", reply->text, name));
  } else if (const Result<> taken = take(shard, *reply); !taken) {
    error_ = taken.error();
  }
}

Result<> Coordinator::take(std::size_t shard, const resp::Value& reply) {
  if (phase_ > Phase::comparing) return {};
  if (phase_ == Phase::comparing) return encoded_[shard] = reply.text, Result<>();
  TRY(Part part, Part::decode(reply.text));
  if (layout_.slot_count != 0) {
    if (part.slots.none() || (part.slots & ~missing_).any()) return {};
    missing_ &= ~part.slots;
  }
  part_bytes_ += part.rows.size();
  TRY_DO(holding_.resize(part_bytes_));
  // The order of the parts decides between equal rows, and must not depend on who replied first.
  const auto order = [&](const Part& each) { return each.slots._Find_first(); };
  if (layout_.slot_count == 0) part.slots = Slots().set(shard % kClusterSlots);
  const auto place = std::ranges::upper_bound(parts_, order(part), {}, order);
  parts_.insert(place, std::move(part));
  return {};
}

Coordinator::Next Coordinator::settle(Result<Next> next) {
  if (next) return *next;
  error_ = std::move(next).error();
  return Next::answer;
}

Coordinator::Next Coordinator::give_up(Bytes error) {
  return settle(fail(Errc::custom, may_have_changed_
                                       ? fmt::format("UNCERTAIN{}", error.substr(error.find(' ')))
                                       : std::string(error)));
}

Coordinator::Next Coordinator::end_round(Instant now) {
  if (error_) return Next::answer;
  if (phase_ == Phase::gathering) return settle(end_gathering(now));
  if (!is_round_whole_) {
    phase_ = Phase::comparing;
    return settle(retry(now, "not all shards have the definitions"));
  }
  if (phase_ == Phase::deciding) {
    base_.clear();
    of_shards_[arbiter()].merge(change_->entries);
  }
  if (phase_ != Phase::merging) return settle(end_comparing());
  if (command_ > Command::info && !(change_ && change_->purged)) return Next::answer;
  begin_gathering();
  return Next::round;
}

Result<Coordinator::Next> Coordinator::retry(Instant now, Bytes what) {
  if (now < last_retry_) return Next::round_after_pause;
  return fail(Errc::custom, fmt::format("{} {}{}{}", may_have_changed_ ? "UNCERTAIN" : "TRYAGAIN",
                                        what, obstacle_.empty() ? "" : "; ", obstacle_));
}

// Shards that agree have nothing to send to each other. Of their lists of words, which can be long,
// only the items that concern the command are then read.
Result<> Coordinator::decode_catalogs() {
  const std::vector<std::string> encoded = std::exchange(encoded_, {});
  have_differed_ |= std::ranges::count(encoded, encoded[0]) != std::ssize(encoded);
  of_shards_.assign(encoded.size(), {});
  unread_items_ = 0;
  if (have_differed_) {
    for (std::size_t i = 0; i < encoded.size(); ++i) {
      TRY(of_shards_[i], Catalog::decode(encoded[i]));
      catalog_.merge(of_shards_[i]);
    }
    return {};
  }
  const std::string command = upper(words_[0]);
  const bool of_synonyms = command.starts_with("FT.SYN") || command.starts_with("FT.DROP");
  const bool of_dictionary = command.starts_with("FT.DICT"), dumps = command == "FT.DICTDUMP";
  const std::set<Bytes> named(words_.begin(), words_.end());
  const auto is_wanted = [&](bool is_synonym, Bytes list, Bytes word) {
    const bool wants = is_synonym
                           ? of_synonyms
                           : of_dictionary && list == words_[1] && (dumps || named.contains(word));
    unread_items_ += wants ? 0 : 1;
    return wants;
  };
  TRY(const Catalog common, Catalog::decode(encoded[0], is_wanted));
  std::ranges::fill(of_shards_, common);
  catalog_.merge(common);
  return {};
}

// The keys of an index are deleted while all shards have its definition, and only then is it
// dropped. A command that fails in between can therefore be repeated.
Result<Coordinator::Next> Coordinator::end_comparing() {
  if (phase_ == Phase::comparing) TRY_DO(decode_catalogs());
  if (command_ == Command::change && !change_) {
    TRY(Change change, plan_change(catalog_, views_of(words_), unix_now_, unread_items_));
    TRY_DO(check_change(settings_.permit, catalog_, change));
    for (const auto& [name, entry] : change.entries.entries())
      if (entry.definition != nullptr && entry.definition->idle_seconds_max != 0 &&
          entry.alterations == nullptr)
        return fail(
            "TEMPORARY is not supported with several shards, because none of them sees all uses of "
            "the index");
    change_ = std::move(change);
    base_ = catalog_.without_word_lists().encode();
  }
  phase_ = change_ && !change_->purged && !base_.empty() ? Phase::deciding : Phase::merging;
  if (change_ && base_.empty()) catalog_.merge(change_->entries);
  if (command_ != Command::list) return Next::round;
  TRY_DO(check_listing(settings_.permit, catalog_, views_of(words_)));
  return Next::answer;
}

Result<Coordinator::Next> Coordinator::end_gathering(Instant now) {
  if (layout_.slot_count == 0 ? !is_round_whole_ : missing_.any()) {
    const std::string what =
        layout_.slot_count == 0
            ? "the answer is incomplete"
            : fmt::format(
                  "the answer is incomplete, because {} slots from slot {} on are moving "
                  "or have no primary",
                  missing_.count(), missing_._Find_first());
    // These parts are not limited to slots, so a shard must not contribute twice.
    if (layout_.slot_count == 0 || command_ == Command::info) begin_gathering();
    return retry(now, what);
  }
  obstacle_.clear();
  if (change_) last_retry_ = std::max(last_retry_, now + std::min(timeout_, kRetriesMax));
  deadline_ = std::max(deadline_, last_retry_);
  const auto differs = [&](const Part& part) { return part.catalog != parts_[0].catalog; };
  if (std::ranges::none_of(parts_, differs)) return combine();
  phase_ = Phase::comparing;
  if (++comparisons_ == 1) return Next::round;
  return retry(now, "the shards have different definitions of the index");
}

Result<Coordinator::Next> Coordinator::combine() {
  for (const Part& part : parts_)
    if (!part.error.empty()) return fail(Errc::custom, part.error);
  if (change_) {
    change_->purged.reset();
    phase_ = Phase::comparing;
    return Next::round;
  }
  if (command_ == Command::series) return work(deadline_);
  TRY(catalog_, Catalog::decode(parts_[0].catalog));
  const Catalog::Named* const index = catalog_.find_index(words_[1]);
  if (index == nullptr) return no_such_index(words_[0], words_[1]);
  TRY_DO(settings_.permit(*index->second.definition, false));
  if (command_ == Command::info) {
    Row row;
    for (const Part& part : parts_) {
      Unpacker in(part.rows);
      unpack_row(in, row);
      if (!in.is_good()) return damaged_part();
      figures_.add(row);
    }
    return Next::answer;
  }
  for (const Part& part : parts_) total_ += part.total;
  TRY(request_,
      parse_request(views_of(words_), index->second.definition.get(), settings_.defaults));
  pipeline_.emplace(request_.stages_of_coordinator(), holding_.bytes_max());
  return work(deadline_);
}

Result<bool> Coordinator::run_pipeline() {
  std::int64_t work = kWorkOfSlice;
  for (Row row; !parts_.empty(); parts_.pop_front()) {
    const Part& part = parts_.front();
    for (Unpacker in(Bytes(part.rows).substr(pushed_bytes_)); !in.is_at_end();) {
      if (pushed_bytes_ != 0 && pipeline_->is_satisfied()) break;
      if (work <= 0) return false;
      unpack_row(in, row);
      if (!in.is_good()) return damaged_part();
      const std::size_t end = part.rows.size() - in.rest().size();
      const bool is_profile = pushed_bytes_ == 0 && request_.profile != Request::Profile::none;
      work -= 10 + static_cast<std::int64_t>(end - std::exchange(pushed_bytes_, end)) / 16;
      if (is_profile) profiles_.push_back(cell(row, 0).as_tree());
      if (!is_profile)
        TRY_DO(part.is_partial ? pipeline_->push_partial(row, work) : pipeline_->push(row, work));
    }
    part_bytes_ -= part.rows.size();
    pushed_bytes_ = 0;
  }
  return pipeline_->finish(work);
}

Coordinator::Next Coordinator::work(Instant now) {
  if (now > deadline_) return settle(fail_as_redis("Timeout limit was reached"));
  return settle([&]() -> Result<Next> {
    TRY(const bool is_done, series_ ? series_->advance(parts_) : run_pipeline());
    TRY_DO(holding_.resize(series_ ? series_->memory_bytes(parts_)
                                   : part_bytes_ + pipeline_->memory_bytes()));
    return is_done ? Next::answer : Next::work;
  }());
}

void Coordinator::write_answer(resp::ReplyWriter& reply, Cursors& cursors, Bytes user,
                               Instant now) {
  if (error_) return reply.error(*error_);
  switch (command_) {
    case Command::change:
      return change_->count ? reply.integer(*change_->count) : reply.ok();
    case Command::list:
      if (const Result<> written = write_from_catalog(reply, catalog_, views_of(words_)); !written)
        reply.error(written.error());
      return;
    case Command::info:
      return write_info(reply, *catalog_.find_index(words_[1]), figures_);
    case Command::series:
      return series_->write(reply);
    case Command::query:
      break;
  }
  (void)holding_.resize(0);  // a cursor takes the rows over
  Found found = pipeline_->take(total_);
  found.profiles = std::move(profiles_);
  found.milliseconds = std::chrono::duration<double, std::milli>(now - began_).count();
  const Result<> written =
      cursors.answer(reply, request_, std::move(found), settings_.account, user, now);
  if (!written) reply.error(written.error());
}

}  // namespace banyan::search
