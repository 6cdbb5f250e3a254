#include "search/rows/account.h"

#include <fmt/core.h>

namespace banyan::search {

std::unexpected<Error> too_much_memory(std::size_t bytes_max) {
  return fail(fmt::format(
      "the query needs more than {} bytes of memory; select fewer keys or load fewer fields",
      bytes_max));
}

Result<> Holding::resize(std::size_t bytes) {
  constexpr std::size_t kAlwaysGranted = 32UL << 10;
  if (bytes == bytes_) return {};
  const std::size_t all = *account_.bytes += bytes - bytes_;
  if (bytes <= std::max(std::exchange(bytes_, bytes), kAlwaysGranted)) return {};
  if (bytes > bytes_max()) return too_much_memory(bytes_max());
  if (all <= account_.bytes_max) return {};
  return fail(Errc::custom,
              fmt::format("OOM Other queries and open cursors leave too little of the {} bytes "
                          "that they share; try again later, or close cursors",
                          account_.bytes_max));
}

}  // namespace banyan::search
