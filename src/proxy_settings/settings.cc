#include "proxy_settings/settings.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::proxy {

Result<client::ReadFrom> parse_reads(Bytes way) {
  using client::ReadFrom;
  constexpr std::pair<Bytes, ReadFrom> kWays[] = {{"primary", ReadFrom::primary},
                                                  {"replica", ReadFrom::only_replica},
                                                  {"prefer-replica", ReadFrom::replica},
                                                  {"nearest", ReadFrom::nearest}};
  const auto* const found = std::ranges::find(kWays, way, &std::pair<Bytes, ReadFrom>::first);
  if (found == std::end(kWays))
    return fail(fmt::format("'{}' is not primary, replica, prefer-replica or nearest", way));
  return found->second;
}

}  // namespace banyan::proxy
