#include "data/values/type.h"

#include "data/values/body.h"

namespace banyan::values {

const char* name_of(Encoding encoding) {
  switch (encoding) {
    case Encoding::integer:
      return "int";
    case Encoding::embstr:
      return "embstr";
    case Encoding::raw_inline:
    case Encoding::raw:
    case Encoding::opaque:
    case Encoding::flat_document:
      return "raw";
    case Encoding::listpack:
    case Encoding::small_hash:
      return "listpack";
    case Encoding::listpack_ex:
      return "listpackex";
    case Encoding::intset:
      return "intset";
    case Encoding::hashtable:
      return "hashtable";
    case Encoding::quicklist:
      return "quicklist";
    case Encoding::skiplist:
      return "skiplist";
    case Encoding::stream:
      return "stream";
  }
  return "unknown";
}

const char* name_of(Type type, Encoding encoding) {
  return describe(type).encoding != nullptr ? describe(type).encoding : name_of(encoding);
}

}  // namespace banyan::values
