#include "search/requests/parts.h"

namespace banyan::search {
namespace {

constexpr std::uint64_t kPartFormat = 1;
constexpr double Figures::*kSummedFigures[] = {
    &Figures::documents,     &Figures::terms,           &Figures::records,
    &Figures::posting_bytes, &Figures::document_bytes,  &Figures::failures,
    &Figures::vector_bytes,  &Figures::unlinked_vectors};
using SlotBytes = std::array<char, kClusterSlots / 8>;

void pack_slots(std::string& out, const Slots& slots) {
  pack_number(out, slots.none() ? 0 : slots.all() ? 1 : 2);
  if (slots.any() && !slots.all()) pack_fixed(out, std::bit_cast<SlotBytes>(slots));
}

Slots unpack_slots(Unpacker& in) {
  const std::uint64_t form = in.number(2);
  return form == 0 ? Slots() : form == 1 ? ~Slots() : std::bit_cast<Slots>(in.fixed<SlotBytes>());
}

}  // namespace

std::string Scope::encode() const {
  std::string out;
  for (const std::uint64_t number : {kPartFormat, std::uint64_t{slot_count}, map_version})
    pack_number(out, number);
  pack_slots(out, slots);
  return out;
}

Result<Scope> Scope::decode(Bytes bytes) {
  Unpacker in(bytes);
  const bool is_known = in.number() == kPartFormat;
  const Scope scope{static_cast<std::uint32_t>(in.number(kClusterSlots)), in.number(),
                    unpack_slots(in)};
  const std::uint32_t count = scope.slot_count;
  if (!is_known || !in.is_good() || (count != 0 && count != kCodisSlots && count != kClusterSlots))
    return fail("the scope is damaged, or comes from a later version");
  return scope;
}

std::string Part::encode() const {
  std::string out;
  pack_slots(out, slots);
  pack_text(out, catalog);
  pack_text(out, error);
  pack_number(out, found.total);
  for (const Row& row : found.rows) {
    pack_number(out, row.size());
    for (const Value& value : row) value.pack(out);
  }
  return out;
}

Result<Part> Part::decode(Bytes bytes) {
  Unpacker in(bytes);
  Part part{unpack_slots(in), std::string(in.text()), std::string(in.text()), {in.number()}};
  while (!in.is_at_end()) {
    Row& row = part.found.rows.emplace_back(in.count());
    for (Value& value : row) value = Value::unpack(in);
  }
  if (!in.is_good()) return fail("a shard has sent a damaged part of the answer");
  return part;
}

Row Figures::as_row() const {
  Row row{Value::of_number(scanned_share), Value::of_text(last_error),
          Value::of_text(last_error_key)};
  for (const auto figure : kSummedFigures) row.push_back(Value::of_number(this->*figure));
  return row;
}

void Figures::add(const Row& row) {
  scanned_share = std::min(scanned_share, cell(row, 0).number);
  if (!cell(row, 1).text.empty()) {
    last_error = cell(row, 1).text;
    last_error_key = cell(row, 2).text;
  }
  for (std::size_t slot = 3; const auto figure : kSummedFigures)
    this->*figure += cell(row, slot++).number;
}

}  // namespace banyan::search
