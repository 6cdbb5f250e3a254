// What a stub knows about its value on disk. cold_segment.h explains the terms.
//
// Threads   None; these are plain values.
#pragma once

#include <cstdint>

#include "data/values/type.h"

namespace banyan::store {

class ColdSegment;

// Where the record of a value on disk is (cold_segment.h).
struct ColdPlace {
  ColdSegment* segment = nullptr;
  std::uint32_t offset = 0, size = 0;  // with the checksum

  // The result is unique among all records of a node, also after the segment has gone.
  std::uint64_t id() const;
};

struct ColdValue {
  ColdPlace place;
  values::Type type;
  values::Encoding encoding;
};

}  // namespace banyan::store
