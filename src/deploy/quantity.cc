#include "deploy/quantity.h"

#include <cmath>

#include "base/number.h"

namespace banyan::deploy {

std::optional<double> parse_quantity(Bytes text) {
  const bool is_binary = text.ends_with('i');
  if (is_binary) text.remove_suffix(1);
  if (text.empty()) return std::nullopt;
  const std::size_t power = Bytes(is_binary ? "KMGTPE" : "kMGTPE").find(text.back()) + 1;
  const bool is_milli = !is_binary && text.ends_with('m');
  if (is_binary && power == 0) return std::nullopt;
  if (power != 0 || is_milli) text.remove_suffix(1);
  if (text.find_first_not_of("0123456789.eE+-") != Bytes::npos) return std::nullopt;
  std::optional<double> number = parse_double(text);
  for (std::size_t i = 0; number && i < power; ++i) *number *= is_binary ? 1024 : 1000;
  if (!number || !std::isfinite(*number) || *number < 0) return std::nullopt;
  return is_milli ? *number / 1000 : *number;
}

}  // namespace banyan::deploy
