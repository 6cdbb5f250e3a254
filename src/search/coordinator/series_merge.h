// SeriesMerge: makes one answer of the parts that the shards have sent for a query over the labels
// of time series.
//
// Threads   None.
// Failure   A damaged part, or a series that the user may not read, fails the whole query.
#pragma once

#include <deque>
#include <functional>

#include "data/time_series/queries/answer.h"
#include "search/requests/parts.h"

namespace banyan::search {

// Returns an error if the client may not read this key. It is null if the client may read all.
using KeyPermit = std::function<Result<>(Bytes key)>;

class SeriesMerge {
 public:
  SeriesMerge(time_series::LabelQuery query, resp::Protocol protocol, KeyPermit permit)
      : query_(std::move(query)), permit_(std::move(permit)), answer_(query_, protocol) {}

  // Does one slice, removes the parts that it has read, and returns true at the end.
  Result<bool> advance(std::deque<Part>& parts);
  void write(resp::ReplyWriter& reply) { answer_.write(reply); }
  std::size_t memory_bytes(const std::deque<Part>& parts) const;

 private:
  const time_series::LabelQuery query_;
  const KeyPermit permit_;
  time_series::Answer answer_;
  std::size_t read_bytes_ = 0;  // of the first part
};

}  // namespace banyan::search
