// Packer and Unpacker: the encoding of numbers and texts in everything that sites store and send to
// each other.
//
// Threads   None.
// Failure   See base/packing.h.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/packing.h"

namespace banyan::active {

struct Packer {
  void number(std::uint64_t value) { pack_number(bytes, value); }
  void hash(std::uint64_t value) { pack_fixed(bytes, value); }  // a hash uses all its bits
  void text(Bytes value) { pack_text(bytes, value); }
  // Packs values according to their types. A container becomes its size, followed by its items.
  template <class Value, class... More>
  void add(const Value& value, const More&... more) {
    if constexpr (std::is_integral_v<Value>) {
      number(static_cast<std::uint64_t>(value));
    } else if constexpr (std::is_convertible_v<Value, Bytes>) {
      text(value);
    } else if constexpr (requires { value.pack(*this); }) {
      value.pack(*this);
    } else if constexpr (requires { value.second; }) {
      add(value.first, value.second);
    } else {
      number(value.size());
      for (const auto& item : value) add(item);
    }
    (add(more), ...);
  }

  std::string bytes;
};

std::string pack_all(const auto&... values) {
  Packer out;
  out.add(values...);
  return std::move(out.bytes);
}

using banyan::Unpacker;

// Reads a map with texts as its keys. read(in) returns each value.
auto unpack_map(Unpacker& in, const auto& read) {
  std::map<std::string, decltype(read(in))> all;
  for (std::size_t left = in.count(); left > 0 && in.is_good(); --left) {
    const std::string name(in.text());
    all[name] = read(in);
  }
  return all;
}

inline std::set<std::string> unpack_names(Unpacker& in) {
  std::set<std::string> names;
  for (std::size_t left = in.count(); left > 0; --left) names.emplace(in.text());
  return names;
}

// A compressed message (active-compression) has the number 2, with which no other one begins, its
// original length, and the output of liblzf. A damaged message is uncompressed to an empty one.
std::string compressed(std::string message);  // returns it unchanged if that is no longer
std::string uncompressed(std::string message);

}  // namespace banyan::active
