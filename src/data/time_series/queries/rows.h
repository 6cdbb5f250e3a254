// Rows: the answer to a range query, and how it is written as a reply.
//
// Vocabulary   A *row* is a timestamp and one value for each aggregator. The rows are packed into a
//              string, eight bytes for each of these, so that a shard can send them as they are.
//              *Work* is counted in units of about a nanosecond.
// Threads      None.
#pragma once

#include <string>

#include "data/time_series/chunk.h"
#include "resp/reply_writer.h"

namespace banyan::time_series {

inline constexpr std::int64_t kWorkOfSlice = 1'000'000;

constexpr std::size_t bytes_of_row(std::size_t width) { return 8 + 8 * width; }

template <class T>
void append_cell(std::string& rows, T cell) {
  static_assert(sizeof cell == 8);
  rows.append(reinterpret_cast<const char*>(&cell), sizeof cell);
}
inline void append_samples(std::string& rows, std::span<const Sample> samples) {
  rows.append(reinterpret_cast<const char*>(samples.data()), samples.size_bytes());
}

void write_sample(resp::ReplyWriter& reply, Sample sample);
// Writes rows as elements of an array while there is work left, and removes them from `rows`.
void write_rows(resp::ReplyWriter& reply, Bytes& rows, std::size_t width, std::int64_t& work);
// Moves a reply that was prepared in slices to the client.
void pass_on(resp::Output& prepared, resp::ReplyWriter& reply);

}  // namespace banyan::time_series
