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

using encodings::FigureReader;

// Reads version 0, in which each node begins with one of these numbers.
class TreeLoader final : public encodings::FigureLoader<Document> {
 public:
  Result<bool> step(FigureReader& in) override {
    if (!builder_) builder_.emplace(in.secret());
    if (!open_.empty() && open_.back().has_names && !has_name_) {
      TRY_DO(read_name(in));
      return false;
    }
    TRY_DO(read_node(in));
    for (has_name_ = false; !open_.empty() && open_.back().left == 0; open_.pop_back())
      builder_->close();
    builder_->settle();
    return open_.empty();
  }
  Document take() override { return Document(builder_->value()); }
  std::size_t forget() override { return builder_->forget(); }

 private:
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
  struct Container {
    bool has_names;
    std::uint64_t left;
  };

  Result<Bytes> read_spelling(FigureReader& in) {
    TRY(const Bytes text, in.text());
    if (text.size() > kTextBytesMax) return in.corrupt("a string is too long");
    if (!json::is_utf8(text)) return in.corrupt("a string is not valid UTF-8");
    return spell(text, room_);
  }

  Result<> read_name(FigureReader& in) {
    TRY(const std::uint64_t node, in.number());
    if (Node{node} != Node::member) return in.corrupt("a member has no name");
    TRY(const Bytes name, read_spelling(in));
    builder_->name(name);
    has_name_ = true;
    return {};
  }

  Result<> read_node(FigureReader& in) {
    TRY(const std::uint64_t number, in.number());
    const Node node{number};
    const std::size_t depth = open_.size();
    if (node == Node::object || node == Node::array) {
      if (depth == kStoredDepthMax) return in.corrupt(too_deep().error().text());
      TRY(const std::uint64_t count, in.number());
      builder_->open(node == Node::object ? Kind::object : Kind::array);
      open_.push_back({node == Node::object, count});
    } else {
      TRY_DO(read_scalar(in, node));
    }
    if (depth != 0) --open_[depth - 1].left;
    return {};
  }

  Result<> read_scalar(FigureReader& in, Node node) {
    if (node == Node::null) {
      builder_->null();
    } else if (node == Node::string) {
      TRY(const Bytes spelling, read_spelling(in));
      builder_->string(spelling);
    } else if (node == Node::boolean) {
      TRY(const Bytes text, in.text());
      builder_->boolean(text.starts_with('1'));
    } else if (node == Node::integer) {
      TRY(const std::int64_t value, in.signed_number());
      builder_->integer(value);
    } else if (node == Node::real) {
      TRY(const double value, in.real());
      if (!std::isfinite(value)) return in.corrupt("a number is not finite");
      builder_->real(value);
    } else {
      return in.corrupt("a node has an unknown kind");
    }
    return {};
  }

  std::optional<Builder> builder_;
  std::vector<Container> open_;
  bool has_name_ = false;  // of the next node
  std::string room_;
};

// Reads the versions in which the document is one string.
class StringLoader final : public encodings::FigureLoader<Document> {
 public:
  explicit StringLoader(std::uint64_t version) : version_(version) {}

  Result<bool> step(FigureReader& in) override {
    if (version_ == 1) return in.corrupt("encoding version 1 is unknown");
    if (document_) return skip_index(in);
    if (version_ == 4) {
      TRY(const Bytes cbor, in.text());
      return keep(in, read_cbor(cbor, in.secret()));
    }
    if (!left_) {
      TRY(left_, in.begin_parts());
      return false;
    }
    TRY(const Bytes part, *left_ == 0 ? Result<Bytes>("") : in.next_part());
    *left_ -= part.size();
    constexpr ParseOptions kOptions{.depth_max = kStoredDepthMax};
    if (!parser_ && *left_ == 0) return keep(in, Parser(in.secret()).parse(part, kOptions));
    if (!parser_) parser_.emplace(in.secret()).begin(kOptions);
    if (const Result<> added = parser_->add(part); !added) return in.corrupt(added.error().text());
    return *left_ == 0 ? keep(in, parser_->finish()) : false;
  }
  Document take() override { return *std::move(document_); }
  std::size_t forget() override { return parser_ ? parser_->forget() : 0; }

 private:
  Result<bool> keep(const FigureReader& in, Result<Document> document) {
    if (!document) return in.corrupt(document.error().text());
    document_ = *std::move(document);
    return version_ != 2;
  }
  // Version 2 may name a search index of that time, which Redis drops too.
  static Result<bool> skip_index(FigureReader& in) {
    TRY(const std::uint64_t has_index, in.number());
    for (int i = 0; has_index != 0 && i < 2; ++i) TRY_DO(in.text());
    return true;
  }

  const std::uint64_t version_;
  std::optional<std::uint64_t> left_;  // of the text
  std::optional<Parser> parser_;       // if the text has several parts
  std::optional<Document> document_;
};

}  // namespace

void save(encodings::FigureWriter& out, Value root) {
  out.pages(root.text_size(), [root](std::string& to, std::size_t page) {
    constexpr std::size_t kBytes = encodings::FigureWriter::kPageBytes;
    append_json_part(to, root, page * kBytes, kBytes);
  });
}

encodings::LoaderOf<Document> document_loader(std::uint64_t version) {
  if (version == 0) return std::make_unique<TreeLoader>();
  return std::make_unique<StringLoader>(version);
}

}  // namespace banyan::documents
