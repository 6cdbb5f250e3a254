// Opens the Store that a user has named: a file, or
//
//     etcd://host[:port],host2/name           2379 without a port; a name for each deployment
//     zookeeper://host[:port],host2/name      2181 without a port
//
// Threads   The loop's.
// Failure   What is wrong with the file or the URL. Servers that do not answer are none.
#pragma once

#include <memory>

#include "base/env.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

// `page`: where other dashboards reach this one.
Result<std::unique_ptr<Store>> open_store(Env& env, const std::string& place,
                                          const std::string& page);

// Whether several dashboards may use it.
bool is_shared(Bytes place);

struct StorePlace {
  std::vector<Address> servers = {};
  std::string name = "banyan";
};
// `port`: of servers without one, as in ":2379".
Result<StorePlace> parse_store_url(Bytes url, Bytes port);

}  // namespace banyan::dashboard
