#include "data/persist/long_aux.h"

#include "base/check.h"
#include "data/persist/rdb_append.h"
#include "data/persist/rdb_format.h"

namespace banyan::persist {

bool LongAux::append_some(std::string& out) {
  if (!is_counted_) {
    std::string piece;
    is_counted_ = !append_piece(piece);
    bytes_left_ += piece.size();
    if (!is_counted_) return true;
    out += static_cast<char>(RdbOpcode::aux);
    append_string(out, key_, Compression::off);
    append_length(out, bytes_left_);
    return true;
  }
  const std::size_t before = out.size();
  const bool has_more = append_piece(out);
  bytes_left_ -= out.size() - before;
  CHECK(has_more || bytes_left_ == 0);
  return has_more;
}

}  // namespace banyan::persist
