#include "data/documents/saved_document.h"

#include <cmath>

#include "data/documents/builder.h"
#include "data/documents/cbor.h"
#include "data/documents/parser.h"
#include "data/documents/spelling.h"
#include "data/documents/text.h"
#include "json/utf8.h"

namespace banyan::documents {

namespace {

// Reads version 0, in which each node begins with one of these numbers.
struct TreeReader {
  enum class Node : std::uint64_t {
    null = 1,
    string = 2,
    real = 4,
    integer = 8,
    boolean = 16,
    object = 32,
    array = 64,
    member = 128
  };

  encodings::FigureReader& in;
  Builder builder{in.secret()};
  std::string room = {};

  Result<Bytes> read_spelling() {
    TRY(const Bytes text, in.text());
    if (text.size() > kTextBytesMax) return in.corrupt("a string is too long");
    if (!json::is_utf8(text)) return in.corrupt("a string is not valid UTF-8");
    return spell(text, room);
  }

  Result<> read_container(Kind kind) {
    if (builder.depth() == kStoredDepthMax) return in.corrupt(too_deep().error().text());
    TRY(const std::uint64_t count, in.number());
    builder.open(kind);
    for (std::uint64_t i = 0; i < count; ++i) {
      if (kind == Kind::object) {
        TRY(const std::uint64_t node, in.number());
        if (Node{node} != Node::member) return in.corrupt("a member has no name");
        TRY(const Bytes name, read_spelling());
        builder.name(name);
      }
      TRY_DO(read_node());
    }
    builder.close();
    return {};
  }

  Result<> read_node() {
    TRY(const std::uint64_t number, in.number());
    const Node node{number};
    if (node == Node::object) return read_container(Kind::object);
    if (node == Node::array) return read_container(Kind::array);
    if (node == Node::null) {
      builder.null();
    } else if (node == Node::string) {
      TRY(const Bytes spelling, read_spelling());
      builder.string(spelling);
    } else if (node == Node::boolean) {
      TRY(const Bytes text, in.text());
      builder.boolean(text.starts_with('1'));
    } else if (node == Node::integer) {
      TRY(const std::int64_t value, in.signed_number());
      builder.integer(value);
    } else if (node == Node::real) {
      TRY(const double value, in.real());
      if (!std::isfinite(value)) return in.corrupt("a number is not finite");
      builder.real(value);
    } else {
      return in.corrupt("a node has an unknown kind");
    }
    return {};
  }
};

}  // namespace

void save(encodings::FigureWriter& out, Value root) {
  out.pages(root.text_size(), [root](std::string& to, std::size_t page) {
    constexpr std::size_t kBytes = encodings::FigureWriter::kPageBytes;
    append_json_part(to, root, page * kBytes, kBytes);
  });
}

Result<Document> load_document(encodings::FigureReader& in, std::uint64_t version) {
  if (version == 0) {
    TreeReader tree{in};
    TRY_DO(tree.read_node());
    return Document(tree.builder.value());
  }
  if (version == 1) return in.corrupt("encoding version 1 is unknown");
  TRY(const Bytes text, in.text());
  Result<Document> document = version == 4
                                  ? read_cbor(text, in.secret())
                                  : Parser(in.secret()).parse(text, {.depth_max = kStoredDepthMax});
  if (!document) return in.corrupt(document.error().text());
  if (version == 2) {  // it may name a search index of that time, which Redis drops too
    TRY(const std::uint64_t has_index, in.number());
    for (int i = 0; has_index != 0 && i < 2; ++i) TRY_DO(in.text());
  }
  return document;
}

}  // namespace banyan::documents
