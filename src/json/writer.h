// Writer: appends one JSON document to a string, without building a tree.
//
// Most callers describe the document in one expression:
//
//   json::write_object({{"key", json::bytes(key)},
//                       {"ttl_ms", ttl_ms},
//                       {"slots", json::list(ranges, [](json::Writer& out, const Range& range) {
//                          out.array({range.first, range.last});
//                        })}});
//
// Where members are optional or come from a loop, they call begin_object(), member() and
// end_object() of a Writer.
//
// Vocabulary   An *item* is anything that Writer::value() accepts: nullptr, a bool, a number, a
//              text, a std::optional or std::vector of items, a Fragment, or a function that writes
//              one value to the Writer that it is given.
//              *Text* is meant for people: each byte that is not UTF-8 becomes U+FFFD. *Bytes* are
//              data and lose nothing: if they are not UTF-8, they are written as {"hex":"00ff"}.
// Invariants   The output is one well-formed JSON value in valid UTF-8, whatever the data is. A
//              call that would break the nesting fails a CHECK. Members keep the order of the
//              calls. Control characters are written as \u00XX, so a compact document is one line.
// Lifetimes    Item, Member and the results of bytes(), list(), object() and array() refer to their
//              arguments, as a string_view does. Use them in the expression that creates them.
// Threads      None; a Writer belongs to one thread.
// Failure      None.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "base/bytes.h"

namespace banyan::json {

class Fragment;
class Item;
struct Member;
using Items = std::initializer_list<Item>;
using Members = std::initializer_list<Member>;

// Where white space is written.
enum class Layout : std::uint8_t {
  compact,    // nowhere
  lines,      // each element of the outermost array or object is on a line of its own
  twemproxy,  // after each comma, and before a nested object, as in Twemproxy's statistics
};

class Writer {
 public:
  // The Writer only appends to `out`, so the caller may send and clear the string between calls.
  explicit Writer(std::string& out, Layout layout = Layout::compact) : out_(out), layout_(layout) {}
  // The document must be complete, unless abandon() was called.
  ~Writer();
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  // Each of these writes one value: the document, an element of the open array, or the value of
  // the member that is being written.
  void value(std::nullptr_t);
  void value(Bytes text);
  void value(const char* text) { value(Bytes(text)); }
  // Writes the shortest form that reads back as the same number. JSON has no infinity and no NaN;
  // they become the texts "inf", "-inf" and "nan".
  void value(double real);
  void value(const Fragment& fragment);
  template <std::integral Integer>
  void value(Integer integer) {
    if constexpr (std::same_as<Integer, bool>) {
      literal(integer ? "true" : "false");
    } else if constexpr (std::is_signed_v<Integer>) {
      signed_integer(integer);
    } else {
      unsigned_integer(integer);
    }
  }
  template <class T>
  void value(const std::optional<T>& item) {
    item ? value(*item) : value(nullptr);
  }
  template <class T>
  void value(const std::vector<T>& items) {
    begin_array();
    for (const T& item : items) value(item);
    end_array();
  }
  void value(const std::invocable<Writer&> auto& write) { write(*this); }

  // Like value(double), but in the notation that Redis uses for the scores of sorted sets.
  void score(double real);
  // Writes a string if `data` is UTF-8, and otherwise what hex() writes.
  void bytes(Bytes data);
  // Writes {"hex":"00ff"}.
  void hex(Bytes data);
  void object(Members all);
  void array(Items all);

  void begin_array() { open('['); }
  void end_array() { close('[', ']'); }
  void begin_object() { open('{'); }
  void end_object() { close('{', '}'); }
  // These add to the open object.
  void member(Bytes name, const Item& item);
  void members(Members some);

  // Leaves the document incomplete, for a caller that streams it and whose source has failed.
  void abandon();

 private:
  void literal(Bytes text);
  void signed_integer(std::int64_t integer);
  void unsigned_integer(std::uint64_t integer);
  void open(char bracket);
  void close(char opening, char closing);
  void begin_value();
  void separate();
  bool is_inside(char bracket) const { return !open_.empty() && open_.back() == bracket; }

  std::string& out_;
  const Layout layout_;
  std::string open_;       // the brackets that are not closed yet, outermost first
  bool is_empty_ = true;   // the innermost open array or object, or the document, has no content
  bool has_name_ = false;  // the name of a member is written, and its value is not
};

// A reference to an item of any type.
class Item {
 public:
  template <class T>
  Item(const T& item)  // NOLINT(google-explicit-constructor): call sites list plain values
      : item_(&item),
        write_([](Writer& out, const void* erased) { out.value(*static_cast<const T*>(erased)); }) {
  }

  void operator()(Writer& out) const { write_(out, item_); }

 private:
  const void* item_;
  void (*write_)(Writer& out, const void* erased);
};

struct Member {
  Bytes name;
  Item item;
};

// Each of these writes a whole document in the compact layout.
void append(std::string& to, const Item& item);
std::string write(const Item& item);
std::string write_object(Members members);

// A value that is written once, and can then be compared and included in other documents.
class Fragment {
 public:
  Fragment() = default;
  explicit Fragment(const Item& item) : text_(write(item)) {}

  Bytes text() const { return text_; }
  bool operator==(const Fragment&) const = default;

 private:
  std::string text_ = "null";
};

// These return items that call the Writer's function of the same name.
inline auto bytes(Bytes data) {
  return [data](Writer& out) { out.bytes(data); };
}
inline auto object(Members members) {
  return [members](Writer& out) { out.object(members); };
}
inline auto array(Items items) {
  return [items](Writer& out) { out.array(items); };
}

// Returns an item for an array, whose elements are written by `write_element(out, element)`.
template <class Range, class WriteElement>
auto list(const Range& range, WriteElement write_element) {
  return [&range, write_element](Writer& out) {
    out.begin_array();
    for (const auto& element : range) write_element(out, element);
    out.end_array();
  };
}

// Returns an item for an array, whose elements are written by Writer::bytes().
template <class Range>
auto list_of_bytes(const Range& range) {
  return list(range, [](Writer& out, Bytes data) { out.bytes(data); });
}

}  // namespace banyan::json
