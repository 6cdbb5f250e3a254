// Value: a view of one encoded JSON value (tags.h). It is valid until its document changes.
//
// Threads   None.
#pragma once

#include <algorithm>
#include <iterator>
#include <string>

#include "data/documents/numbers.h"
#include "data/documents/piece.h"

namespace banyan::documents {

enum class Kind : std::uint8_t { null, boolean, number, string, array, object };

class Value {
 public:
  Value() = default;  // refers to nothing, and converts to false
  explicit Value(const char* at) : at_(at) {}
  explicit operator bool() const { return at_ != nullptr; }

  Tag tag() const { return tag_at(at_); }
  const char* data() const { return at_; }
  std::size_t size() const {
    if (const std::size_t fixed = kBytesByTag[tag()]; fixed != 0) return fixed;
    if (tag() == kString) return kStringHeaderBytes + load<std::uint32_t>(at_ + 1);
    return load<std::uint16_t>(at_ + 1);
  }
  const char* end() const { return at_ + size(); }
  Bytes bytes() const { return {at_, size()}; }

  Kind kind() const {
    using enum Kind;
    static constexpr Kind kKinds[] = {null,  boolean, boolean, string, array,
                                      array, object,  string,  array,  object};
    return tag() >= kUnsigned ? number : tag() >= kShortString ? string : kKinds[tag()];
  }
  bool is(Kind wanted) const { return kind() == wanted; }
  bool is_container() const { return kind() >= Kind::array; }
  bool is_large() const { return tag() >= kLargeString && tag() <= kLargeObject; }
  bool is_int64() const { return tag() >= kDecimal && scale_of(tag()) == 0; }
  bool is_integer() const { return is_int64() || tag() == kUnsigned; }

  // Each of these requires a value of the right kind.
  bool boolean() const { return tag() == kTrue; }
  std::int64_t int64() const { return digits_of(at_); }
  __int128 integer() const {
    return is_int64() ? __int128{int64()} : __int128{load<std::uint64_t>(at_ + 1)};
  }
  double real() const { return real_of(at_); }
  Bytes spelling() const {
    if (tag() >= kShortString) return {at_ + 1, static_cast<std::size_t>(tag() - kShortString)};
    return tag() == kString ? Bytes(at_ + kStringHeaderBytes, end()) : piece()->content();
  }
  std::size_t count() const { return is_large() ? piece()->weight.count : header().count; }
  Header header() const { return load<Header>(at_ + 1); }
  Bytes flat_items() const { return {at_ + kHeaderBytes, end()}; }
  Piece* piece() const { return load<Piece*>(at_ + 1); }
  Piece* rope() const { return tag() == kLargeObject ? piece()->rope() : piece(); }

  // The length of the value as JSON without white space. It takes constant time.
  std::size_t text_size() const {
    if (tag() <= kTrue) return tag() == kFalse ? 5 : 4;
    if (is(Kind::number)) return number_text_size(at_);
    if (is(Kind::string)) return spelling().size() + 2;
    return std::max<std::size_t>(2, 1 + (is_large() ? piece()->weight.text : header().text));
  }
  // What the value adds to a container, apart from its count.
  Weight weight() const { return {0, text_size() + 1, is_large() ? piece()->weight.memory : 0}; }

 private:
  const char* at_ = nullptr;
};

// An element, whose name refers to nothing, or a member.
struct Item {
  Value name, value;
  std::size_t position = 0;

