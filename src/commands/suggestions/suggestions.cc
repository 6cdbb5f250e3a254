// FT.SUGADD, FT.SUGDEL, FT.SUGGET and FT.SUGLEN. The errors have the texts of RediSearch.
#include <fmt/core.h>

#include <cmath>

#include "commands/call.h"
#include "commands/suggestions/families.h"
#include "data/values/opaque_body.h"

namespace banyan::suggestions {

using namespace commands;

namespace {

using values::SuggestionsBody;

Result<const Suggestions*> find_suggestions(Call& call) {
  TRY(const store::Entry* entry, call.db.find(call.key(), SuggestionsBody::kType));
  return entry == nullptr ? nullptr : &SuggestionsBody::of(entry->body());
}

struct Addition : Suggestion {
  bool increments = false;
};

Result<Addition> parse_addition(const Call& call) {
  Addition wanted{{call.arg(2)}};
  for (std::size_t i = 4; i < call.size(); ++i) {
    if (call.is(i, "INCR")) {
      wanted.increments = true;
    } else if (!call.is(i, "PAYLOAD")) {
      return fail(Errc::custom, fmt::format("Unknown argument `{}`", call.arg(i).substr(0, 128)));
    } else if (++i == call.size()) {
      return fail(Errc::custom, "Invalid payload: Expected an argument, but none provided");
    } else {
      wanted.payload = call.arg(i);
    }
  }
  const std::optional<double> score = parse_double(call.arg(3));
  if (!score || std::isnan(*score)) return fail("invalid score");
  wanted.score = static_cast<float>(*score);
  return wanted;
}

// Redis passes over an empty text and one that is too long, and logs the command all the same.
Result<> add_suggestion(Call& call) {
  TRY(Addition wanted, parse_addition(call));
  TRY(const Database::Place place, call.db.place(call.key(), SuggestionsBody::kType));
  const Suggestions* const old = place ? &SuggestionsBody::of(place.entry()->body()) : nullptr;
  const bool is_too_long =
      wanted.text.size() > kCharactersMax &&
      folded_characters(wanted.text.substr(0, 4 * kCharactersMax + 1)).size() > kCharactersMax;
  if (is_too_long && !call.is_replayed())
    return fail(fmt::format("a suggestion can have at most {} characters", kCharactersMax));
  if (is_too_long || wanted.text.empty()) {
    call.reply.integer(old != nullptr ? static_cast<std::int64_t>(old->size()) : 0);
    return {};
  }
  std::string payload;
  if (const auto known = old != nullptr ? old->find(wanted.text) : std::nullopt) {
    if (wanted.increments) wanted.score += known->score;
    if (wanted.payload.empty()) wanted.payload = payload = known->payload;
  }
  if (std::isnan(wanted.score)) return fail("the resulting score is not a number");
  store::Entry* const entry =
      place ? call.db.writable(place)
            : store::Entry::make_collection(call.key().text, SuggestionsBody::kType);
  Suggestions& all = SuggestionsBody::of(entry->body());
  all.put(wanted);
  if (old == nullptr) call.db.insert(call.key(), entry);
  call.db.changed_quietly(call.key());
  call.reply.integer(static_cast<std::int64_t>(all.size()));
  return {};
}

Result<> delete_suggestion(Call& call) {
  TRY(const Database::Place place, call.db.place(call.key(), SuggestionsBody::kType));
  const bool is_there = place && SuggestionsBody::of(place.entry()->body()).find(call.arg(2));
  call.reply.integer(is_there ? 1 : 0);
  if (!is_there) return {};
  if (SuggestionsBody::of(place.entry()->body()).size() == 1) {
    call.db.erase(call.key());
    call.db.changed(call.key(), EventKind::generic, "del");
    return {};
  }
  SuggestionsBody::of(call.db.writable(place)->body()).remove(call.arg(2));
  call.db.changed_quietly(call.key());
  return {};
}

struct Completion {
  bool is_fuzzy = false, trims = false, with_scores = false, with_payloads = false;
  std::size_t count = 5;
};

Result<Completion> parse_completion(const Call& call) {
  const auto refuse = [](Bytes what, Bytes why) {
    return fail(Errc::custom, fmt::format("SEARCH_PARSE_ARGS {}: {}", what, why.substr(0, 128)));
  };
  Completion wanted;
  for (std::size_t i = 3; i < call.size(); ++i) {
    bool* const flag = call.is(i, "FUZZY")          ? &wanted.is_fuzzy
                       : call.is(i, "TRIM")         ? &wanted.trims
                       : call.is(i, "WITHSCORES")   ? &wanted.with_scores
                       : call.is(i, "WITHPAYLOADS") ? &wanted.with_payloads
                                                    : nullptr;
    if (flag != nullptr) {
      *flag = true;
    } else if (call.is(i, "MAX")) {
      if (++i == call.size()) return refuse("MAX", "Expected an argument, but none provided");
      const std::optional<double> count = parse_double(call.arg(i));
      if (!count) return refuse("MAX", "Could not convert argument to expected type");
      if (!(*count >= 1 && *count <= UINT32_MAX))
        return refuse("MAX", "Value is outside acceptable bounds");
      wanted.count = static_cast<std::size_t>(*count);
    } else if (!call.is(i, "OPTIMIZE")) {
      return refuse("Unrecognized argument", call.arg(i));
    }
  }
  return wanted;
}

Result<> get_suggestions(Call& call) {
  constexpr std::size_t kPrefixMax = 100;
  const Bytes prefix = call.arg(2);
  if (prefix.size() > 2 * kPrefixMax) return fail(Errc::custom, "Invalid query length");
  TRY(const Completion wanted, parse_completion(call));
  TRY(const Suggestions* all, find_suggestions(call));
  if (prefix.size() > kPrefixMax && all != nullptr && folded_characters(prefix).size() > kPrefixMax)
    return fail(Errc::custom, "Invalid query");
  std::vector<Suggestion> best;
  if (all != nullptr) best = all->complete(prefix, wanted.is_fuzzy, wanted.count);
  while (wanted.trims && best.size() > 1 && best[0].score > 0 &&
         best.back().score < best[0].score / 10)
    best.pop_back();
  call.reply.array(best.size() * (1U + wanted.with_scores + wanted.with_payloads));
  for (const Suggestion& each : best) {
    call.reply.bulk(each.text);
    if (wanted.with_scores) call.reply.real(each.score);
    if (wanted.with_payloads)
      each.payload.empty() ? call.reply.null() : call.reply.bulk(each.payload);
  }
  return {};
}

Result<> count_suggestions(Call& call) {
  TRY(const Suggestions* all, find_suggestions(call));
  call.reply.integer(all != nullptr ? static_cast<std::int64_t>(all->size()) : 0);
  return {};
}

constexpr KeySpecs kReads = {key_at(1, KeyFlag::ro | KeyFlag::access)};

constexpr CommandSpec kTable[] = {
    {.name = "ft.sugadd",
     .summary = "Adds a suggestion or changes its score, and returns the number of suggestions.",
     .complexity = "O(L) in the length of the text.",
     .since = "8.0.0",
     .group = Group::search,
     .arity = at_least(4),
     .flags = Flag::write | Flag::deny_oom,
     .keys = {key_at(1, KeyFlag::rw | KeyFlag::access | KeyFlag::update)},
     .syntax = "key string score:double [INCR] [PAYLOAD payload]",
     .run = add_suggestion},
    {.name = "ft.sugdel",
     .summary = "Deletes a suggestion, and with the last one its key.",
     .complexity = "O(L) in the length of the text.",
     .since = "8.0.0",
     .group = Group::search,
     .arity = exactly(3),
     .flags = Flag::write,
     .keys = {key_at(1, KeyFlag::rw | KeyFlag::erase)},
     .syntax = "key string",
     .run = delete_suggestion},
    {.name = "ft.sugget",
     .summary = "Returns the best suggestions that begin with a prefix.",
     .complexity = "O(M*L) for M results of the length L.",
     .since = "8.0.0",
     .group = Group::search,
     .arity = at_least(3),
     .flags = Flag::readonly,
     .keys = kReads,
     .syntax = "key prefix [FUZZY] [TRIM] [WITHSCORES] [WITHPAYLOADS] [MAX max:integer]",
     .run = get_suggestions},
    {.name = "ft.suglen",
     .summary = "Returns the number of suggestions in a key.",
     .complexity = "O(1)",
     .since = "8.0.0",
     .group = Group::search,
     .arity = exactly(2),
     .flags = Flag::readonly | Flag::fast,
     .keys = kReads,
     .syntax = "key",
     .run = count_suggestions},
};
static_assert(valid(kTable));

}  // namespace

Family suggestion_commands() { return kTable; }

}  // namespace banyan::suggestions
