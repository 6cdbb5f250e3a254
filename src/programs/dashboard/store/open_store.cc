#include "programs/dashboard/store/open_store.h"

#include <fmt/format.h>

#include <algorithm>

#include "programs/dashboard/core/answers.h"
#include "programs/dashboard/store/etcd_store.h"
#include "programs/dashboard/store/file_store.h"
#include "programs/dashboard/store/zookeeper_store.h"

namespace banyan::dashboard {

namespace {

constexpr Bytes kEtcd = "etcd://", kZooKeeper = "zookeeper://";

}  // namespace

bool is_shared(Bytes place) { return place.starts_with(kEtcd) || place.starts_with(kZooKeeper); }

Result<StorePlace> parse_store_url(Bytes url, Bytes port) {
  StorePlace place;
  Bytes hosts = url.substr(url.find("://") + 3);
  if (const std::size_t slash = hosts.find('/'); slash != Bytes::npos) {
    if (slash + 1 < hosts.size()) place.name = hosts.substr(slash + 1);
    hosts = hosts.substr(0, slash);
  }
  while (true) {
    const std::size_t comma = std::min(hosts.find(','), hosts.size());
    std::string host(hosts.substr(0, comma));
    if (host.find(':', host.rfind(']') + 1) == std::string::npos) host += port;
    std::optional<Address> server = parse_address(host);
    if (!server)
      return fail(fmt::format("{}: expected {}://host[:port],host2/name", url,
                              url.substr(0, url.find(':'))));
    place.servers.push_back(*std::move(server));
    if (comma == hosts.size()) return place;
    hosts.remove_prefix(comma + 1);
  }
}

Result<std::unique_ptr<Store>> open_store(Env& env, const std::string& place,
                                          const std::string& page) {
  if (place.starts_with(kZooKeeper)) {
    TRY(StorePlace its, parse_store_url(place, ":2181"));
    return std::make_unique<ZooKeeperStore>(env.main_loop(), std::move(its.servers), its.name,
                                            page);
  }
  if (place.starts_with(kEtcd)) {
    TRY(StorePlace etcd, parse_store_url(place, ":2379"));
    TRY(std::unique_ptr<HttpClient> http, env.make_http_client(env.main_loop()));
    return std::make_unique<EtcdStore>(env.main_loop(), std::move(http), std::move(etcd.servers),
                                       "/" + etcd.name, page);
  }
  TRY_IN(std::unique_ptr<Store> file, FileStore::open(env, place), place);
  return file;
}

}  // namespace banyan::dashboard
