#include "library/storage.h"

#include <limits>

#include "base/number.h"
#include "client/run_command.h"
#include "resp/short_header.h"

namespace banyan::library {
namespace {

constexpr int kDepthMax = 64;

Bytes take_line(Bytes& rest) {
  const std::size_t end = rest.find('\r');
  if (end == Bytes::npos) return {};
  const Bytes line = rest.substr(0, end);
  rest.remove_prefix(std::min(end + 2, rest.size()));
  return line;
}

void set_text(Node& node, v1::Kind kind, Bytes text) {
  node.kind = kind;
  node.text = text.data();
  node.size = text.size();
}

bool set_blob(Node& node, char type, std::int64_t size, Bytes& rest) {
  if (size < 0) return true;  // nil
  const auto length = static_cast<std::size_t>(size);
  if (rest.size() < length + 2) return false;
  Bytes text = rest.substr(0, length);
  rest.remove_prefix(length + 2);
  if (type == '=') text.remove_prefix(std::min<std::size_t>(text.size(), 4));  // "txt:"
  set_text(node, type == '!' ? v1::Kind::error : v1::Kind::text, text);
  return true;
}

}  // namespace

bool Storage::build(Bytes& rest, Node& out, int depth) {
  if (const resp::ShortHeader header = resp::read_short_header(rest);
      header.size != 0 && rest[0] == '$') {
    rest.remove_prefix(header.size);
    return set_blob(out, '$', header.number, rest);
  }
  const Bytes line = take_line(rest);
  if (line.empty() || depth > kDepthMax) return false;
  const Bytes text = line.substr(1);
  const char type = line[0];
  switch (type) {
    case '+':
    case '(':
      set_text(out, v1::Kind::text, text);
      return true;
    case '-':
      set_text(out, v1::Kind::error, text);
      return true;
    case ',':
      set_text(out, v1::Kind::number, text);
      return true;
    case '_':
      return true;
    case '#':
      out.integer = text == "t" ? 1 : 0;
      set_text(out, v1::Kind::boolean, text == "t" ? "1" : "0");
      return true;
    default:
      break;
  }
  const auto number = parse_int(text);
  if (!number) return false;
  switch (type) {
    case ':':
      set_text(out, v1::Kind::integer, text);
      out.integer = *number;
      return true;
    case '$':
    case '=':
    case '!':
      return set_blob(out, type, *number, rest);
    default:
      break;
  }
  if (*number < 0) return type == '*';  // nil
  const std::uint64_t count =
      static_cast<std::uint64_t>(*number) * (type == '%' || type == '|' ? 2 : 1);
  if (count > rest.size() / 3) return false;  // every element has at least 3 bytes
  auto items = std::make_unique<Node[]>(count);
  for (std::uint64_t i = 0; i < count; ++i)
    if (!build(rest, items[i], depth + 1)) return false;
  if (type == '|') return build(rest, out, depth + 1);  // skip attributes; the value follows
  out.kind = type == '%' ? v1::Kind::map : v1::Kind::list;
  out.count = static_cast<std::uint32_t>(count);
  out.items = items.get();
  lists.push_back(std::move(items));
  return true;
}

v1::Error to_error(const client::Failure& failure) {
  v1::Code code = failure.may_have_run ? v1::Code::broken : v1::Code::refused;
  if (failure.error.code() == Errc::timed_out) code = v1::Code::timeout;
  if (failure.error.code() == Errc::err) code = v1::Code::misuse;
  return {code, failure.error.describe(), failure.may_have_run};
}

v1::Error to_error(const Node& reply) {
  return {v1::Code::server, std::string(reply.view()), client::may_have_run(reply.view())};
}

}  // namespace banyan::library

namespace banyan::v1::detail {

std::size_t write_number(char* to, std::int64_t number) { return banyan::write_int(to, number); }
std::size_t write_number(char* to, std::uint64_t number) {
  return static_cast<std::size_t>(std::to_string(number).copy(to, 32));
}
std::size_t write_number(char* to, double number) { return banyan::write_double(to, number); }

bool parse_number(std::string_view text, std::int64_t& number) {
  const auto parsed = banyan::parse_int(text);
  if (parsed) number = *parsed;
  return parsed.has_value();
}
bool parse_number(std::string_view text, std::uint64_t& number) {
  const auto parsed = banyan::parse_unsigned(text);
  if (parsed) number = *parsed;
  return parsed.has_value();
}
bool parse_number(std::string_view text, double& number) {
  const bool is_nan = equals_ignoring_case(text, "nan") || equals_ignoring_case(text, "-nan");
  const auto parsed = is_nan ? std::numeric_limits<double>::quiet_NaN() : parse_double(text);
  if (parsed) number = *parsed;
  return parsed.has_value();
}

}  // namespace banyan::v1::detail
