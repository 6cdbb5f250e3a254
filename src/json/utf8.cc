#include "json/utf8.h"

#include <simdjson.h>

namespace banyan::json {

bool is_utf8(Bytes text) { return text.empty() || simdjson::validate_utf8(text); }

}  // namespace banyan::json
