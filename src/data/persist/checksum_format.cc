#include "data/persist/checksum_format.h"

#include <fmt/core.h>

#include <bit>

#include "base/hash.h"
#include "data/persist/value_elements.h"
#include "data/persist/values.h"
#include "data/values/opaque_body.h"
#include "data/values/stream.h"

namespace banyan::persist {
namespace {

constexpr std::size_t kSummedAtOnce = 32UL * 1024;

// Returns the hash of the words, in this order, after what `hash` stands for.
std::uint64_t chained(std::uint64_t hash, Bytes text) {
  return hash_bytes(text, {hash, 0xd6e8'feb8'6659'fd93});
}
std::uint64_t chained(std::uint64_t hash, std::uint64_t number) {
  return chained(hash, Bytes(reinterpret_cast<const char*>(&number), sizeof number));
}
template <class First, class Second, class... Rest>
std::uint64_t chained(std::uint64_t hash, First first, Second second, Rest... rest) {
  return chained(chained(hash, first), second, rest...);
}

}  // namespace

// `progress.hash` stands for the key, and where the order matters, for the elements so far.
bool ChecksumFormat::append(std::string&, const store::Entry& entry, ValueProgress& progress) {
  if (progress.hash == 0) {
    progress.hash = 1 | chained(0x9e37'79b9'7f4a'7c15, entry.key(),
                                std::uint64_t{database_} << 8 | std::to_underlying(entry.type()),
                                static_cast<std::uint64_t>(entry.expiry()));
    sum_ += progress.hash;
    progress.spend(entry.key().size());
  }
  std::uint64_t& hash = progress.hash;
  switch (shape_of(entry.type())) {
    case values::Shape::string:
      return add_text(entry, progress);
    case values::Shape::list:
      return visit_list(entry.body(), progress, [&](Bytes v) { sum_ += chained(hash += 2, v); });
    case values::Shape::set:
      return visit_set(entry.body(), progress, [&](Bytes v) { sum_ += chained(hash, v); });
    case values::Shape::sorted_set:
      return visit_ranks(entry.body(), progress, [&](const auto& set, values::RankRange range) {
        set.visit(range, values::Direction::up, [&](Bytes member, double score) {
          sum_ += chained(hash, member, std::bit_cast<std::uint64_t>(score + 0.0));
          progress.spend(member.size());
        });
      });
    case values::Shape::hash:
      return visit_hash(entry.body(), progress, [&](const values::HashField& field) {
        sum_ += chained(hash ^ static_cast<std::uint64_t>(field.expiry), field.member, field.value);
      });
    case values::Shape::stream:
      return add_stream(entry, progress);
    case values::Shape::opaque:
      break;
  }
  return entry.type() == values::Type::vector_set ? add_vector_set(entry, progress)
                                                  : add_saved_form(entry, progress);
}

bool ChecksumFormat::add_text(const store::Entry& entry, ValueProgress& progress) {
  IntegerText room;
  const Bytes text = entry.text(room);
  while (progress.next < text.size() && !progress.is_piece_over()) {
    const Bytes part = text.substr(progress.next, kSummedAtOnce);
    sum_ += chained(progress.hash += 2, part);
    progress.next += part.size();
    progress.spend(part.size());
  }
  return progress.next == text.size();
}

bool ChecksumFormat::add_stream(const store::Entry& entry, ValueProgress& progress) {
  return visit_stream(values::Stream::of(entry.body()), progress, [&](values::StreamEntry& each) {
    std::uint64_t hash = chained(progress.hash, each.id.ms, each.id.seq);
    values::StreamEntry::Room room;
    for (std::uint64_t i = 0; i < each.pairs; ++i) {
      const auto [field, value] = each.next_pair(room);
      hash = chained(hash, field, value);
      progress.spend(field.size() + value.size());
    }
    sum_ += hash;
  });
}

bool ChecksumFormat::add_vector_set(const store::Entry& entry, ValueProgress& progress) {
  const vector_sets::VectorSet& set = values::VectorSetBody::of(entry.body());
  for (; progress.next < set.outline().node_limit; ++progress.next) {
    if (progress.is_piece_over()) return false;
    const auto* const element = set.look_at(static_cast<vectors::NodeId>(progress.next));
    progress.spend(element != nullptr ? element->block_size() : 0);
    if (element != nullptr)
      sum_ += chained(progress.hash, element->name(), vector_sets::components_of(element->vector()),
                      element->attributes());
  }
  return true;
}

// The parts have a fixed size, so that they do not depend on the pieces of the walk.
bool ChecksumFormat::add_saved_form(const store::Entry& entry, ValueProgress& progress) {
  if (progress.notes == nullptr) progress.notes = std::make_shared<ValueProgress>();
  auto& saving = *static_cast<ValueProgress*>(progress.notes.get());
  std::string part;
  while (!progress.is_piece_over()) {
    part.clear();
    saving.work = kSummedAtOnce;
    const bool is_last = append_value(part, entry, Compression::off, saving);
    sum_ += chained(progress.hash += 2, part);
    progress.spend(part.size());
    if (is_last) return true;
  }
  return false;
}

void ChecksumFormat::end(std::string& out) { out += fmt::format("{:016x}", sum_); }

}  // namespace banyan::persist
