// Properties: any bytes load as a filter or a t-digest, or are refused; what has loaded answers,
// takes items, and comes back the same when it is written, in pieces of any size.
//
// The first byte chooses the type and the version of its encoding. The bytes behind it are
// operands, to which the opcodes are added: few random bytes would have them in the right places.
#include <cmath>
#include <cstdint>
#include <string>

#include "base/check.h"
#include "data/persist/owned_entry.h"
#include "data/persist/rdb_shape.h"
#include "data/persist/value_module.h"
#include "data/sketches/dump_chunks.h"
#include "data/values/opaque_body.h"
#include "loaded_value.h"

namespace {

using namespace banyan;
using namespace banyan::persist;
using values::Type;

// A letter says what follows: 'n' a number of two bytes, 'd' a double, 's' a string with its length
// before it, 'z' zeros.
std::string operands(Bytes text) {
  constexpr std::size_t kOperandBytes = 9;
  const std::string padded = std::string(text) + std::string(kOperandBytes, 'x');
  Bytes input = padded;
  std::string out;
  while (input.size() > kOperandBytes) {
    const char kind = input[0];
    const Bytes value = input.substr(1, 8);
    if (kind == 'n') {
      append_length(out, kModuleUnsigned);
      append_length(out, load<std::uint16_t>(value.data()));
      input.remove_prefix(3);
    } else if (kind == 'd') {
      append_length(out, kModuleDouble);
      out += value;
      input.remove_prefix(9);
    } else if (kind == 's' || kind == 'z') {
      const std::size_t size = static_cast<unsigned char>(value[0]);
      append_length(out, kModuleString);
      const std::string content =
          kind == 's' ? std::string(input.substr(2, size)) : std::string(size * 8, '\0');
      append_string(out, content, Compression::off);
      input.remove_prefix(kind == 's' ? 2 + content.size() : 2);
    } else {
      break;
    }
  }
  append_length(out, kModuleEnd);
  return out;
}

void use_digest(t_digests::TDigest& digest) {
  if (digest.has_room_for(1)) digest.add(0.5);
  const t_digests::Distribution& all = digest.distribution();
  const double median = all.value_at(all.total() / 2), position = all.position_of(median);
  CHECK(median >= digest.figures().min && median <= digest.figures().max);
  CHECK(position >= 0 && position <= all.total());
  CHECK(std::isfinite(all.trimmed_mean(0.1, 0.9)));
}

void use(store::Entry& entry) {
  const Bytes item = "item";
  if (entry.type() == Type::bloom_filter) {
    sketches::BloomFilter& filter = values::BloomBody::of(entry.body());
    if (filter.add(item) == sketches::Added::yes) CHECK(filter.contains(item));
    (void)sketches::bloom_of_header(header_of(filter));
  } else if (entry.type() == Type::cuckoo_filter) {
    sketches::CuckooFilter& filter = values::CuckooBody::of(entry.body());
    if (filter.add(item) == sketches::Added::yes) CHECK(filter.count(item) > 0);
    filter.remove(item);
    (void)sketches::cuckoo_of_header(header_of(filter));
  } else if (entry.type() == Type::count_min_sketch) {
    sketches::CountMinSketch& sketch = values::SketchBody::of(entry.body());
    CHECK(sketch.add(item, 3) == sketch.estimate(item));
  } else if (entry.type() == Type::t_digest) {
    use_digest(values::OpaqueBody<Type::t_digest>::of(entry.body()));
  } else {
    sketches::TopK& top = values::TopKBody::of(entry.body());
    top.add(item, 3);
    CHECK(top.list().size() <= top.options().k);
  }
}

std::string written(const store::Entry& entry, std::size_t work) {
  std::string out;
  ValueProgress progress;
  do {
    progress.work = work;
  } while (!append_module_value(out, entry, Compression::off, progress));
  return out;
}

void load_and_use(std::uint64_t id, Bytes payload) {
  const auto loaded = load_operands(id, payload);
  if (!loaded) return;
  const OwnedEntry& entry = *loaded;
  for (int round = 0; round < 2; ++round) {
    const std::string saved = written(*entry, 1 + payload.size() % 90);
    const auto again = load_both_ways(RdbType::module_2, saved);
    CHECK(again && written(**again, ValueProgress::kAllWork) == saved);
    use(*entry);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes input(reinterpret_cast<const char*>(data) + 1, size - 1);
  constexpr Type kTypes[] = {Type::bloom_filter, Type::cuckoo_filter, Type::count_min_sketch,
                             Type::top_k};
  const std::uint64_t id = data[0] >= 240
                               ? module_id(values::name_of(Type::t_digest), 0)
                               : module_id(values::name_of(kTypes[data[0] % 4]), data[0] / 4 % 6);
  load_and_use(id, input);
  load_and_use(id, operands(input));
  (void)sketches::bloom_of_header(input);
  (void)sketches::cuckoo_of_header(input);
  return 0;
}
