// Digest: a digest of data, identical to that of Redis's DEBUG DIGEST, so that Banyan and Redis
// servers can be compared.
//
// How it works   Elements without an order are combined by xor. For ordered ones, the digest so far
//                is part of the next hash. Everything is SHA-1; no secret depends on it.
// Threads        A value.
#pragma once

#include <array>
#include <string>

#include "data/store/entry.h"

namespace banyan::values {
class StreamValue;
}  // namespace banyan::values

namespace banyan::vector_sets {
class VectorSet;
}  // namespace banyan::vector_sets

namespace banyan::node {

class Digest {
 public:
  // Adds data whose order does not matter.
  void add_unordered(Bytes data);
  void add_unordered(const Digest& digest) { add_unordered(digest.view()); }
  // Adds data whose order matters.
  void mix(Bytes data);
  void mix_number(std::uint32_t number);  // in network order

  // Adds a value, with its type and whether it expires, but without its key.
  void add_value(const store::Entry& entry);

  std::string text() const;  // 40 hexadecimal digits

 private:
  using Hash = std::array<unsigned char, 20>;
  void add_content(const store::Entry& entry);
  void add_stream(const values::StreamValue& stream);
  void add_vector_set(const vector_sets::VectorSet& set);
  void add_opaque(const store::Entry& entry);
  Bytes view() const { return {reinterpret_cast<const char*>(bytes_.data()), bytes_.size()}; }

  Hash bytes_ = {};
};

}  // namespace banyan::node
