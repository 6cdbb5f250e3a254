#include "data/documents/spelling.h"

#include <algorithm>

namespace banyan::documents {

namespace {

constexpr Bytes kEscaped = "\"\\\n\r\t\b\f", kEscapes = "\"\\nrtbf", kHex = "0123456789abcdef";

std::size_t plain_prefix(Bytes string) {
  const auto is_special = [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; };
  return static_cast<std::size_t>(std::ranges::find_if(string, is_special) - string.begin());
}

}  // namespace

Bytes spell(Bytes string, std::string& room) {
  std::size_t plain = plain_prefix(string);
  if (plain == string.size()) return string;
  room.clear();
  for (; plain < string.size(); plain = plain_prefix(string)) {
    room.append(string.substr(0, plain)) += '\\';
    const auto code = static_cast<unsigned char>(string[plain]);
    if (const std::size_t known = kEscaped.find(string[plain]); known != Bytes::npos)
      room += kEscapes[known];
    else
      room += {'u', '0', '0', kHex[code / 16], kHex[code % 16]};
    string.remove_prefix(plain + 1);
  }
  return room += string;
}

Bytes unspell(Bytes spelling, std::string& room) {
  std::size_t at = spelling.find('\\');
  if (at == Bytes::npos) return spelling;
  room.clear();
  for (; at != Bytes::npos; at = spelling.find('\\')) {
    room += spelling.substr(0, at);
    const bool is_code = spelling[at + 1] == 'u';
    room += is_code
                ? static_cast<char>(kHex.find(spelling[at + 4]) * 16 + kHex.find(spelling[at + 5]))
                : kEscaped[kEscapes.find(spelling[at + 1])];
    spelling.remove_prefix(at + (is_code ? 6 : 2));
  }
  return room += spelling;
}

}  // namespace banyan::documents
