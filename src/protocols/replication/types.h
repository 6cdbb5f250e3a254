// Small types that all replication cores share.
//
// Vocabulary   A *position* is a replication id and an offset, the number of bytes since the
//              history began. The next byte has the number offset + 1, and PSYNC asks for that.
// Invariants   A replication id from outside must pass is_replid(), an offset is_offset(). So
//              offset + 1 cannot overflow, and an id can be written to a log, a file or a reply as
//              it is.
// Threads      None; values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/log_line.h"
#include "protocols/quorum/history.h"

namespace banyan::replication {

inline constexpr std::size_t kReplidSize = 40;
inline constexpr std::int64_t kOffsetMax = std::int64_t{1} << 62;

using Position = quorum::Position;

struct Address {
  std::string host;
  int port = 0;
  bool operator==(const Address&) const = default;
};

inline std::string host_and_port(const Address& address) {
  return address.host + ':' + std::to_string(address.port);
}

// The progress of handing our role to the node at the other end of the link.
enum class HandOver : std::uint8_t { no, wanted, asked, accepted, refused };

// The origin of the order that gave a node its role (safekeeping.h).
enum class Order : std::uint8_t {
  none,      // there was no order since the node was last in step, or since it started
  failover,  // a Sentinel, the cluster, or the node itself when it handed its role over
  person,    // an administrator
};

using Level = LogLevel;

// 40 letters and digits. (Ids are hexadecimal, but tools and tests in use make up other ids.)
bool is_replid(Bytes text);
// A decimal offset in [0, kOffsetMax].
std::optional<std::int64_t> parse_offset(Bytes text);
// Makes the text of a peer safe for a log line or an error reply: control characters become '?',
// and it is cut after 256 characters.
std::string printable(Bytes text);
// "host:port", with brackets around an IPv6 address.
std::string format_address(Bytes host, int port);

}  // namespace banyan::replication
