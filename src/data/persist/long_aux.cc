#include "data/persist/long_aux.h"

#include "base/check.h"
#include "data/persist/rdb_append.h"
#include "data/persist/rdb_format.h"

namespace banyan::persist {

static void append_aux_head(std::string& out, Bytes key, std::uint64_t length) {
  out += static_cast<char>(RdbOpcode::aux);
  append_string(out, key, Compression::off);
  append_length(out, length);
}

bool LongAux::append_some(std::string& out) {
  constexpr std::uint64_t kFirstFieldBytes = 32 * 1024 * 1024;
  std::string piece;
  const bool has_more = append_piece(piece);
  if (!is_counted_) {
    bytes_left_ += piece.size();
    is_counted_ = !has_more || bytes_left_ >= kFirstFieldBytes;
    if (!is_counted_) return true;
    rewind();
    append_aux_head(out, key_, bytes_left_);
    return true;
  }
  if (bytes_left_ != 0) {
    CHECK(piece.size() <= bytes_left_);
    bytes_left_ -= piece.size();
  } else if (!piece.empty()) {
    append_aux_head(out, further_key_, piece.size());
  }
  out += piece;
  CHECK(has_more || bytes_left_ == 0);
  return has_more;
}

}  // namespace banyan::persist
