// Packer and Unpacker: the encoding of numbers and texts in everything that sites store and send to
// each other.
//
// Threads   None.
// Failure   If an Unpacker meets the end of its input, or a number that is too large, it returns
//           zeros and empty texts from then on, and is_good() returns false.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/packing.h"

namespace banyan::active {

struct Packer {
  void number(std::uint64_t value) { pack_number(bytes, value); }
  void hash(std::uint64_t value) { pack_fixed(bytes, value); }  // a hash uses all its bits
  void text(Bytes value) { pack_text(bytes, value); }

  std::string bytes;
};

using banyan::Unpacker;

inline void pack_names(const std::set<std::string>& names, Packer& out) {
  out.number(names.size());
  for (const std::string& name : names) out.text(name);
}

inline std::set<std::string> unpack_names(Unpacker& in) {
  std::set<std::string> names;
  for (std::size_t left = in.count(); left > 0; --left) names.emplace(in.text());
  return names;
}

}  // namespace banyan::active
