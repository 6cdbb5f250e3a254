#include "commands/option_keys.h"

namespace banyan::commands {
namespace {

// The index of the first key: after KEYS, or the single key.
std::size_t find_keys_word(std::span<const Bytes> words) {
  for (std::size_t i = 6; i < words.size(); ++i) {
    if (equals_ignoring_case(words[i], "keys")) return i;
    if (equals_ignoring_case(words[i], "auth")) i += 1;
    if (equals_ignoring_case(words[i], "auth2")) i += 2;
  }
  return words.size();
}

}  // namespace

void add_sort_target(std::span<const Bytes> words, std::vector<KeyPosition>& out) {
  std::uint32_t target = 0;
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (equals_ignoring_case(words[i], "limit")) {
      i += 2;
    } else if (equals_ignoring_case(words[i], "get") || equals_ignoring_case(words[i], "by")) {
      ++i;
    } else if (equals_ignoring_case(words[i], "store") && i + 1 < words.size()) {
      target = static_cast<std::uint32_t>(++i);
    }
  }
  if (target != 0) out.push_back({target, KeyFlag::ow | KeyFlag::update});
}

void leave_out_migrated_key(std::span<const Bytes> words, std::vector<KeyPosition>& out) {
  if (find_keys_word(words) < words.size() && !out.empty() && out.front().word == 3)
    out.erase(out.begin());
}

void leave_out_first_cursor(std::span<const Bytes> words, std::vector<KeyPosition>& out) {
  if (!words[1].contains('{') && !out.empty()) out.pop_back();
}

bool sorts_by_any_key(std::span<const Bytes> words) {
  for (std::size_t i = 2; i + 1 < words.size(); ++i)
    if ((equals_ignoring_case(words[i], "by") || equals_ignoring_case(words[i], "get")) &&
        words[i + 1].find('*') != Bytes::npos)
      return true;
  return false;
}

}  // namespace banyan::commands
