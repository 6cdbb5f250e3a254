// Builder: makes a document from the events of a parser.
//
// Invariants   The events must form one value, and strings must be valid UTF-8. The parser limits
//              the depth. A repeated name keeps its first place and its last value.
//              A container is *spilled* when it has grown large: its items so far go into a rope,
//              so that no event takes time or memory in proportion to the whole document.
// Threads      None.
// Failure      None. A builder can be destroyed or cleared in the middle of a value.
#pragma once

#include "base/hash.h"
#include "data/documents/document.h"
#include "resp/header_line.h"

namespace banyan::documents {

class Builder {
 public:
  explicit Builder(const HashSecret& secret) : secret_(secret) {}

  void null() { literal(kNull, 4); }
  void boolean(bool value) { value ? literal(kTrue, 4) : literal(kFalse, 5); }
  void integer(std::int64_t value) { end_number(encode_integer(room(kWordValueBytes), value)); }
  void natural(std::uint64_t value) { end_number(encode_unsigned(room(kWordValueBytes), value)); }
  void real(double value) { end_number(encode_real(room(kWordValueBytes), value)); }
  void reals(std::span<const double> elements);  // at most kRealsMax
  void string(Bytes spelling) {
    if (spelling.size() > kFlatBytesMax) [[unlikely]]
      return add_large(Document::of_spelling(spelling));
    put_string(spelling);
    end_value(spelling.size() + 2);
  }
  void name(Bytes spelling) {
    const std::uint64_t bit = std::uint64_t{1} << fingerprint_of(spelling);
    if ((open_.fingerprints & bit) != 0) look_for(spelling);
    open_.fingerprints |= bit;
    open_.text += spelling.size() + 3;
    put_string(spelling);
  }
  void open(Kind container) {
    outer_.push_back(
        std::exchange(open_, {.kind = container, .start = size_, .first_held = held_.size()}));
    room(kHeaderBytes);
    size_ += kHeaderBytes;
  }
  void close();
  // Between two items, spills the open container if that is due. close() does so too.
  void settle() {
    if (size_ - open_.start + open_.memory > kSpillBytes && depth() != 0) [[unlikely]]
      spill();
  }
  // Empties the ropes of the open containers, and returns their memory.
  std::size_t forget();

  std::size_t depth() const { return outer_.size(); }
  bool is_among_numbers() const {
    return open_.kind == Kind::array && open_.numbers == open_.count;
  }

  // The finished value, which is valid until clear().
  Value value() const { return Value(bytes_.data()); }
  void clear();

 private:
  static constexpr std::size_t kSpillBytes = 128UL * 1024;

  // The figures are those of the items that have not been spilled.
  struct Container {
    Kind kind = Kind::null;
    bool may_repeat = false, is_spilled = false;
    std::size_t start = 0, first_held = 0, count = 0, text = 0;
    std::size_t memory = 0;  // of the large values
    std::size_t numbers = 0, widest = 0;
    std::uint64_t fingerprints = 0;  // a bit for each name, so that few names have to be compared
  };

  static unsigned fingerprint_of(Bytes name) {
    if (name.empty()) return 0;
    const auto at = [&](std::size_t i) { return static_cast<unsigned char>(name[i]); };
    return (name.size() * 11 + at(0) * 5U + at(name.size() / 2) * 10U + at(name.size() - 1)) % 64;
  }
  char* room(std::size_t bytes) {
    if (size_ + bytes > bytes_.size()) [[unlikely]]
      grow(bytes);
    return bytes_.data() + size_;
  }
  void end_value(std::size_t text) {
    ++open_.count;
    open_.text += text + 1;
  }
  void literal(Tag tag, std::size_t text) {
    *room(1) = static_cast<char>(tag);
    ++size_;
    end_value(text);
  }
  void end_number(std::size_t bytes) {
    end_value(number_text_size(bytes_.data() + size_));
    size_ += bytes;
    ++open_.numbers;
    open_.widest = std::max(open_.widest, bytes);
  }
  void put_string(Bytes spelling) {
    char* const to =
        write_string_header(room(kStringHeaderBytes + spelling.size()), spelling.size());
    size_ = static_cast<std::size_t>(resp::write_text(to, spelling) - bytes_.data());
  }
  Bytes items() const {
    return {bytes_.data() + open_.start + kHeaderBytes, bytes_.data() + size_};
  }
  void grow(std::size_t bytes);
  void put(Bytes encoded);
  void add_large(Document large);
  void look_for(Bytes name);
  void drop_repeated_names();
  bool pack();
  void spill();

  HashSecret secret_;
  std::string bytes_;  // of which the first `size_` are in use
  std::size_t size_ = 0;
  Container open_;
  std::vector<Container> outer_;
  std::vector<Document> held_;     // the large values to which `bytes_` points
  std::vector<Document> spilled_;  // the ropes of open containers, the innermost last
};

}  // namespace banyan::documents
