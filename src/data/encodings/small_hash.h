// SmallHash: the fields and values of a small hash without expiry times, in one block of memory.
//
// Layout       A header of three bytes holds the number of fields (10 bits) and the size of the
//              block (14 bits). One *code* byte for each field and for each value follows, and then
//              the contents of all of them in the same order. A code is the length of a text, or
//              128 plus the number of bytes of an integer.
//              Because the lengths stand together, a search reads only those fields that have the
//              right length, and does not wait for one element to find the next. The block is never
//              larger than a listpack with the same elements.
// Invariants   Fields are distinct and keep the order in which they were added. A text that spells
//              an integer is stored as that integer in as few bytes as possible, so equal texts
//              have equal codes and contents. The block has allocation_class(total_bytes()) bytes.
// Threads      None; the owner's.
// Failure      A change that exceeds the limits of the layout is refused and changes nothing.
//              Allocation failure terminates.
#pragma once

#include <optional>
#include <string>

#include "data/encodings/listpack.h"

namespace banyan::encodings {

// A handle to a block from malloc(); it does not own the block. A change may move the block, so the
// owner must store data() again afterwards.
class SmallHash {
 public:
  static constexpr std::size_t kTextBytesMax = 127;
  static constexpr std::size_t kFieldsMax = (1U << 10) - 1;
  static constexpr std::size_t kBytesMax = (1U << 14) - 1;

  explicit SmallHash(void* block) : block_(static_cast<char*>(block)) {}
  static SmallHash make();
  // Returns nothing if the listpack exceeds the limits. Requires: pairs with distinct fields.
  static std::optional<SmallHash> from_listpack(const ListpackView& pairs);
  SmallHash copy() const;
  void destroy();
  void* data() const { return block_; }

  std::size_t size() const { return header() & kFieldsMax; }
  std::size_t total_bytes() const { return header() >> kCountBits & kBytesMax; }
  // The same fields and values as a listpack, byte for byte as Redis would hold them.
  std::string to_listpack() const;

  // An element is a field or a value. Elements with even numbers are fields.
  struct Position {
    std::size_t number;
    std::size_t offset;
  };
  Position begin() const { return {0, kHeaderBytes + 2 * size()}; }
  Position field_at(std::size_t index) const;
  std::optional<Position> find(Bytes field) const;
  // Returns the element at `at`, and moves `at` to the next one.
  [[gnu::always_inline]] ListpackValue read(Position& at) const {
    const std::uint8_t code = code_at(at.number++);
    const char* const contents = block_ + at.offset;
    at.offset += code & kLengthMask;
    if (code <= kTextBytesMax) [[likely]]
      return {{contents, code}, 0, false};
    return ListpackValue::of_integer(read_integer(contents, code & kLengthMask));
  }

  enum class Outcome : std::uint8_t { added, replaced, does_not_fit };
  // Neither text may lie in this block.
  Outcome set(Bytes field, Bytes value);
  // Returns false if there is no such field.
  bool erase(Bytes field);

 private:
  class Element;
  static constexpr std::size_t kHeaderBytes = 3;
  static constexpr unsigned kCountBits = 10;
  static constexpr std::uint8_t kLengthMask = 0x7f;

  std::uint32_t header() const { return load<std::uint32_t>(block_); }
  std::uint8_t code_at(std::size_t number) const {
    return static_cast<std::uint8_t>(block_[kHeaderBytes + number]);
  }
  std::size_t length_at(std::size_t number) const { return code_at(number) & kLengthMask; }
  static std::int64_t read_integer(const char* contents, std::size_t length);
  static SmallHash allocate(std::size_t fields, std::size_t bytes);
  void set_header(std::size_t fields, std::size_t bytes);
  void reallocate(std::size_t old_bytes, std::size_t bytes);
  std::optional<Position> find(const Element& field) const;
  void write(Position& at, const Element& element);
  bool append(const Element& field, const Element& value);
  bool replace(Position at, const Element& value);

  char* block_;
};

}  // namespace banyan::encodings
