#include "options/address.h"

#include "base/host_port.h"

namespace banyan::options {

Result<Address> parse_address(const Given& given) {
  const std::string& text = given.value();
  if (text.starts_with('/')) return Address{.host = {}, .path = text};
  const auto parts = split_host_port(text, "127.0.0.1");
  if (!parts) return given.refuse("expected PORT, HOST:PORT or /path");
  return Address{.host = std::string(parts->bare_host()), .port = parts->port, .path = {}};
}

Setter store_address(std::optional<Address>& address) {
  return [&address](const Given& given) -> Result<> {
    TRY(address, parse_address(given));
    return {};
  };
}

}  // namespace banyan::options
