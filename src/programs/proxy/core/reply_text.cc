#include "programs/proxy/core/reply_text.h"

#include <fmt/core.h>

#include "base/result.h"

namespace banyan::proxy {

std::string encode_error(Bytes text) {
  return "-" + Error(Errc::custom, std::string(text)).reply_line() + "\r\n";
}

std::string encode_text(Bytes text, int protocol) {
  return protocol == 3 ? fmt::format("={}\r\ntxt:{}\r\n", text.size() + 4, text)
                       : fmt::format("${}\r\n{}\r\n", text.size(), text);
}

void append_bulk(std::string& out, Bytes text) {
  out += fmt::format("${}\r\n", text.size());
  out += text;
  out += "\r\n";
}

}  // namespace banyan::proxy
