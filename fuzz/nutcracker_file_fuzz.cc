// Property: a file that is accepted gives pools in order, with addresses, and a server for each
// key; one that is refused says why.
#include <cstdint>

#include "base/check.h"
#include "proxy_settings/nutcracker_file.h"

namespace banyan::proxy {
namespace {

void check_pool(const Pool& pool) {
  CHECK(!pool.name.empty() && (pool.listen.port != 0 || !pool.listen.path.empty()));
  const client::Deployment& servers = pool.servers;
  CHECK(!servers.origins.empty());
  for (const client::Origin& origin : servers.origins) {
    CHECK(!origin.servers.empty());
    for (const Address& address : origin.servers)
      CHECK(address.path.empty() ? !address.host.empty() && address.port != 0
                                 : address.path[0] == '/');
  }
  if (servers.is_cluster) {
    CHECK(!servers.placement && servers.login.database == 0);
    return;
  }
  CHECK(pool.members.size() == servers.origins.size());
  for (const Bytes key : {"", "a", "{tag}x", "\xff"})
    CHECK(servers.placement->member_of(key, 7) < pool.members.size());
}

}  // namespace
}  // namespace banyan::proxy

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan;  // NOLINT: a program of one file
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto settings = proxy::read_nutcracker_file(text);
  if (!settings) {
    CHECK(!settings.error().text().empty());
    return 0;
  }
  CHECK(!settings->pools.empty() && settings->workers > 0);
  for (std::size_t i = 0; i < settings->pools.size(); ++i) {
    proxy::check_pool(settings->pools[i]);
    if (i > 0) CHECK(settings->pools[i - 1].name.size() <= settings->pools[i].name.size());
  }
  return 0;
}
