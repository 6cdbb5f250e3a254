// Property: what a proxy understands of its predecessor's topology, it hands on unchanged.
#include <cstdint>

#include "base/check.h"
#include "topology/known_topology.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan;  // NOLINT: a program of one file
  const Bytes input(reinterpret_cast<const char*>(data), size);
  const std::string understood = topology::encode(topology::decode_topology(input));
  CHECK(topology::encode(topology::decode_topology(understood)) == understood);
  return 0;
}