  static Item at(const char* begin, bool has_name, std::size_t position = 0) {
    const Value first(begin);
    return has_name ? Item{first, Value(first.end()), position} : Item{{}, first, position};
  }
  const char* begin() const { return name ? name.data() : value.data(); }
  Bytes bytes() const { return {begin(), value.end()}; }
};

inline const char* skip_items(const char* at, std::size_t count, bool has_names) {
  for (std::size_t values = has_names ? 2 * count : count; values > 0; --values)
    at = Value(at).end();
  return at;
}

// Returns the encoded items from `position` to the end of their leaf, or of a flat container.
inline Bytes items_from(Value container, std::size_t position) {
  const bool has_names = container.is(Kind::object);
  Bytes run;
  if (container.is_large()) {
    Piece* piece = container.rope();
    while (!piece->has_items()) piece = piece->link_to(position).piece;
    run = piece->content();
  } else {
    run = container.flat_items();
    if (container.tag() == kPackedArray) return run.substr(position * Value(run.data()).size());
  }
  return {skip_items(run.data(), position, has_names), run.data() + run.size()};
}

// Requires: the container has that position.
inline Item item_at(Value container, std::size_t position) {
  return Item::at(items_from(container, position).data(), container.is(Kind::object), position);
}

// The items of a container from a position on, for a range-based loop.
class Items {
 public:
  explicit Items(Value container, std::size_t first = 0)
      : container_(container), count_(container.count()) {
    seek(first);
  }

  Items begin() const { return *this; }
  static std::default_sentinel_t end() { return {}; }
  bool operator==(std::default_sentinel_t) const { return item_.position >= count_; }
  const Item& operator*() const { return item_; }
  void operator++() {
    const char* const next = item_.value.end();
    if (next == run_end_) return seek(item_.position + 1);
    item_ = Item::at(next, static_cast<bool>(item_.name), item_.position + 1);
  }

 private:
  void seek(std::size_t position) {
    item_.position = position;
    if (position >= count_) return;
    const Bytes run = items_from(container_, position);
    item_ = Item::at(run.data(), container_.is(Kind::object), position);
    run_end_ = run.data() + run.size();
  }

  Value container_;
  std::size_t count_;
  Item item_;
  const char* run_end_ = nullptr;
};

// Scalar: an encoded value of a few bytes, which needs no allocation.
class Scalar {
 public:
  Scalar() = default;  // null
  static Scalar boolean(bool value) { return Scalar(value ? kTrue : kFalse); }
  static Scalar integer(std::int64_t value) { return encoded(encode_integer, value); }
  static Scalar natural(std::uint64_t value) { return encoded(encode_unsigned, value); }
  static Scalar real(double value) { return encoded(encode_real, value); }
  static Scalar empty(Kind container) {
    Scalar made(container == Kind::array ? kArray : kObject);
    store_to(made.bytes_ + 1, Header{kHeaderBytes, 0, 0});
    return made;
  }
  // The result does not hold the piece.
  static Scalar large(Tag tag, Piece* piece) {
    Scalar made(tag);
    store_to(made.bytes_ + 1, piece);
    return made;
  }
  static Scalar widened(Value number, std::size_t bytes) {
    Scalar made;
    widen_number(made.bytes_, number.data(), bytes);
    return made;
  }

  Value value() const { return Value(bytes_); }

 private:
  explicit Scalar(Tag tag) : bytes_{static_cast<char>(tag)} {}
  template <class Encode, class T>
  static Scalar encoded(const Encode& encode, T value) {
    Scalar made;
    encode(made.bytes_, value);
    return made;
  }

  char bytes_[kWordValueBytes] = {kNull};
};

// Writes what precedes a spelling of this size, at most kStringHeaderBytes, and returns its end.
inline char* write_string_header(char* to, std::size_t size) {
  if (size <= kShortStringMax) {
    *to = static_cast<char>(kShortString + size);
    return to + 1;
  }
  *to = kString;
  store_to(to + 1, static_cast<std::uint32_t>(size));
  return to + kStringHeaderBytes;
}

// Appends a string that is flat whatever its length, as all names are.
inline void append_name(std::string& to, Bytes spelling) {
  char header[kStringHeaderBytes];
  to.append(Bytes(header, write_string_header(header, spelling.size()))).append(spelling);
}

}  // namespace banyan::documents
