// The pieces in which a large series moves to another server. Each is the last argument of a
// TS._PIECE, and has the figures of the series' head or of one chunk (saved_form.h).
//
// Threads   None.
// Failure   A damaged piece is refused, and changes nothing.
#pragma once

#include "data/time_series/series.h"

namespace banyan::time_series {

Result<Series> series_from_piece(Bytes head);
Result<> append_piece(Series& series, Bytes chunk);

}  // namespace banyan::time_series
