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

// What the parser does not tell apart, or takes for the end of the text.
Result<> check_lines(Bytes yaml) {
  int number = 1;
  for (std::size_t at = 0; at < yaml.size(); ++number) {
    const std::size_t end = std::min(yaml.find('\n', at), yaml.size());
    const Bytes line = yaml.substr(at, end - at);
    if (line.starts_with("---") || line.starts_with("..."))
      return fail_at(number, "'---' and '...' have no place here: the file is one document");
    if (line.starts_with('%')) return fail_at(number, "directives have no place here");
    for (const char c : line)
      if ((c >= 0 && c < ' ' && c != '\t' && c != '\r') || c == 0x7f)
        return fail_at(number, "there is a control character");
    at = end + 1;
  }
  return {};
}

class Reader final : public YAML::EventHandler {
 public:
  Result<std::vector<Section>> take() {
    if (error_) return std::unexpected(*std::move(error_));
    if (sections_.empty()) return fail("there is nothing in it");
    return std::move(sections_);
  }

 private:
  enum class Next : std::uint8_t { sections, name, section, key, value, item, end };

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override {
    refuse(mark, "'*' refers to nothing; quote the text if it begins so");
  }
  void OnNull(const YAML::Mark& mark, YAML::anchor_t) override {
    constexpr Bytes kWhy = "a value is missing; the texts ~ and null need quotes";
    if (next_ != Next::value) return refuse(mark, kWhy);
    const Text& key = sections_.back().entries.back().key;  // the mark is behind what is missing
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
        return refuse(mark, "a name is expected, and ':' behind it");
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
      refuse(mark, "a text is expected, not names with values");
    }
  }
  void OnMapEnd() override { next_ = next_ == Next::key ? Next::name : Next::end; }

  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value style) override {
    check(mark, tag, anchor, style == YAML::EmitterStyle::Flow);
    if (next_ != Next::value) return refuse(mark, "a list has no place here");
    sections_.back().entries.back().is_list = true;
    next_ = Next::item;
  }
  void OnSequenceEnd() override { next_ = Next::key; }

  void check(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor, bool is_flow) {
    if (is_flow) refuse(mark, "'[' and '{' have no place here; quote the text if it begins so");
    if (anchor != 0) refuse(mark, "'&' has no place here; quote the text if it begins so");
    if (tag.size() > 1) refuse(mark, "tags have no place here; quote the text if it begins so");
  }
  void refuse(const YAML::Mark& mark, Bytes why) {
    if (!error_) error_ = fail_at(mark.line + 1, why).error();
  }

  std::vector<Section> sections_;
  Next next_ = Next::sections;
  std::optional<Error> error_;  // the first; all that follows is of no interest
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
    // What is left behind the first document is an error. No more than one look at it: the parser
    // takes a stray ',' for an endless number of documents.
    if (parser.HandleNextDocument(reader)) (void)parser.HandleNextDocument(reader);
  } catch (const YAML::Exception& error) {
    return fail_at(error.mark.line + 1, error.msg);
  }
  return reader.take();
}

}  // namespace banyan::proxy
