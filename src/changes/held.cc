#include "changes/held.h"

#include <xxhash.h>

#include <bit>

#include "changes/key_json.h"
#include "data/persist/dump.h"
#include "data/persist/values.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/opaque_body.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "data/values/stream_value.h"

namespace banyan::changes {
namespace {

using encodings::ListpackValue;
using values::StreamIdText;

// The result depends on the order of the calls to add(). Callers therefore sum the checksums of
// unordered elements first.
class Checksum {
 public:
  Checksum& add(Bytes bytes) {
    value_ = XXH3_64bits_withSeed(bytes.data(), bytes.size(), value_);
    return *this;
  }
  Checksum& add(std::uint64_t number) {
    value_ = XXH3_64bits_withSeed(&number, sizeof number, value_);
    return *this;
  }
  std::uint64_t value() const { return value_; }

 private:
  std::uint64_t value_ = 0;
};

// A HyperLogLog caches its count in its header, so a PFCOUNT on one server changes the bytes.
void add_string(Checksum& sum, Bytes text) {
  constexpr std::size_t kCountBegin = 8, kCountEnd = 16;
  if (text.size() < kCountEnd || !text.starts_with("HYLL")) {
    sum.add(text);
  } else {
    sum.add(text.substr(0, kCountBegin)).add(text.substr(kCountEnd));
  }
}

void add_stream(Checksum& sum, const values::StreamValue& stream) {
  sum.add(StreamIdText(stream.last_id()).text());
  values::StreamReader reader(stream, values::kStreamIdMin, values::kStreamIdMax);
  values::StreamEntry::Room room;
  while (reader.next()) {
    sum.add(StreamIdText(reader.entry().id).text());
    for (std::uint64_t i = 0; i < reader.entry().pairs; ++i) {
      const auto pair = reader.entry().next_pair(room);
      sum.add(pair.field).add(pair.value);
    }
  }
  for (const auto& [name, group] : stream.groups()) {
    sum.add(name).add(StreamIdText(group.last_id).text());
    const auto& pending = group.pending();
    for (auto at = pending.begin(); !pending.is_end(at); at = pending.next(at))
      sum.add(StreamIdText(pending.at(at).id).text()).add(pending.at(at).consumer->name);
  }
}

std::uint64_t checksum_of(const store::Entry& entry) {
  Checksum sum;
  std::uint64_t unordered = 0;
  IntegerText room;
  switch (shape_of(entry.type())) {
    case values::Shape::string:
      add_string(sum, entry.text(room));
      break;
    case values::Shape::list:
      values::ListView(entry.body()).visit_all([&](const ListpackValue& each) {
        sum.add(each.as_text(room));
      });
      break;
    case values::Shape::set:
      values::Set::of(entry.body()).for_each([&](const ListpackValue& each) {
        unordered += Checksum().add(each.as_text(room)).value();
      });
      break;
    case values::Shape::sorted_set:
      // Adding zero turns -0 into 0, because only some encodings distinguish the two.
      values::SortedSetView(entry.body()).visit_all([&](Bytes member, double score) {
        sum.add(member).add(std::bit_cast<std::uint64_t>(score + 0.0));
      });
      break;
    case values::Shape::hash:
      values::HashView(entry.body()).for_each([&](const values::HashField& field) {
        const auto expiry = static_cast<std::uint64_t>(field.expiry);
        unordered += Checksum().add(field.member).add(field.value).add(expiry).value();
      });
      break;
    case values::Shape::stream:
      add_stream(sum, *entry.body().as<values::StreamValue>());
      break;
    case values::Shape::opaque: {
      if (entry.type() == values::Type::vector_set) {  // its saved graph differs between copies
        const vector_sets::VectorSet& set = values::VectorSetBody::of(entry.body());
        for (std::size_t i = 0; i < set.size(); ++i)
          unordered += Checksum()
                           .add(set.at(i).name())
                           .add(set.at(i).vector())
                           .add(set.at(i).attributes())
                           .value();
        break;
      }
      std::string saved;
      persist::append_value(saved, entry, persist::Compression::off);
      sum.add(saved);
      break;
    }
  }
  return sum.add(unordered).add(values::name_of(entry.type())).value();
}

}  // namespace

Result<persist::DumpedKey> as_rdb_key(Bytes name, const Held& held) {
  TRY(const persist::DumpedValue value, persist::parse_dump(held.dump, false));
  return value.as_key(name, held.expires_at);
}

// A value that cannot be loaded, such as that of a module, is hashed as raw bytes.
std::uint64_t checksum_of(Bytes dump) {
  if (dump.empty()) return 0;
  const auto value = persist::parse_dump(dump, false);
  if (!value) return Checksum().add(dump).value();
  const auto entry =
      load_entry({.key = "key", .type = value->type, .meta = {}, .payload = value->payload});
  if (!entry) return Checksum().add(value->payload).value();
  return *entry == nullptr ? 0 : checksum_of(**entry);
}

}  // namespace banyan::changes
