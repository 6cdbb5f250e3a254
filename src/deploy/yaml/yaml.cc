#include "deploy/yaml/yaml.h"

#include <fmt/core.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <sstream>

#include "base/take_until.h"
#include "base/text_file.h"

namespace banyan::deploy {
namespace {

std::unexpected<Error> fail_in_line(int line, Bytes why) {
  return fail(fmt::format("line {}: {}", line, why));
}

// The parser accepts these characters, or reports them in terms that do not name them.
Result<> check_characters(Bytes text) {
  constexpr std::pair<Bytes, Bytes> kPasted[] = {
      {"\xc2\xa0", "a no-break space"},  {"\xe2\x80\x9c", "a curly quote"},
      {"\xe2\x80\x9d", "a curly quote"}, {"\xe2\x80\x98", "a curly quote"},
      {"\xe2\x80\x99", "a curly quote"}, {"\xe2\x80\x93", "a typographic dash"}};
  for (int number = 1; !text.empty(); ++number) {
    Bytes line = take_until(text, '\n');
    if (trim(line).starts_with('#') || trim(line).empty()) continue;
    line = line.substr(0, line.find(" #"));
    if (line.substr(0, line.find_first_not_of(" \t")).contains('\t'))
      return fail_in_line(number, "the line is indented with a tab. YAML allows only spaces.");
    for (const auto& [character, name] : kPasted)
      if (line.contains(character))
        return fail_in_line(
            number,
            fmt::format("the line contains {}. Replace it with the plain ASCII character.", name));
    for (const char c : line)
      if (static_cast<unsigned char>(c) < ' ' && c != '\t' && c != '\r')
        return fail_in_line(number, "the line has a control character.");
  }
  return {};
}

class TreeBuilder final : public YAML::EventHandler {
 public:
  Result<Tree> take() {
    if (error_) return std::unexpected(*std::move(error_));
    if (root_.kind == Tree::Kind::nothing) return fail("the file is empty.");
    if (root_.kind != Tree::Kind::map)
      return fail_in_line(root_.line, "'key: value' is expected, with a space after the colon.");
    return std::move(root_);
  }

 private:
  struct Open {
    Tree tree;
    std::optional<Tree> key = {};  // of a map, while its value is awaited
  };

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override {
    refuse(mark.line + 1, "a value that begins with * needs quotes.");
  }
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    add(make(mark, "", anchor, Tree::Kind::nothing));
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    Tree tree = make(mark, tag, anchor, Tree::Kind::text);
    tree.text = text;
    add(std::move(tree));
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open_.push_back({make(mark, tag, anchor, Tree::Kind::list)});
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    open_.push_back({make(mark, tag, anchor, Tree::Kind::map)});
  }
  void OnSequenceEnd() override { close(); }
  void OnMapEnd() override { close(); }

  Tree make(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
            Tree::Kind kind) {
    if (anchor != 0) refuse(mark.line + 1, "a value that begins with & needs quotes.");
    if (tag.size() > 1) refuse(mark.line + 1, "a value that begins with ! needs quotes.");
    return {.kind = kind, .line = mark.line + 1};
  }
  void close() {
    Tree closed = std::move(open_.back().tree);
    open_.pop_back();
    add(std::move(closed));
  }
  void add(Tree tree) {
    if (!open_.empty()) return add_to(open_.back(), std::move(tree));
    if (tree.kind == Tree::Kind::nothing) return;
    if (root_.kind != Tree::Kind::nothing)
      return refuse(tree.line, "a second document begins here. A file describes one deployment.");
    root_ = std::move(tree);
  }
  void add_to(Open& open, Tree tree) {
    if (open.tree.kind == Tree::Kind::list) return open.tree.items.push_back(std::move(tree));
    if (!open.key) {
      if (tree.kind != Tree::Kind::text) refuse(tree.line, "a key is expected here.");
      open.key = std::move(tree);
      return;
    }
    tree.key = std::move(open.key->text);
    tree.line = std::exchange(open.key, std::nullopt)->line;
    const auto earlier = std::ranges::find(open.tree.items, tree.key, &Tree::key);
    if (earlier != open.tree.items.end())
      refuse(tree.line,
             fmt::format("{}: this key already appears in line {}.", tree.key, earlier->line));
    open.tree.items.push_back(std::move(tree));
  }
  void refuse(int line, Bytes why) {
    if (!error_) error_ = fail_in_line(line, why).error();
  }

  std::vector<Open> open_;  // the outermost first
  Tree root_;
  std::optional<Error> error_;
};

}  // namespace

Result<Tree> read_yaml(Bytes bytes) {
  constexpr std::size_t kBytesMax = 256 * 1024;
  if (bytes.size() > kBytesMax) return fail("the file is too long to be a description.");
  TRY(const std::string text, plain_text(bytes));
  TRY_DO(check_characters(text));
  std::istringstream stream(text);
  TreeBuilder builder;
  try {
    YAML::Parser parser(stream);
    // The number of documents is limited, because the parser reads a stray comma as an endless
    // series of documents.
    for (int left = 4; left > 0 && parser.HandleNextDocument(builder);) --left;
  } catch (const YAML::Exception& error) {
    // After a colon the message quotes the file, which may have a password there.
    const std::string reason = error.msg.substr(0, error.msg.find(": "));
    return fail_in_line(
        std::max(error.mark.line, 0) + 1,
        fmt::format(
            "this is not YAML ({}). Check the indentation, the brackets and the space after "
            "each colon, here and in the line before. A value that begins with *, & or @ "
            "needs quotes.",
            reason));
  }
  return builder.take();
}

}  // namespace banyan::deploy
