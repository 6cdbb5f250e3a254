#include "programs/dashboard/core/json.h"

#include <fmt/format.h>

namespace banyan::dashboard {
namespace {

// How many bytes the character at the beginning has; 0: they are no UTF-8.
std::size_t character_length(Bytes text) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned lead = byte(0);
  if (lead < 0x80) return 1;
  const std::size_t length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (lead < 0xc2 || lead > 0xf4 || text.size() < length) return 0;
  unsigned code = lead & (0xffU >> (length + 1));
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xc0U) != 0x80) return 0;
    code = code << 6U | (byte(i) & 0x3fU);
  }
  constexpr unsigned kLeast[] = {0x80, 0x800, 0x10000};
  const bool is_surrogate = code >= 0xd800 && code < 0xe000;
  return code < kLeast[length - 2] || code > 0x10ffff || is_surrogate ? 0 : length;
}

bool is_utf8(Bytes text) {
  while (!text.empty()) {
    const std::size_t length = character_length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

}  // namespace

std::string json_text(Bytes text) {
  std::string out = "\"";
  while (!text.empty()) {
    const std::size_t length = character_length(text);
    const char c = text[0];
    if (length == 0) {
      out += "\\ufffd";
    } else if (c == '"' || c == '\\') {
      out += {'\\', c};
    } else if (length == 1 && static_cast<unsigned char>(c) < ' ') {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
    } else {
      out += text.substr(0, length);
    }
    text.remove_prefix(length == 0 ? 1 : length);
  }
  return out + '"';
}

std::string json_bytes(Bytes bytes) {
  if (is_utf8(bytes)) return json_text(bytes);
  std::string out = R"({"hex":")";
  for (const char c : bytes) out += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return out + "\"}";
}

std::string json_value(const resp::Value& reply) {
  using Kind = resp::Value::Kind;
  if (reply.is_null()) return "null";
  if (reply.is_error()) return fmt::format(R"({{"error":{}}})", json_text(reply.text));
  if (reply.is_aggregate()) return json_list(reply.items, json_value);
  if (reply.kind == Kind::integer) return std::to_string(reply.integer);
  if (reply.kind == Kind::boolean) return reply.integer != 0 ? "true" : "false";
  if (reply.kind == Kind::real) return json_text(fmt::format("{}", reply.real));
  return json_bytes(reply.text);
}

}  // namespace banyan::dashboard
