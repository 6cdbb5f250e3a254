// Reading: computes the rows with which one series answers a RangeQuery, in slices.
//
// Vocabulary   A *gap* is a run of buckets without samples, which EMPTY asks for. Gaps lie between
//              samples. With TWA they may also lie at the ends of the range, if the series goes on
//              beyond them.
// Threads      None. The view and the query must outlive the object.
#pragma once

#include "data/time_series/queries/range_query.h"
#include "data/time_series/queries/rows.h"
#include "data/time_series/series.h"

namespace banyan::time_series {

class Reading {
 public:
  Reading(const View& view, const RangeQuery& query);

  // Appends rows while there is work left. Returns true after the last one.
  bool advance(std::string& rows, std::int64_t& work);

 private:
  struct Gap {
    TimeRange range = {1, 0};
    Sample before = {}, after = {};  // only for TWA
  };

  bool fetch(std::int64_t& work);
  void take_run(std::string& rows, std::int64_t& work);
  void enter_bucket(Sample first, std::string& rows, std::int64_t& work);
  void finish(std::string& rows, std::int64_t& work);
  // `next` is the sample after the bucket, if there is one in the range.
  void write_bucket(std::optional<Sample> next, std::string& rows, std::int64_t& work);
  void begin_row(const Bucket& bucket, std::string& rows);

  void begin_gap(std::optional<Bucket> left, std::optional<Bucket> entered, std::int64_t& work);
  void write_empty_bucket(std::string& rows);
  double empty_value(Aggregator aggregator) const;
  double average_without_samples(const Bucket& bucket, std::int64_t& work) const;

  // Returns up to `count` samples of the whole series that are numbers, the nearest first. The
  // earlier ones are before `time`, and the later ones begin at it.
  std::vector<Sample> neighbours(std::uint64_t time, bool are_earlier, std::size_t count,
                                 std::int64_t& work) const;
  std::optional<Sample> neighbour_of(Sample sample, bool is_earlier, std::int64_t& work) const;
  std::uint64_t first_edge(const Bucket& bucket) const;
  std::uint64_t last_edge(const Bucket& bucket) const;

  const View& view_;
  const RangeQuery& query_;
  const bool has_twa_;
  Cursor cursor_;
  std::optional<Sample> latest_;  // until it has been read
  Sample latest_room_ = {};
  std::span<Sample> unread_;
  std::uint64_t rows_left_;
  bool is_at_end_ = false;

  std::optional<Bucket> bucket_;
  std::vector<Accumulator> gathered_;
  double last_value_;  // LAST repeats it in empty buckets
  Gap gap_;
};

}  // namespace banyan::time_series
