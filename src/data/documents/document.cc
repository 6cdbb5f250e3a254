#include "data/documents/document.h"

#include "data/documents/name_index.h"
#include "data/encodings/allocation_class.h"

namespace banyan::documents {

Document::Document(Value value) : block_(allocate_block(value.size())) {
  std::memcpy(block_, value.data(), value.size());
  if (value.is_large()) value.piece()->hold();
}

void Document::destroy() {
  if (root().is_large()) release(root().piece());
  std::free(block_);
}

Document Document::duplicate_of(Value value) {
  char* const block = allocate_block(value.size());
  std::memcpy(block, value.data(), value.size());
  duplicate_all({block, value.size()});
  return adopt(block);
}

Document Document::holding(const Scalar& large) {
  Document document(large.value());
  release(large.value().piece());
  return document;
}

Document Document::of_spelling(Bytes spelling) {
  if (spelling.size() > kFlatBytesMax)
    return holding(Scalar::large(kLargeString, make_piece(PieceKind::spelling, spelling)));
  std::string encoded;
  append_name(encoded, spelling);
  return Document(Value(encoded.data()));
}

std::uint64_t Document::defragment(BlockMover& mover, std::uint64_t cursor) {
  constexpr std::size_t kStepBytes = 64UL * 1024;
  if (cursor == 0) mover.offer(block_);
  if (!root().is_large()) return 0;
  Piece* piece = root().piece();
  if (cursor >= piece->weight.memory) return 0;
  offer_pieces(piece, mover, cursor, cursor + kStepBytes);
  store_to(block_ + 1, piece);
  return cursor + kStepBytes < piece->weight.memory ? cursor + kStepBytes : 0;
}

std::size_t memory_of(Value value) {
  return encodings::allocation_class(value.size()) +
         (value.is_large() ? value.piece()->weight.memory : 0);
}

std::size_t depth_of(Value value) {
  if (!value.is_container()) return 0;
  std::size_t below = 0;
  if (value.tag() != kPackedArray)
    for (const Item& item : Items(value)) below = std::max(below, depth_of(item.value));
  return 1 + below;
}

std::partial_ordering compare_numbers(Value a, Value b) {
  if (a.is_integer() && b.is_integer()) return a.integer() <=> b.integer();
  // Rounding an integer can make it equal to a real, but cannot reverse their order.
  const std::partial_ordering rounded = a.real() <=> b.real();
  if (rounded != 0 || a.is_integer() == b.is_integer()) return rounded;
  const auto whole = static_cast<__int128>(a.real());
  return a.is_integer() ? a.integer() <=> whole : whole <=> b.integer();
}

bool are_equal(Value a, Value b, bool is_strict) {
  if (a.kind() != b.kind()) return false;
  if (a.is(Kind::string)) return a.spelling() == b.spelling();
  if (a.is(Kind::number))
    return (!is_strict || a.is_integer() == b.is_integer()) && compare_numbers(a, b) == 0;
  if (!a.is_container()) return a.tag() == b.tag();
  if (a.count() != b.count()) return false;
  Items others(b);
  for (const Item& item : Items(a)) {
    const Value other = (item.name ? find_member(b, item.name.spelling()) : *others).value;
    if (!other || !are_equal(item.value, other, is_strict)) return false;
    ++others;
  }
  return true;
}

Value take_last_step(Bytes& location) {
  Bytes rest = location;
  Value last = take_step(rest);
  while (!rest.empty()) last = take_step(rest);
  location.remove_suffix(last.size());
  return last;
}

std::size_t step_count(Bytes location) {
  std::size_t count = 0;
  for (; !location.empty(); ++count) take_step(location);
  return count;
}

Item follow_step(Value from, Value step) {
  if (step.is(Kind::string))
    return from.is(Kind::object) ? find_member(from, step.spelling()) : Item();
  const auto position = static_cast<std::size_t>(step.int64());
  return from.is(Kind::array) && position < from.count() ? item_at(from, position) : Item();
}

Value value_at(Value root, Bytes location) {
  while (root && !location.empty()) root = follow_step(root, take_step(location)).value;
  return root;
}

}  // namespace banyan::documents
