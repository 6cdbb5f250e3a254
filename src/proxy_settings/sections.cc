#include "proxy_settings/sections.h"

#include <fmt/core.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>
#include <optional>
#include <sstream>

namespace banyan::proxy {
namespace {

// Refuses what the YAML parser would not report, or would take for the end of the text.
Result<> check_lines(Bytes yaml) {
  int number = 1;
  for (std::size_t at = 0; at < yaml.size(); ++number) {
    const std::size_t end = std::min(yaml.find('\n', at), yaml.size());
    const Bytes line = yaml.substr(at, end - at);
    if (line.starts_with("---") || line.starts_with("..."))
      return fail_at(number, "'---' and '...' are not allowed; the file must be a single document");
    if (line.starts_with('%')) return fail_at(number, "YAML directives are not allowed");
    for (const char c : line)
      if ((c >= 0 && c < ' ' && c != '\t' && c != '\r') || c == 0x7f)
        return fail_at(number, "the line contains a control character");
    at = end + 1;
  }
  return {};
}

class Reader final : public YAML::EventHandler {
 public:
  Result<std::vector<Section>> take() {
    if (error_) return std::unexpected(*std::move(error_));
    if (sections_.empty()) return fail("the file is empty");
    return std::move(sections_);
  }

 private:
  enum class Next : std::uint8_t { sections, name, section, key, value, item, end };

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override {
    refuse(mark, "YAML aliases are not allowed; quote a text that begins with '*'");
  }
  void OnNull(const YAML::Mark& mark, YAML::anchor_t) override {
    constexpr Bytes kWhy = "a value is missing; the texts ~ and null need quotes";
    if (next_ != Next::value) return refuse(mark, kWhy);
    const Text& key = sections_.back().entries.back().key;  // `mark` points past the missing value
    if (!error_) error_ = fail_at(key.line, fmt::format("{}: {}", key.text, kWhy)).error();
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    check(mark, tag, anchor, false);
    if (text.empty()) refuse(mark, "a value is empty");
    if (error_) return;
    const int line = mark.line + 1;
    switch (next_) {
      case Next::name:
        sections_.push_back({.name = {text, line}});
        next_ = Next::section;
        return;
      case Next::section:
        sections_.back().value = text;
        next_ = Next::name;
        return;
      case Next::key:
        sections_.back().entries.push_back({.key = {text, line}});
        next_ = Next::value;
        return;
      case Next::value:
        next_ = Next::key;
        [[fallthrough]];
      case Next::item:
        sections_.back().entries.back().values.push_back({text, line});
        return;
      case Next::sections:
      case Next::end:
        return refuse(mark, "expected a name followed by ':'");
    }
  }

  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value style) override {
    check(mark, tag, anchor, style == YAML::EmitterStyle::Flow);
    if (next_ == Next::sections) {
      next_ = Next::name;
    } else if (next_ == Next::section) {
      next_ = Next::key;
    } else {
      refuse(mark, "expected a text, not further keys");
    }
  }
  void OnMapEnd() override { next_ = next_ == Next::key ? Next::name : Next::end; }

  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value style) override {
    check(mark, tag, anchor, style == YAML::EmitterStyle::Flow);
    if (next_ != Next::value) return refuse(mark, "a list is not allowed here");
    sections_.back().entries.back().is_list = true;
    next_ = Next::item;
  }
  void OnSequenceEnd() override { next_ = Next::key; }

  void check(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor, bool is_flow) {
    if (is_flow)
      refuse(
          mark,
          "lists and maps in brackets are not allowed; quote a text that begins with '[' or '{'");
    if (anchor != 0)
      refuse(mark, "YAML anchors are not allowed; quote a text that begins with '&'");
    if (tag.size() > 1)
      refuse(mark, "YAML tags are not allowed; quote a text that begins with '!'");
  }
  void refuse(const YAML::Mark& mark, Bytes why) {
    if (!error_) error_ = fail_at(mark.line + 1, why).error();
  }

  std::vector<Section> sections_;
  Next next_ = Next::sections;
  std::optional<Error> error_;  // the first error; later ones are ignored
};

}  // namespace

std::unexpected<Error> fail_at(int line, Bytes why) {
  return fail(fmt::format("line {}: {}", line, why));
}

Result<std::vector<Section>> read_sections(Bytes yaml) {
  TRY_DO(check_lines(yaml));
  std::istringstream stream{std::string(yaml)};
  Reader reader;
  try {
    YAML::Parser parser(stream);
    // Any text after the first document is an error. The parser is asked for only one more
    // document, because it takes a stray ',' for an endless number of them.
    if (parser.HandleNextDocument(reader)) (void)parser.HandleNextDocument(reader);
  } catch (const YAML::Exception& error) {
    // After a colon the message quotes the file, which may have a password there.
    const std::string reason = error.msg.substr(0, error.msg.find(": "));
    return fail_at(error.mark.line + 1, reason);
  }
  return reader.take();
}

}  // namespace banyan::proxy
