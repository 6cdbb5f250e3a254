// Compaction: brings the destinations of a series' rules up to date after one change of the series.
//
// How it works A bucket is written when a later one gets a sample. If the destination is away then,
//              the bucket stays open, and the rule later catches up from the stored samples.
//              Replicas compute the same by themselves, as those of Redis do. The log nevertheless
//              has each change of a destination as a command of its own, for the programs that
//              follow single keys. On a replica these commands find nothing left to change.
// Threads      See Call.
#pragma once

#include "commands/time_series/access.h"

namespace banyan::series_commands {

class Compaction {
 public:
  // The source has already been changed.
  Compaction(Call& call, Series& source) : call_(call), source_(source) {}

  // `last_time` is that of the newest sample before the change.
  void after_append(Sample sample, Timestamp last_time);
  // `replaced` is the value that this timestamp had.
  void after_late_sample(Timestamp time, std::optional<double> replaced);
  void after_erase(time_series::TimeRange range, Timestamp last_time);

  bool has_effects() const { return !changes_.empty(); }
  // Logs the command that has changed the source, and the changes of the destinations.
  void log_with(std::span<const Bytes> command);

 private:
  using Bucket = time_series::Bucket;
  using Rule = time_series::Rule;

  struct Change {
    const Rule* rule;
    const Series* destination;
    time_series::TimeRange range;  // one timestamp, unless it was erased
    bool is_erased;
  };

  void log_changes();
  std::span<Rule> rules();
  Series* writable_destination(const Rule& rule);
  void feed(Rule& rule, Series& destination, Sample sample);
  void close_bucket(Rule& rule, Series& destination, Sample next);
  void catch_up(Rule& rule, Series& destination, Timestamp last_time, Timestamp next_time);
  void gather_again(Rule& rule, const Bucket& bucket);
  void write_again(const Rule& rule, Series& destination, const Bucket& bucket);
  void erase_for_rule(Rule& rule, Series& destination, time_series::TimeRange range,
                      Timestamp last_time);
  void put(const Rule& rule, Series& destination, Sample sample);
  bool erase(const Rule& rule, Series& destination, time_series::TimeRange range);

  Call& call_;
  Series& source_;
  std::vector<Change> changes_;
  bool is_late_ = false;
};

// For LATEST: returns the value that the open bucket of the series' rule has so far.
std::optional<Sample> latest_sample(commands::Database& db, const Series& destination);

}  // namespace banyan::series_commands
