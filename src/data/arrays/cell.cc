#include "data/arrays/cell.h"

#include <charconv>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/number.h"

namespace banyan::arrays {
namespace {

static_assert(sizeof(CellText) >= kDoubleTextMax + 2);
static_assert(std::endian::native == std::endian::little);

bool fits_in_cell(std::int64_t value) { return value >= -(1LL << 61) && value < (1LL << 61); }

// Returns the bits of the double that this text stands for, if they leave room for the kind.
std::optional<std::uint64_t> bits_of_real(Bytes text) {
  if (text.size() < 3 || text.size() > kDoubleTextMax || text[0] < '-' || text[0] > '9' ||
      !text.contains('.'))
    return std::nullopt;
  double value = 0;
  const char* const end = text.data() + text.size();
  if (std::from_chars(text.data(), end, value, std::chars_format::fixed).ptr != end)
    return std::nullopt;
  const auto bits = std::bit_cast<std::uint64_t>(value);
  CellText room;
  if (bits % 4 != 0 || text_of_real(value, room) != text) return std::nullopt;
  return bits;
}

}  // namespace

Bytes text_of_real(double value, CellText& room) {
  std::size_t size = write_double(room.data(), value);
  if (Bytes(room.data(), size).find_first_of(".e") == Bytes::npos) {
    room[size++] = '.';
    room[size++] = '0';
  }
  return {room.data(), size};
}

// With std::bit_cast, the -fipa-modref of GCC 16 loses track of an address in the bits, and the
// writes to the block are dropped as dead.
Cell Cell::with(std::uint64_t bits, Kind kind) {
  Cell cell;
  cell.bits_ = bits | std::to_underlying(kind);
  return cell;
}

Cell Cell::of(Bytes text) {
  if (const auto value = parse_int(text); value && fits_in_cell(*value)) return of(*value);
  if (const auto bits = bits_of_real(text)) return with(*bits, Kind::real);
  if (text.size() > kShortTextMax) return of_long_text(text);
  std::uint64_t bytes = 0;
  for (std::size_t i = text.size(); i-- > 0;)
    bytes = bytes << 8 | static_cast<unsigned char>(text[i]);
  return with(bytes << 8 | text.size() << 2, Kind::short_text);
}

Cell Cell::of(std::int64_t value) {
  if (fits_in_cell(value)) return with(static_cast<std::uint64_t>(value) << 2, Kind::integer);
  CellText room;
  return of_long_text({room.data(), write_int(room.data(), value)});
}

Cell Cell::of_long_text(Bytes text) {
  const std::size_t size = text.size(), header = size < kSizeInBlock ? 0 : sizeof size;
  char* const block = static_cast<char*>(std::malloc(header + size));
  const auto address = reinterpret_cast<std::uint64_t>(block);
  CHECK(block != nullptr && (address & ~kAddressMask) == 0);
  if (header != 0) std::memcpy(block, &size, sizeof size);
  std::memcpy(block + header, text.data(), size);
  return with(address | std::min(size, kSizeInBlock) << 48, Kind::long_text);
}

Cell Cell::duplicate() const {
  return kind() == Kind::long_text ? of_long_text(long_text()) : *this;
}

void Cell::offer(BlockMover& mover) {
  char* moved = block();
  if (!mover.offer(moved)) return;
  const auto address = reinterpret_cast<std::uint64_t>(moved);
  CHECK((address & ~kAddressMask) == 0);
  bits_ = (bits_ & ~kAddressMask) | address;
}

Bytes Cell::long_text() const {
  if (const std::size_t size = bits_ >> 48; size < kSizeInBlock) return {block(), size};
  return {block() + sizeof(std::size_t), load<std::size_t>(block())};
}

std::size_t Cell::block_size() const {
  const std::size_t size = long_text().size();
  return size < kSizeInBlock ? size : size + sizeof size;
}

Bytes Cell::text(CellText& room) const {
  switch (kind()) {
    case Kind::integer:
      return {room.data(), write_int(room.data(), integer())};
    case Kind::real:
      return text_of_real(real(), room);
    case Kind::short_text:
      std::memcpy(room.data(), &bits_, sizeof bits_);
      return {room.data() + 1, bits_ >> 2 & kShortTextMax};
    case Kind::long_text:
      break;
  }
  return long_text();
}

}  // namespace banyan::arrays
