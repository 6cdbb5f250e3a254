#include "commands/time_series/policy.h"

#include <fmt/core.h>

#include "commands/time_series/links.h"

namespace banyan::series_commands {
namespace {

using commands::Database;
using config::CompactionPolicy;

std::string destination_name(Bytes source, const CompactionPolicy& policy) {
  std::string name =
      fmt::format("{}_{}_{}", source, upper(name_of(policy.aggregator)), policy.duration);
  return policy.alignment == 0 ? name : fmt::format("{}_{}", name, policy.alignment);
}

// A destination that is left from an earlier series of the same name is used again.
Result<> check_destination(Call& call, const store::Key& key) {
  const Bytes name = key.text.substr(0, 128);
  if (!can_link(call.db, call.key(), key))
    return refuse(fmt::format(
        "ts-compaction-policy needs the key '{}', which is in another slot; give the series a hash "
        "tag, or create it with TS.CREATE",
        name));
  const Database::Place place = call.db.place(key);
  if (place && (place.entry()->type() != SeriesBody::kType ||
                find_source(call.db, series_at(place)) || has_live_rule(call.db, series_at(place))))
    return refuse(fmt::format(
        "ts-compaction-policy needs the key '{}', which is in use; delete it, or create the series "
        "with TS.CREATE",
        name));
  return {};
}

Series& open_destination(Call& call, const store::Key& key, const Series& source,
                         const CompactionPolicy& policy) {
  if (const Database::Place place = call.db.place(key)) return writable(call.db, place);
  const Options& defaults = call.db.context().time_series.defaults;
  Series made;
  made.options = {.retention = policy.retention,
                  .chunk_bytes = defaults.chunk_bytes,
                  .on_duplicate = defaults.on_duplicate,
                  .is_uncompressed = defaults.is_uncompressed};
  std::string labels(source.identity().packed_labels());
  for (const std::string& text : {std::string("aggregation"), upper(name_of(policy.aggregator)),
                                  std::string("time_bucket"), std::to_string(policy.duration)})
    time_series::Identity::append_text(labels, text);
  made.set_labels(labels);
  Series& destination = insert_series(call, key, std::move(made));
  log_definition(call, "TS.CREATE", destination);
  return destination;
}

}  // namespace

// A primary of Redis has left out the rules that are impossible, so its replica does the same.
Result<Series*> create_with_policy(Call& call, Series series) {
  const std::vector<CompactionPolicy>& policies = call.db.context().time_series.compactions;
  if (!call.is_replayed())
    for (const CompactionPolicy& policy : policies)
      TRY_DO(check_destination(call, call.db.key(destination_name(call.arg(1), policy))));
  Series& source = insert_series(call, call.key(), std::move(series));
  log_definition(call, "TS.CREATE", source);
  for (const CompactionPolicy& policy : policies) {
    const std::string name = destination_name(call.arg(1), policy);
    const store::Key key = call.db.key(name);
    if (!check_destination(call, key)) continue;  // also if the policy has a rule twice
    link(call.db, source, open_destination(call, key, source, policy),
         {name, policy.duration, policy.alignment, {policy.aggregator}});
    call.db.changed_quietly(key);
    call.effects().instead({"TS.CREATERULE", call.arg(1), name, "AGGREGATION",
                            name_of(policy.aggregator), std::to_string(policy.duration),
                            std::to_string(policy.alignment)});
  }
  return &source;
}

}  // namespace banyan::series_commands
