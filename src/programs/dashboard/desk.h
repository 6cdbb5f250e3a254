// Desk: what the handlers of the API work with.
//
// Threads   The main loop's.
#pragma once

#include <functional>
#include <string>

#include "base/http_client.h"
#include "programs/dashboard/audit.h"
#include "programs/dashboard/core/board.h"
#include "programs/dashboard/core/census.h"
#include "programs/dashboard/core/jobs.h"
#include "programs/dashboard/core/searches.h"
#include "programs/dashboard/slots/slot_moves.h"
#include "programs/dashboard/store/keeper.h"
#include "programs/dashboard/store/proxies.h"

namespace banyan::dashboard {

struct Desk {
  // `page`: where other dashboards reach this one.
  Desk(Env& env, const client::Deployment& servers, Audit& audit, Store& store, std::string page,
       std::vector<std::string> proxies, std::unique_ptr<HttpClient> http);

  Env& env;
  Audit& audit;
  Store& store;
  const std::string page;
  const std::unique_ptr<HttpClient> http;
  Board board;
  Caller caller;
  Jobs jobs;
  Keeper keeper;
  Proxies proxies;
  KeyWalks walks;
  Census census;
  Searches searches;
  // Null: no SlotMap gives slots to groups.
  std::unique_ptr<slots::MapKeeper> maps = {};
  std::unique_ptr<slots::SlotMoves> moves = {};
  std::function<void(const std::string& events)> send = {};  // to all browsers
};

}  // namespace banyan::dashboard
