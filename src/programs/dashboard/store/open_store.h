// Opens the Store that a user has named: a file, or a URL as store_place.h describes it.
//
// Threads   The event loop's thread.
// Failure   The error says what is wrong with the URL or with a named file. Servers that do not
//           answer or that refuse access cause no error here; Store::trouble() reports them.
#pragma once

#include <memory>

#include "base/env.h"
#include "programs/dashboard/store/store.h"
#include "programs/dashboard/store/store_place.h"
#include "programs/dashboard/store/troubles.h"

namespace banyan::dashboard {

// `page` is the address at which other dashboards reach this one.
Result<std::unique_ptr<Store>> open_store(Env& env, const std::string& place,
                                          const StoreAccess& access, const std::string& page,
                                          StoreLog log);

}  // namespace banyan::dashboard
