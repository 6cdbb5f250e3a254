// The encoding of JSON values in memory. It is never stored or sent, so it may change freely.
//
// Layout   A value is one byte, its *tag*, followed by these:
//            null, false, true   nothing
//            decimal number      a signed integer of 1 to 8 bytes. The tag holds that *width*, and
//                                the *scale*, which is the number of digits after the point. Only
//                                integers have the scale 0.
//            other number        a uint64_t or a double
//            string              its length, unless the tag has it, and then its *spelling*: the
//                                text between the quotes, with only the necessary escapes
//            array, object       a Header, and then the *items*: elements, or names and values
//            large value         a pointer to a piece (piece.h)
//          All values but the large ones are *flat*: they contain no pointer at any depth. The
//          elements of a *packed* array are numbers of one width, so no search is needed to find
//          one. Decimal numbers and spellings make writing the text little more than a copy.
// Threads  Constants.
#pragma once

#include <array>
#include <cstdint>

namespace banyan::documents {

enum Tag : std::uint8_t {
  kNull,
  kFalse,
  kTrue,
  kString,
  kArray,
  kPackedArray,
  kObject,
  kLargeString,
  kLargeArray,
  kLargeObject,
  kShortString = 14,  // plus the length
  kUnsigned = 78,     // above the range of int64_t
  kDouble = 79,
  kDecimal = 80,  // plus eight times the scale, plus the width less one
};

inline constexpr std::size_t kShortStringMax = kUnsigned - kShortString - 1;
inline constexpr unsigned kScaleMax = 21;
inline constexpr std::size_t kWordValueBytes = 9;  // of a pointer, and of the widest number
inline constexpr std::size_t kStringHeaderBytes = 5;

struct Header {
  std::uint16_t bytes;  // of the whole value
  std::uint16_t count;
  std::uint16_t text;  // of the items, each with one separator
};
inline constexpr std::size_t kHeaderBytes = 1 + sizeof(Header);

// A value that exceeds one of these limits is large. They bound the time of a search and of a copy.
inline constexpr std::size_t kFlatBytesMax = 8192, kFlatElementsMax = 256, kFlatMembersMax = 64;

constexpr bool may_be_flat(Tag container, std::size_t bytes, std::size_t count) {
  return bytes <= kFlatBytesMax &&
         (container == kPackedArray ||
          count <= (container == kObject ? kFlatMembersMax : kFlatElementsMax));
}

// The size of a value by its tag, or 0 if the size follows the tag.
inline constexpr auto kBytesByTag = [] {
  std::array<std::uint8_t, 256> bytes{1, 1, 1};
  for (const Tag tag : {kLargeString, kLargeArray, kLargeObject, kUnsigned, kDouble})
    bytes[tag] = kWordValueBytes;
  for (unsigned tag = kShortString; tag < kUnsigned; ++tag)
    bytes[tag] = static_cast<std::uint8_t>(1 + tag - kShortString);
  for (unsigned tag = kDecimal; tag < bytes.size(); ++tag)
    bytes[tag] = static_cast<std::uint8_t>(2 + tag % 8);
  return bytes;
}();

inline Tag tag_at(const char* value) { return static_cast<Tag>(*value); }

}  // namespace banyan::documents
