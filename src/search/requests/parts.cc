#include "search/requests/parts.h"

#include "base/too_old.h"

namespace banyan::search {
namespace {

constexpr std::uint64_t kPartFormat = 1;
constexpr Bytes kPartialMark = "G";  // packed slots begin with another byte
constexpr double Figures::* kSummedFigures[] = {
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
  pack_number(out, 1);  // the sender can read partial rows, and numbers with a text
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
  if (in.is_at_end()) return fail(too_old("the proxy or node that coordinates this command"));
  return scope;
}

std::string Part::encode() const {
  std::string out(is_partial ? kPartialMark : "");
  pack_slots(out, slots);
  pack_text(out, catalog);
  pack_text(out, error);
  pack_number(out, total);
  return out += rows;
}

Result<Part> Part::decode(Bytes bytes) {
  const bool is_partial = bytes.starts_with(kPartialMark);
  Unpacker in(bytes.substr(is_partial ? kPartialMark.size() : 0));
  Part part{unpack_slots(in), std::string(in.text()), std::string(in.text()), in.number(),
            is_partial,       std::string(in.rest())};
  if (!in.is_good()) return damaged_part();
  return part;
}

Row Figures::as_row() const {
  Row row{Value::of_number(scanned_share), Value::of_text(last_error),
          Value::of_text(last_error_key)};
  for (const auto figure : kSummedFigures) row.push_back(Value::of_number(this->*figure));
  row.push_back(Value::of_text(build_error));
  row.push_back(Value::of_number(dialects));
  return row;
}

void Figures::add(const Figures& other) {
  for (const auto figure : kSummedFigures) this->*figure += other.*figure;
}

void Figures::add(const Row& row) {
  scanned_share = std::min(scanned_share, cell(row, 0).number);
  if (!cell(row, 1).text.empty()) {
    last_error = cell(row, 1).text;
    last_error_key = cell(row, 2).text;
  }
  std::size_t slot = 3;
  for (const auto figure : kSummedFigures) this->*figure += cell(row, slot++).number;
  if (build_error.empty()) build_error = cell(row, slot).text;
  if (const double bits = cell(row, slot + 1).number; bits >= 0 && bits < 32)
    dialects |= static_cast<unsigned>(bits);
}

}  // namespace banyan::search
