#include "options/render.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace banyan::options {
namespace {

constexpr std::size_t kColumns = 80;
constexpr std::size_t kHelpColumn = 26;  // where the help of an entry begins

std::vector<Bytes> split_at(Bytes text, char separator) {
  std::vector<Bytes> parts;
  while (!text.empty()) {
    parts.push_back(text.substr(0, text.find(separator)));
    text.remove_prefix(std::min(text.size(), parts.back().size() + 1));
  }
  return parts;
}

bool is_verbatim(Bytes line) { return line.starts_with(' '); }

// Returns, for example, "-c, --conf-file".
std::string names_of(const Option& option) {
  if (option.short_name.empty()) return std::string(option.name);
  return fmt::format("{}, {}", option.short_name, option.name);
}

// Returns, for example, " ADDRESS URL [URL...]". It begins with a space if a name precedes it.
std::string values_of(const Option& option) {
  std::string text;
  if (!option.value.empty()) text += fmt::format(" {}", option.value);
  if (!option.more.empty()) text += fmt::format(" [{}...]", option.more);
  return option.name.empty() ? std::string(trim(text)) : text;
}

// Returns the lines of one paragraph. A word that is too long gets a line of its own.
std::vector<std::string> wrapped(Bytes paragraph, std::size_t width) {
  if (is_verbatim(paragraph)) return {std::string(paragraph)};
  std::vector<std::string> lines;
  for (const Bytes word : split_at(paragraph, ' ')) {
    if (lines.empty() || lines.back().size() + 1 + word.size() > width)
      lines.emplace_back(word);
    else
      lines.back().append(" ").append(word);
  }
  return lines;
}

std::string help_entry(const Option& option) {
  std::string out;
  std::string line = "  " + names_of(option) + values_of(option);
  for (const Bytes paragraph : split_at(option.help, '\n')) {
    for (const std::string& text : wrapped(paragraph, kColumns - kHelpColumn)) {
      if (line.size() + 2 > kHelpColumn) out += std::exchange(line, "") + '\n';
      out += fmt::format("{:<{}}{}\n", std::exchange(line, ""), kHelpColumn, text);
    }
  }
  return line.empty() ? out : line + '\n';
}

// Protects the characters that mean something to roff.
std::string roff_text(Bytes text) {
  std::string out = text.starts_with('.') ? "\\&" : "";
  for (const char c : text) {
    if (c == '\\')
      out += "\\e";
    else if (c == '-')
      out += "\\-";
    else if (c == '\'')
      out += "\\(aq";
    else
      out += c;
  }
  return out;
}

// `paragraph` is the request that begins each paragraph but the first.
std::string roff_prose(Bytes prose, Bytes paragraph) {
  std::string out;
  for (const Bytes line : split_at(prose, '\n')) {
    if (is_verbatim(line))
      out += fmt::format(".nf\n{}\n.fi\n", roff_text(line));
    else
      out += fmt::format("{}{}\n", out.empty() ? "" : paragraph, roff_text(line));
  }
  return out;
}

std::string roff_forms(const Program& program) {
  std::string out;
  for (const std::string& form : program.forms)
    out += fmt::format("{}\\fB{}\\fR\n", out.empty() ? "" : ".br\n", roff_text(form));
  return out;
}

std::string roff_table(const Table& table) {
  std::string out;
  for (const Section& section : table) {
    out += fmt::format(".SS {}\n", roff_text(section.title));
    for (const Option& option : section.options)
      out += fmt::format(".TP\n\\fB{}\\fI{}\\fR\n{}", roff_text(names_of(option)),
                         roff_text(values_of(option)), roff_prose(option.help, ".IP\n"));
  }
  return out;
}

}  // namespace

std::string render_usage(const Program& program) {
  std::string out;
  for (const std::string& form : program.forms)
    out += fmt::format("{:<7}{}\n", out.empty() ? "Usage:" : "", form);
  return out;
}

std::string render_table(const Table& table) {
  std::string out;
  for (const Section& section : table) {
    out += fmt::format("\n{}:\n", section.title);
    for (const Option& option : section.options) out += help_entry(option);
  }
  return out;
}

std::string render_help(const Program& program) {
  std::string out = render_usage(program);
  for (const Bytes paragraph : split_at(program.description, '\n')) {
    if (!is_verbatim(paragraph)) out += '\n';
    for (const std::string& line : wrapped(paragraph, kColumns)) out += line + '\n';
  }
  out += render_table(program.table);
  if (!program.examples.empty()) out += "\nExamples:\n";
  for (const Bytes example : program.examples) out += fmt::format("  {}\n", example);
  return out;
}

std::string answer(const Program& program, Request request) {
  CHECK(request != Request::run);
  return request == Request::help ? render_help(program) : program.version + '\n';
}

std::string render_man_page(const Program& program, std::span<const Program> commands) {
  // Lines are neither stretched nor hyphenated, so that the name of an option can be searched for.
  std::string out = fmt::format(".TH {} 1 \"\" Banyan\n.ad l\n.nh\n.SH NAME\n{}{}{} \\- {}\n",
                                upper(program.name), program.name,
                                program.alias.empty() ? "" : ", ", program.alias, program.summary);
  out += ".SH SYNOPSIS\n" + roff_forms(program);
  for (const Program& command : commands) out += ".br\n" + roff_forms(command);
  out += ".SH DESCRIPTION\n" + roff_prose(program.description, ".PP\n");
  out += ".SH OPTIONS\n" + roff_table(program.table);
  for (const Program& command : commands)
    out += fmt::format(".SH {}\n{}{}", upper(command.name),
                       roff_prose(command.description, ".PP\n"), roff_table(command.table));
  if (program.examples.empty()) return out;
  out += ".SH EXAMPLES\n.nf\n";
  for (const Bytes example : program.examples) out += roff_text(example) + '\n';
  return out + ".fi\n";
}

}  // namespace banyan::options
