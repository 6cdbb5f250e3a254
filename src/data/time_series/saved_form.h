// The two parts of a series' saved form, for its recipe (series.h declares the whole form).
//
// Vocabulary   The *head* is everything but the chunks.
// Threads      None.
// Failure      The functions that read check every figure.
#pragma once

#include "data/time_series/series.h"

namespace banyan::time_series {

void save_head(encodings::FigureWriter& out, const Series& series, std::uint64_t version);
Result<Series> load_head(encodings::FigureReader& in, std::uint64_t version);

void save_chunk(encodings::FigureWriter& out, const Chunk& chunk, const Options& options);
// Appends the samples of a chunk. If it is damaged, the series does not change.
Result<> load_chunk(encodings::FigureReader& in, Series& series);

}  // namespace banyan::time_series
