#include "commands/time_series/links.h"

#include <algorithm>

namespace banyan::series_commands {
namespace {

using commands::Database;
using time_series::Rule;

// Finds another series that has links.
Database::Place find_partner(Database& db, const Series& series, Bytes name) {
  const Bytes own_name = series.identity().name();
  const store::Key key = db.key(name);
  if (name == own_name ||
      (db.context().keyspace.has_slots() && !can_link(db, db.key(own_name), key)))
    return {};
  const Database::Place place = db.place(key);
  const bool has_links =
      place && place.entry()->type() == SeriesBody::kType && series_at(place).links() != nullptr;
  return has_links ? place : Database::Place();
}

}  // namespace

bool can_link(const Database& db, const store::Key& a, const store::Key& b) {
  return !db.context().keyspace.has_slots() || a.table == b.table;
}

Database::Place find_destination(Database& db, const Series& source, const Rule& rule) {
  const Database::Place place = find_partner(db, source, rule.destination);
  const bool is_live = place && series_at(place).links()->source == source.identity().name();
  return is_live ? place : Database::Place();
}

Database::Place find_source(Database& db, const Series& destination) {
  if (destination.links() == nullptr || !destination.links()->source) return {};
  const Database::Place place = find_partner(db, destination, *destination.links()->source);
  const bool is_live =
      place && std::ranges::contains(series_at(place).links()->rules, destination.identity().name(),
                                     &Rule::destination);
  return is_live ? place : Database::Place();
}

bool has_live_rule(Database& db, const Series& source) {
  return source.links() != nullptr &&
         std::ranges::any_of(source.links()->rules, [&](const Rule& it) {
           return static_cast<bool>(find_destination(db, source, it));
         });
}

void link(Database& db, Series& source, Series& destination, Rule rule) {
  time_series::Links& links = source.links_to_change();
  links.source.reset();
  std::erase_if(links.rules, [&](const Rule& it) { return !find_destination(db, source, it); });
  links.rules.push_back(std::move(rule));
  destination.links_to_change() = {std::string(source.identity().name()), {}};
}

// An active site logs a renamed key as a whole, which would not carry the change of its partners.
Result<> relink_for_rename(Call& call, const Series& series, Bytes new_name) {
  if (series.links() == nullptr) return {};
  Database& db = call.db;
  if (db.context().site != nullptr && !call.is_replayed() &&
      (find_source(db, series) || has_live_rule(db, series)))
    return refuse(
        "an active site cannot rename a series with a compaction rule; delete the rule first");
  if (const Database::Place source = find_source(db, series)) {
    std::vector<Rule>& rules = writable(db, source).links_to_change().rules;
    std::erase_if(rules, [&](const Rule& it) { return it.destination == new_name; });
    for (Rule& rule : rules)
      if (rule.destination == series.identity().name()) rule.destination = new_name;
  }
  for (const Rule& rule : series.links()->rules)
    if (const Database::Place destination = find_destination(db, series, rule))
      writable(db, destination).links_to_change().source = new_name;
  return {};
}

}  // namespace banyan::series_commands
