#include "data/documents/name_index.h"

#include "base/check.h"
#include "data/documents/rope.h"

namespace banyan::documents {

namespace {

struct Slot {
  std::uint32_t hash, position;
  bool operator==(const Slot&) const = default;
};

constexpr unsigned kFanBits = 4, kFanSize = 1U << kFanBits, kHashBits = 32;
constexpr std::size_t kSlotsMax = 120;
// A fan that takes no more memory has few slots, and cannot contain another fan.
constexpr std::size_t kSparseFanBytes = 1400;

Slot slot_of(const HashSecret& secret, Bytes spelling, std::size_t position) {
  return {static_cast<std::uint32_t>(hash_bytes(spelling, secret)),
          static_cast<std::uint32_t>(position)};
}

HashSecret secret_of(const Piece& object) {
  return load<HashSecret>(object.data() + 2 * sizeof(Link));
}

std::span<const Slot> slots_in(const Piece& leaf) {
  return {reinterpret_cast<const Slot*>(leaf.data()), leaf.size / sizeof(Slot)};
}

Piece* make_index(std::span<const Slot> slots, unsigned shift) {
  if (slots.size() <= kSlotsMax || shift == kHashBits)
    return make_piece(PieceKind::hashes, bytes_of(slots.data(), slots.size()));
  std::vector<Slot> parts[kFanSize];
  for (const Slot& slot : slots) parts[(slot.hash >> shift) % kFanSize].push_back(slot);
  Link links[kFanSize];
  for (unsigned i = 0; i < kFanSize; ++i) links[i] = {make_index(parts[i], shift + kFanBits), 0};
  return make_piece(PieceKind::fan, bytes_of(links, kFanSize));
}

void change_slot(Piece*& piece, unsigned shift, const Slot& slot, bool adds, Leftovers& leftovers) {
  leftovers.own(piece);
  if (piece->kind == PieceKind::fan) {
    Piece*& child = piece->links()[(slot.hash >> shift) % kFanSize].piece;
    const Weight before = child->weight;
    change_slot(child, shift + kFanBits, slot, adds, leftovers);
    piece->weight += child->weight - before;
    if (piece->weight.memory > kSparseFanBytes) return;
    std::string slots;
    for (const Link& link : piece->links()) {
      CHECK(link.piece->kind == PieceKind::hashes);
      slots += link.piece->content();
    }
    release(std::exchange(piece, make_piece(PieceKind::hashes, slots)));
  } else if (adds) {
    patch_piece(piece, {piece->data() + piece->size, 0, bytes_of(&slot, 1)});
    if (slots_in(*piece).size() > kSlotsMax)
      release(std::exchange(piece, make_index(slots_in(*piece), shift)));
  } else {
    const std::span<const Slot> slots = slots_in(*piece);
    const auto found = std::ranges::find(slots, slot);
    CHECK(found != slots.end());
    patch_piece(piece, {bytes_of(&*found, 1).data(), sizeof slot});
  }
}

Item find_in_index(Value object, Bytes spelling) {
  const std::uint32_t hash = slot_of(secret_of(*object.piece()), spelling, 0).hash;
  Piece* piece = object.piece()->index();
  for (std::uint32_t rest = hash; piece->kind == PieceKind::fan; rest >>= kFanBits)
    piece = piece->links()[rest % kFanSize].piece;
  for (const Slot& slot : slots_in(*piece)) {
    if (slot.hash != hash) continue;
    const Item item = item_at(object, slot.position);
    if (item.name.spelling() == spelling) return item;
  }
  return {};
}

}  // namespace

Scalar make_large(Kind kind, Bytes items, const HashSecret& secret) {
  hold_all(items);
  if (kind == Kind::array) return Scalar::large(kLargeArray, make_rope(PieceKind::elements, items));
  std::vector<Slot> slots;
  for (const char* at = items.data(); at != items.data() + items.size();
       at = skip_items(at, 1, true))
    slots.push_back(slot_of(secret, Value(at).spelling(), slots.size()));
  const struct {
    Link rope, index;
    HashSecret secret;
  } content{{make_rope(PieceKind::members, items), 0}, {make_index(slots, 0), 0}, secret};
  return Scalar::large(kLargeObject, make_piece(PieceKind::object, bytes_of(&content, 1)));
}

Item find_member(Value object, Bytes spelling) {
  if (object.is_large()) return find_in_index(object, spelling);
  const char* at = object.data() + kHeaderBytes;
  for (std::size_t position = 0, count = object.count(); position < count; ++position) {
    const Bytes name = Value(at).spelling();
    const Value value(name.data() + name.size());
    if (same_bytes(name, spelling)) return {Value(at), value, position};
    at = value.end();
  }
  return {};
}

void index_name(Piece& object, Value name, std::size_t position, Leftovers& leftovers) {
  const Slot slot = slot_of(secret_of(object), name.spelling(), position);
  change_slot(object.index(), 0, slot, true, leftovers);
}

void unindex_name(Piece& object, Value name, std::size_t position, Leftovers& leftovers) {
  const Slot slot = slot_of(secret_of(object), name.spelling(), position);
  change_slot(object.index(), 0, slot, false, leftovers);
}

}  // namespace banyan::documents
