// Splits an address of the form host:port.
//
// Vocabulary   The port follows the last colon, so an IPv6 address needs no brackets. The caller
//              decides whether it accepts an empty host or the port 0.
// Threads      None.
#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.h"
#include "base/number.h"

namespace banyan {

struct HostPort {
  Bytes host;  // as it was written; it points into the text
  std::uint16_t port = 0;
  bool is_plain_port = false;  // the port is not 0, and was written without a leading zero

  // Returns the host without the brackets of an IPv6 address.
  Bytes bare_host() const {
    const bool has_brackets = host.size() > 2 && host.front() == '[' && host.back() == ']';
    return has_brackets ? host.substr(1, host.size() - 2) : host;
  }
};

// Returns nullopt unless the text ends in a port. If there is a `default_host`, the text may
// consist of the port alone.
inline std::optional<HostPort> split_host_port(Bytes text,
                                               std::optional<Bytes> default_host = std::nullopt) {
  const std::size_t colon = text.rfind(':');
  const std::optional<Bytes> host = colon == Bytes::npos ? default_host : text.substr(0, colon);
  const Bytes digits = colon == Bytes::npos ? text : text.substr(colon + 1);
  const std::optional<std::uint64_t> port = parse_unsigned(digits);
  if (!host || !port || *port > UINT16_MAX) return std::nullopt;
  return HostPort{*host, static_cast<std::uint16_t>(*port), !digits.starts_with('0')};
}

}  // namespace banyan
