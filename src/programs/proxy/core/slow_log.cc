#include "programs/proxy/core/slow_log.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "base/number.h"
#include "client/facts/command_facts.h"
#include "commands/secret_words.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

constexpr std::size_t kNoteBytesMax = 256;

// Reads 3 from "*3\r\n". Returns nothing if the line is truncated.
std::optional<std::size_t> take_number(Bytes& text) {
  const std::size_t end = text.find("\r\n");
  if (end == Bytes::npos) return std::nullopt;
  const auto number = parse_unsigned(text.substr(1, end - 1));
  text.remove_prefix(end + 2);
  return number;
}

}  // namespace

void SlowLog::add(SlowEntry entry) {
  entry.id = next_id_;
  next_id_ += workers_;
  entries_.push_back(std::move(entry));
  if (entries_.size() > kLengthMax) entries_.pop_front();
}

void append_note(std::string& notes, std::span<const Bytes> words, Bytes raw) {
  std::string encoded;
  if (raw.empty()) {
    resp::append_command(encoded, words);
    raw = encoded;
  }
  const Bytes note = raw.substr(0, kNoteBytesMax);
  notes += static_cast<char>(note.size() - 1);
  notes += note;
}

std::vector<std::string> read_note(Bytes note) {
  Bytes text = note.substr(1, static_cast<unsigned char>(note[0]) + 1U);
  const std::size_t count = take_number(text).value_or(0);
  std::vector<Bytes> words;
  std::size_t left_out = 0;  // the bytes missing from the last word
  while (words.size() < count && left_out == 0) {
    const auto size = take_number(text);
    if (!size) break;
    words.push_back(text.substr(0, *size));
    left_out = *size - words.back().size();
    text.remove_prefix(std::min(text.size(), *size + 2));
  }
  const client::CommandFacts* const facts = client::find_command(words);
  const commands::CommandSpec spec{.name = facts == nullptr ? Bytes() : facts->name,
                                   .summary = {},
                                   .complexity = {},
                                   .since = {}};
  std::vector<std::string> shown;
  for (std::size_t i = 0; i < words.size(); ++i)
    shown.emplace_back(commands::is_secret(spec, words, i) ? "(redacted)" : words[i]);
  if (left_out > 0) shown.back() += fmt::format("... ({} more bytes)", left_out);
  if (words.size() < count)
    shown.push_back(fmt::format("... ({} more arguments)", count - words.size()));
  return shown;
}

}  // namespace banyan::proxy
