// Writes values as JSON text.
//
// Threads   None; pure functions.
#pragma once

#include "data/documents/value.h"

namespace banyan::documents {

// Writes the text without white space, and returns its end. There must be room for
// value.text_size() + kTextSlack bytes.
inline constexpr std::size_t kTextSlack = kNumberTextRoom;
char* write_json(char* to, Value value);
void append_json(std::string& to, Value value);
std::string json_of(Value value);
// Appends up to `size` bytes of that text, from the offset `from` on. The time does not depend on
// the offset, so a large value can be written in parts.
void append_json_part(std::string& to, Value value, std::size_t from, std::size_t size);

// Returns the length of that text and a checksum of its first 64 KiB. Active sites exchange it, so
// its form must not change.
std::string fingerprint_of(Value value);

struct Layout {
  Bytes indent = {}, newline = {}, space = {};
  bool is_plain() const { return indent.empty() && newline.empty() && space.empty(); }
};

// Writes text with white space. Its functions also let a caller put values into containers.
class LayoutWriter {
 public:
  LayoutWriter(const Layout& layout, std::size_t bytes_max)
      : layout_(layout), bytes_max_(bytes_max) {}

  void write(Value value);
  void open(char bracket);
  void begin_item(std::optional<Bytes> name_spelling = std::nullopt);
  void close(char bracket);

  // Returns nullopt if the text would have exceeded the limit.
  std::optional<Bytes> text() const { return is_cut_ ? std::nullopt : std::optional<Bytes>(text_); }

 private:
  bool has_room(std::size_t bytes) { return !(is_cut_ |= text_.size() + bytes > bytes_max_); }
  void new_line();

  Layout layout_;
  std::size_t bytes_max_;
  std::string text_;
  std::size_t depth_ = 0;
  bool is_empty_ = true;  // the innermost container has no item yet
  bool is_cut_ = false;
};

}  // namespace banyan::documents
