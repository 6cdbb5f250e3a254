// The form in which the replication stream and the append-only file carry a receipt
// (dispatch/receipts.h): `PING receipt:<number>:<size of the owner>:<owner><reply>`. Replicas and
// loaders that do not know receipts ignore it, as they ignore every PING.
//
// Threads   None; pure functions.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/number.h"

namespace banyan::resp {

struct ReceiptNote {
  static constexpr Bytes kPrefix = "receipt:";

  // Returns nothing unless the command is a valid note. The result has views of its words.
  static std::optional<ReceiptNote> parse(std::span<const Bytes> words) {
    if (words.size() != 2 || words[0] != "PING" || !words[1].starts_with(kPrefix))
      return std::nullopt;
    Bytes rest = words[1].substr(kPrefix.size());
    const auto take_number = [&rest]() -> std::optional<std::uint64_t> {
      const std::size_t colon = rest.find(':');
      if (colon == Bytes::npos) return std::nullopt;
      const auto value = parse_unsigned(rest.substr(0, colon));
      rest.remove_prefix(colon + 1);
      return value;
    };
    const auto number = take_number(), size = take_number();
    if (!number || !size || *size >= rest.size()) return std::nullopt;
    return ReceiptNote{rest.substr(0, *size), *number, rest.substr(*size)};
  }

  // Returns the argument of PING.
  std::string text() const {
    std::string all(kPrefix);
    all.append(std::to_string(number)).append(":").append(std::to_string(owner.size()));
    all.append(":").append(owner).append(reply);
    return all;
  }

  bool operator==(const ReceiptNote&) const = default;

  Bytes owner;
  std::uint64_t number = 0;
  Bytes reply;  // never empty
};

}  // namespace banyan::resp
