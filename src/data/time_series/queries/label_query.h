// LabelQuery: what TS.MRANGE, TS.MREVRANGE, TS.MGET and TS.QUERYINDEX ask for.
//
// Threads   None; values. A query refers to the words from which it was parsed.
// Failure   The errors have the texts of RedisTimeSeries.
#pragma once

#include "data/time_series/identity.h"
#include "data/time_series/queries/range_query.h"

namespace banyan::time_series {

// One word of FILTER.
struct Condition {
  Bytes label;
  bool is_wanted = true;  // otherwise the series must not have such a label
  bool takes_any_value = false;
  std::vector<Bytes> values = {};

  // Whether the index of labels can find all series that meet it.
  bool selects() const { return is_wanted && !takes_any_value; }
  bool is_met_by(const Identity& series) const;
};

struct LabelQuery {
  enum class Kind : std::uint8_t { range, last_sample, names };

  Kind kind = Kind::names;
  RangeQuery range = {};
  std::vector<Condition> conditions = {};  // at least one of them selects
  bool shows_all_labels = false;
  std::vector<Bytes> shown_labels = {};
  std::optional<Bytes> group_label = {};
  Aggregator reducer = Aggregator::min;

  bool matches(const Identity& series) const;
  bool needs_labels() const { return shows_all_labels || !shown_labels.empty() || group_label; }
};

bool is_label_query(Bytes command);
// Requires: is_label_query(words[0]).
Result<LabelQuery> parse_label_query(Words words);

}  // namespace banyan::time_series
