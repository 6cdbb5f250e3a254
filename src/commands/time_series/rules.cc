// TS.CREATERULE and TS.DELETERULE.
#include <algorithm>

#include "commands/time_series/families.h"
#include "commands/time_series/links.h"

namespace banyan::series_commands {

using namespace commands;

namespace {

Result<time_series::Rule> parse_rule(const Call& call) {
  if (call.size() > 7 || !call.is(3, "AGGREGATION")) return wrong_word_count(call.spec.name);
  TRY(const time_series::Aggregation how, time_series::parse_aggregation(call.words.subspan(4)));
  const std::optional<Timestamp> alignment =
      call.size() == 7 ? time_series::parse_timestamp(call.arg(6)) : 0;
  if (!alignment) return refuse("Couldn't parse alignTimestamp");
  if (how.aggregators.size() != 1)
    return refuse("CREATERULE requires exactly one aggregation type");
  return time_series::Rule{
      std::string(call.arg(2)), how.duration, *alignment, {how.aggregators[0]}};
}

Result<> create_rule(Call& call) {
  TRY(time_series::Rule rule, parse_rule(call));
  if (call.arg(1) == call.arg(2))
    return refuse("the source key and destination key should be different");
  if (!can_link(call.db, call.key(0), call.key(1)))
    return fail(Errc::custom, "CROSSSLOT Keys in request don't hash to the same slot");
  TRY(Database::Place place, find_to_change(call, call.key(0)));
  Series& source = writable(call.db, place);
  if (find_source(call.db, source)) return refuse("the source key already has a source rule");
  TRY(place, find_to_change(call, call.key(1)));
  Series& destination = writable(call.db, place);
  if (has_live_rule(call.db, destination))
    return refuse("the destination key already has a dst rule");
  if (find_source(call.db, destination))
    return refuse("the destination key already has a src rule");
  link(call.db, source, destination, std::move(rule));
  call.db.changed(call.key(0), EventKind::module, "ts.createrule:src");
  call.db.changed(call.key(1), EventKind::module, "ts.createrule:dest");
  call.reply.ok();
  return {};
}

Result<> delete_rule(Call& call) {
  TRY(const Database::Place place, find_to_change(call, call.key(0)));
  Series& source = writable(call.db, place);
  const auto is_meant = [&](const time_series::Rule& it) { return it.destination == call.arg(2); };
  if (source.links() == nullptr || std::ranges::none_of(source.links()->rules, is_meant))
    return refuse("compaction rule does not exist");
  // A rule that rests is deleted too, because a RESTORE of its destination would wake it.
  const Database::Place destination =
      find_destination(call.db, source, *std::ranges::find_if(source.links()->rules, is_meant));
  if (destination) writable(call.db, destination).links_to_change().source.reset();
  std::erase_if(source.links_to_change().rules, is_meant);
  call.db.changed(call.key(0), EventKind::module, "ts.deleterule:src");
  if (destination) call.db.changed(call.key(1), EventKind::module, "ts.deleterule:dest");
  call.reply.ok();
  return {};
}

constexpr KeyFlag kOfRule = KeyFlag::rw | KeyFlag::access | KeyFlag::update;

constexpr CommandSpec kRuleTable[] = {
    on_series({.name = "ts.createrule",
               .summary = "Aggregates the future samples of one series into another.",
               .complexity = "O(1)",
               .arity = at_least(6),
               .flags = Flag::write | Flag::fast,
               .keys = {key_at(1, kOfRule), key_at(2, kOfRule)},
               .syntax = "source destination AGGREGATION aggregator bucket-duration:integer "
                         "[alignment:integer]",
               .run = create_rule}),
    on_series({.name = "ts.deleterule",
               .summary = "Deletes a compaction rule, and keeps both series.",
               .complexity = "O(1)",
               .arity = exactly(3),
               .flags = Flag::write | Flag::fast,
               .keys = {key_at(1, kOfRule), key_at(2, kOfRule)},
               .syntax = "source destination",
               .run = delete_rule}),
};
static_assert(valid(kRuleTable));

}  // namespace

Family rule_commands() { return kRuleTable; }

}  // namespace banyan::series_commands
