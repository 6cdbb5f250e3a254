#include "data/encodings/small_hash.h"

#include <bit>
#include <cstdlib>

#include "base/check.h"
#include "base/panic.h"
#include "data/encodings/allocation_class.h"

namespace banyan::encodings {

// A field or a value in the form in which it is stored.
class SmallHash::Element {
 public:
  explicit Element(const ListpackValue& value) : value_(value), length_(length_of(value)) {}

  std::size_t length() const { return length_; }
  bool fits() const { return length_ <= kTextBytesMax; }
  // Requires: fits().
  std::uint8_t code() const {
    return static_cast<std::uint8_t>(value_.is_integer ? length_ + kTextBytesMax + 1 : length_);
  }
  Bytes contents() const {
    return value_.is_integer ? Bytes(reinterpret_cast<const char*>(&value_.integer), length_)
                             : value_.text;
  }

 private:
  static std::size_t length_of(const ListpackValue& value) {
    if (!value.is_integer) return value.text.size();
    const std::int64_t magnitude = value.integer < 0 ? ~value.integer : value.integer;
    // One more bit is needed for the sign.
    return static_cast<std::size_t>(std::bit_width(static_cast<std::uint64_t>(magnitude))) / 8 + 1;
  }

  ListpackValue value_;
  std::size_t length_;
};

std::int64_t SmallHash::read_integer(const char* contents, std::size_t length) {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < length; ++i)
    bits = bits >> 8 | std::uint64_t{static_cast<std::uint8_t>(contents[i])} << 56;
  return static_cast<std::int64_t>(bits) >> (64 - 8 * length);  // extends the sign
}

SmallHash SmallHash::allocate(std::size_t fields, std::size_t bytes) {
  SmallHash hash(std::malloc(allocation_class(bytes)));
  require_memory(hash.block_, bytes);
  store_to(hash.block_, std::uint32_t{0});
  hash.set_header(fields, bytes);
  return hash;
}

SmallHash SmallHash::make() { return allocate(0, kHeaderBytes); }

std::optional<SmallHash> SmallHash::from_listpack(const ListpackView& pairs) {
  // A listpack from outside may hold an integer as text.
  const auto next = [&](ListpackView::Position& at) {
    ListpackValue value;
    at = pairs.read(at, value);
    return Element(value.is_integer ? value : ListpackValue::of(value.text));
  };
  const std::size_t fields = pairs.size() / 2;
  if (fields > kFieldsMax) return std::nullopt;
  std::size_t bytes = kHeaderBytes;
  for (auto at = pairs.begin(); at != pairs.end();) {
    const Element element = next(at);
    bytes += 1 + element.length();
    if (!element.fits() || bytes > kBytesMax) return std::nullopt;
  }
  SmallHash hash = allocate(fields, bytes);
  Position to = hash.begin();
  for (auto at = pairs.begin(); at != pairs.end();) hash.write(to, next(at));
  CHECK(to.number == 2 * fields && to.offset == bytes);
  return hash;
}

SmallHash SmallHash::copy() const {
  const SmallHash made = allocate(size(), total_bytes());
  std::memcpy(made.block_, block_, total_bytes());
  return made;
}

void SmallHash::destroy() {
  std::free(block_);
  block_ = nullptr;
}

std::string SmallHash::to_listpack() const {
  const std::size_t elements = 2 * size();
  // A listpack needs at most four more bytes for an element: ten for an integer that takes six
  // here.
  constexpr std::size_t kMoreBytesMax = 4;
  std::string pack(ListpackView::kEmptyBytes + total_bytes() + kMoreBytesMax * elements, '\0');
  char* to = pack.data() + ListpackView::kHeaderBytes;
  for (Position at = begin(); at.number < elements;) to = listpack_entry::write(to, read(at));
  *to++ = static_cast<char>(listpack_entry::kEnd);
  pack.resize(static_cast<std::size_t>(to - pack.data()));
  store_to(pack.data(), static_cast<std::uint32_t>(pack.size()));
  store_to(pack.data() + sizeof(std::uint32_t), static_cast<std::uint16_t>(elements));
  return pack;
}

