// Opens the Store that a user has named: a file, or a URL as store_place.h describes it.
//
// Threads   The loop's.
// Failure   What is wrong with the URL, or with a file that is named. Servers that do not answer,
//           or that refuse access, are no failure here: Store::trouble() reports them.
#pragma once

#include <memory>

#include "base/env.h"
#include "programs/dashboard/store/store.h"
#include "programs/dashboard/store/store_place.h"
#include "programs/dashboard/store/troubles.h"

namespace banyan::dashboard {

// `page`: where other dashboards reach this one.
Result<std::unique_ptr<Store>> open_store(Env& env, const std::string& place,
                                          const StoreAccess& access, const std::string& page,
                                          StoreLog log);

}  // namespace banyan::dashboard
