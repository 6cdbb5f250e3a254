#include "options/address.h"

#include "base/number.h"

namespace banyan::options {

Result<Address> parse_address(const Given& given) {
  const std::string& text = given.value();
  if (text.starts_with('/')) return Address{.host = {}, .path = text};
  const std::size_t colon = text.rfind(':');
  const auto port = parse_unsigned(colon == std::string::npos ? text : text.substr(colon + 1));
  if (!port || *port > UINT16_MAX) return given.refuse("expected PORT, HOST:PORT or /path");
  std::string host = colon == std::string::npos ? "127.0.0.1" : text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  return Address{.host = std::move(host), .port = static_cast<std::uint16_t>(*port), .path = {}};
}

Setter store_address(std::optional<Address>& address) {
  return [&address](const Given& given) -> Result<> {
    TRY(address, parse_address(given));
    return {};
  };
}

}  // namespace banyan::options
