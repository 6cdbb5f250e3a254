#include "data/json_path/path.h"

namespace banyan::json_path {

bool Path::is_static() const {
  return std::ranges::all_of(segments, [](const Segment& its) {
    return its.kind <= Segment::Kind::index && !its.is_recursive && its.alternatives == 1;
  });
}

}  // namespace banyan::json_path
