// The options of cjson, with the values that scripts use: 0 is off, 1 is on, and 2 is "null".
#pragma once

namespace banyan::scripts {

struct JsonOptions {
  int encode_sparse_convert = 0;
  int encode_sparse_ratio = 2;
  int encode_sparse_safe = 10;
  int encode_max_depth = 1000;
  int decode_max_depth = 1000;
  int encode_number_precision = 14;
  // This has no effect, because a small buffer is always kept and a large one never is.
  int encode_keep_buffer = 1;
  int encode_invalid_numbers = 0;
  int decode_invalid_numbers = 1;
  int decode_array_with_array_mt = 0;
};

// A table whose metatable has this field is encoded as an array, even if it is empty.
inline constexpr const char* kArrayMark = "__is_cjson_array";

}  // namespace banyan::scripts
