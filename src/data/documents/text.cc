#include "data/documents/text.h"

#include "base/check.h"
#include "base/crc.h"
#include "resp/header_line.h"

namespace banyan::documents {

namespace {

[[gnu::always_inline]] inline char* write_quoted(char* to, Bytes spelling) {
  *to = '"';
  to = resp::write_text(to + 1, spelling);
  *to = '"';
  return to + 1;
}

// Writes a comma before each item.
char* write_items(char* to, Bytes items, bool has_names) {
  const char* const end = items.data() + items.size();
  for (const char* at = items.data(); at != end;) {
    *to++ = ',';
    if (has_names) {
      const Bytes name = Value(at).spelling();
      at = name.data() + name.size();
      to = write_quoted(to, name);
      *to++ = ':';
    }
    const Value value(at);
    at = value.end();
    to = value.tag() >= kUnsigned      ? write_number(to, value.data())
         : value.tag() >= kShortString ? write_quoted(to, value.spelling())
                                       : write_json(to, value);
  }
  return to;
}

char* write_rope(char* to, Piece& piece) {
  if (piece.has_items()) return write_items(to, piece.content(), piece.kind == PieceKind::members);
  for (const Link& link : piece.links()) to = write_rope(to, *link.piece);
  return to;
}

// Passes over the text of a value, and keeps only a range of it.
struct PartWriter {
  std::string& out;
  std::size_t skipped, wanted;  // the bytes that are still to be passed over, and to be written

  // Returns true if none of the next `size` bytes is wanted.
  bool passes(std::size_t size) {
    if (wanted == 0) return true;
    if (skipped < size) return false;
    skipped -= size;
    return true;
  }
  void put(Bytes text) {
    if (passes(text.size())) return;
    text = text.substr(std::exchange(skipped, 0), wanted);
    out += text;
    wanted -= text.size();
  }
  void put_value(Value value) {
    const std::size_t size = value.text_size();
    if (passes(size)) return;
    if (skipped == 0 && size <= wanted) {
      append_json(out, value);
      wanted -= size;
    } else if (value.is(Kind::string)) {
      for (const Bytes part : {Bytes("\""), value.spelling(), Bytes("\"")}) put(part);
    } else if (!value.is_large() || value.count() == 0) {
      put(json_of(value));
    } else {
      put_rope(*value.rope(), value.is(Kind::object) ? "{" : "[");
      put(value.is(Kind::object) ? "}" : "]");
    }
  }
  void put_rope(Piece& piece, Bytes separator) {
    if (passes(piece.weight.text)) return;
    for (const Link& link : piece.links()) put_rope(*link.piece, std::exchange(separator, ","));
    if (!piece.has_items()) return;
    for (const char* at = piece.data(); at != piece.data() + piece.size;) {
      const Item item = Item::at(at, piece.kind == PieceKind::members);
      put(std::exchange(separator, ","));
      if (item.name) {
        put_value(item.name);
        put(":");
      }
      put_value(item.value);
      at = item.value.end();
    }
  }
};

}  // namespace

char* write_json(char* to, Value value) {
  const Kind kind = value.kind();
  if (kind == Kind::number) return write_number(to, value.data());
  if (kind == Kind::string) return write_quoted(to, value.spelling());
  if (kind < Kind::array) {
    static constexpr char kWords[][8] = {"null", "false", "true"};
    std::memcpy(to, kWords[value.tag()], sizeof kWords[0]);
    return to + 4 + (value.tag() == kFalse);
  }
  const bool is_object = kind == Kind::object;
  char* const end =
      std::max(to + 1, value.is_large() ? write_rope(to, *value.rope())
                                        : write_items(to, value.flat_items(), is_object));
  *to = is_object ? '{' : '[';  // in place of the first comma
  *end = is_object ? '}' : ']';
  return end + 1;
}

void append_json(std::string& to, Value value) {
  const std::size_t before = to.size(), after = before + value.text_size();
  to.resize_and_overwrite(after + kTextSlack, [&](char* text, std::size_t) {
    CHECK(write_json(text + before, value) == text + after);
    return after;
  });
}

std::string json_of(Value value) {
  std::string text;
  append_json(text, value);
  return text;
}

void append_json_part(std::string& to, Value value, std::size_t from, std::size_t size) {
  PartWriter{to, from, size}.put_value(value);
}

std::string fingerprint_of(Value value) {
  std::string text;
  append_json_part(text, value, 0, 64UL * 1024);
  return std::to_string(value.text_size()) + ':' + std::to_string(crc64(0, text));
}

void LayoutWriter::write(Value value) {
  if (!has_room(value.text_size())) return;
  if (layout_.is_plain() || !value.is_container()) return append_json(text_, value);
  open(value.is(Kind::object) ? '{' : '[');
  for (const Item& item : Items(value)) {
    begin_item(item.name ? std::optional(item.name.spelling()) : std::nullopt);
    write(item.value);
  }
  close(value.is(Kind::object) ? '}' : ']');
}

void LayoutWriter::open(char bracket) {
  text_ += bracket;
  ++depth_;
  is_empty_ = true;
}

void LayoutWriter::begin_item(std::optional<Bytes> name_spelling) {
  if (is_cut_) return;
  if (!std::exchange(is_empty_, false)) text_ += ',';
  new_line();
  if (name_spelling) text_.append("\"").append(*name_spelling).append("\":").append(layout_.space);
}

void LayoutWriter::close(char bracket) {
  --depth_;
  if (!std::exchange(is_empty_, false)) new_line();
  text_ += bracket;
}

void LayoutWriter::new_line() {
  if (!has_room(layout_.newline.size() + depth_ * layout_.indent.size())) return;
  text_ += layout_.newline;
  for (std::size_t level = 0; level < depth_; ++level) text_ += layout_.indent;
}

}  // namespace banyan::documents
