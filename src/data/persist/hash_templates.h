// HashTemplates: reads the hashes of Redis 8.10 that share their field names, and turns them into
// ordinary ones.
//
// Vocabulary   A *template* is a list of field names. A file defines each template once, and its
//              hashes refer to it by a number. A payload of DUMP contains the names itself.
//
//                type   names                                     values
//                29     0 and a listpack, or 1, a count, strings  a listpack, after a number
//                30     the template with that number             the same
//                31     as in 29                                  a string for each name
//                32     the number of a template                  the same
// Threads      None.
// Failure      Those of RdbReader. After need_more, the value must be read from its beginning.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "data/persist/rdb_format.h"
#include "data/persist/rdb_reader.h"

namespace banyan::persist {

constexpr bool has_hash_templates(int version) {
  return version >= 15 && version < kRdbVersionOfValkey;
}
constexpr bool is_template_hash(std::uint8_t type, int version) {
  return type >= 29 && type <= 32 && has_hash_templates(version);
}

class HashTemplates {
 public:
  // Reads what follows RdbOpcode::hash_template.
  Result<> define(RdbReader& reader);
  // Reads a value for which is_template_hash() holds, and returns it as one of RdbType::hash.
  Result<std::string> expand(RdbReader& reader, std::uint8_t type) const;

 private:
  using Texts = std::vector<std::string>;
  Result<const Texts*> find(const RdbReader& reader, std::uint64_t number) const;

  std::unordered_map<std::uint64_t, Texts> names_;
};

}  // namespace banyan::persist