SmallHash::Position SmallHash::field_at(std::size_t index) const {
  CHECK(index < size());
  Position at = begin();
  while (at.number < 2 * index) at.offset += length_at(at.number++);
  return at;
}

std::optional<SmallHash::Position> SmallHash::find(Bytes field) const {
  return find(Element(ListpackValue::of(field)));
}

std::optional<SmallHash::Position> SmallHash::find(const Element& field) const {
  if (!field.fits()) return std::nullopt;
  const std::uint8_t code = field.code();
  const Bytes wanted = field.contents();
  const std::size_t elements = 2 * size();
  for (Position at = begin(); at.number < elements; at.number += 2) {
    if (code_at(at.number) == code && same_bytes({block_ + at.offset, wanted.size()}, wanted))
      return at;
    at.offset += length_at(at.number) + length_at(at.number + 1);
  }
  return std::nullopt;
}

SmallHash::Outcome SmallHash::set(Bytes field, Bytes value) {
  const Element name(ListpackValue::of(field)), held(ListpackValue::of(value));
  if (!name.fits() || !held.fits()) return Outcome::does_not_fit;
  const std::optional<Position> at = find(name);
  if (!at) return append(name, held) ? Outcome::added : Outcome::does_not_fit;
  return replace({at->number + 1, at->offset + name.length()}, held) ? Outcome::replaced
                                                                     : Outcome::does_not_fit;
}

bool SmallHash::append(const Element& field, const Element& value) {
  const std::size_t fields = size(), old_bytes = total_bytes();
  const std::size_t bytes = old_bytes + 2 + field.length() + value.length();
  if (fields == kFieldsMax || bytes > kBytesMax) return false;
  const std::size_t contents = begin().offset;
  reallocate(old_bytes, bytes);
  std::memmove(block_ + contents + 2, block_ + contents, old_bytes - contents);
  set_header(fields + 1, bytes);
  Position at{2 * fields, old_bytes + 2};
  write(at, field);
  write(at, value);
  return true;
}

bool SmallHash::replace(Position at, const Element& value) {
  if (const std::size_t old_length = length_at(at.number); old_length != value.length()) {
    const std::size_t old_bytes = total_bytes(), bytes = old_bytes - old_length + value.length();
    if (bytes > kBytesMax) return false;
    if (bytes > old_bytes) reallocate(old_bytes, bytes);
    std::memmove(block_ + at.offset + value.length(), block_ + at.offset + old_length,
                 old_bytes - at.offset - old_length);
    if (bytes < old_bytes) reallocate(old_bytes, bytes);
    set_header(size(), bytes);
  }
  write(at, value);
  return true;
}

bool SmallHash::erase(Bytes field) {
  const std::optional<Position> at = find(field);
  if (!at) return false;
  const std::size_t old_bytes = total_bytes();
  const std::size_t length = length_at(at->number) + length_at(at->number + 1);
  const std::size_t codes = kHeaderBytes + at->number;
  std::memmove(block_ + codes, block_ + codes + 2, at->offset - codes - 2);
  std::memmove(block_ + at->offset - 2, block_ + at->offset + length,
               old_bytes - at->offset - length);
  set_header(size() - 1, old_bytes - 2 - length);
  reallocate(old_bytes, total_bytes());
  return true;
}

void SmallHash::write(Position& at, const Element& element) {
  block_[kHeaderBytes + at.number++] = static_cast<char>(element.code());
  if (element.length() != 0)
    std::memcpy(block_ + at.offset, element.contents().data(), element.length());
  at.offset += element.length();
}

void SmallHash::set_header(std::size_t fields, std::size_t bytes) {
  DCHECK(fields <= kFieldsMax && bytes <= kBytesMax);
  const auto word = static_cast<std::uint32_t>(bytes << kCountBits | fields);
  std::memcpy(block_, &word, kHeaderBytes);
}

void SmallHash::reallocate(std::size_t old_bytes, std::size_t bytes) {
  if (allocation_class(bytes) == allocation_class(old_bytes)) return;
  void* const moved = std::realloc(block_, allocation_class(bytes));
  require_memory(moved, bytes);
  block_ = static_cast<char*>(moved);
}

}  // namespace banyan::encodings
