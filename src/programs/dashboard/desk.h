// ApiContext: the components of the dashboard that the API handlers use.
//
// Threads   The main loop's thread.
#pragma once

#include <functional>
#include <string>

#include "base/http_client.h"
#include "programs/dashboard/alerts/notifier.h"
#include "programs/dashboard/audit.h"
#include "programs/dashboard/core/board.h"
#include "programs/dashboard/core/census.h"
#include "programs/dashboard/core/jobs.h"
#include "programs/dashboard/core/offers.h"
#include "programs/dashboard/core/prefix_deletion.h"
#include "programs/dashboard/core/searches.h"
#include "programs/dashboard/programs.h"
#include "programs/dashboard/slots/slot_moves.h"
#include "programs/dashboard/store/history_file.h"
#include "programs/dashboard/store/keeper.h"
#include "programs/dashboard/store/proxies.h"
#include "programs/dashboard/store/troubles.h"

namespace banyan::dashboard {

// What the dashboard watches besides the servers, and where it reports.
struct Monitoring {
  std::vector<std::string> proxies = {};
  client::Login proxy_login = {};
  std::string history_file = {};
  alerts::Settings alerts = {};
  StoreLog log = {};
};

struct ApiContext {
  // `page` is the address at which other dashboards reach this one.
  ApiContext(Env& env, const client::Deployment& servers, Audit& audit, Store& store,
             std::string page, const Monitoring& monitoring, std::unique_ptr<HttpClient> http);

  // Distributes the results of the last refresh of the board. `events` are sent to the browsers.
  void on_refresh(const std::string& events);

  Env& env;
  Audit& audit;
  Store& store;
  const std::string page;
  const std::unique_ptr<HttpClient> http;
  const bool servers_use_tls;
  std::optional<HttpTls> peer_tls = {};  // set if the dashboards reach each other with HTTPS
  Board board;
  Caller caller;
  Jobs jobs;
  Keeper keeper;
  Proxies proxies;
  HistoryFile history_file;
  alerts::Notifier notifier;
  KeyWalks walks;
  Census census;
  Searches searches;
  std::shared_ptr<PrefixDeletion> deletion = {};  // the latest one; null: there has been none
  Offers offers = {};
  std::unique_ptr<Programs> programs = {};
  // Null: no SlotMap gives slots to groups.
  std::unique_ptr<slots::MapKeeper> maps = {};
  std::unique_ptr<slots::SlotMoves> moves = {};
  std::function<void(const std::string& events)> send = {};  // sends to all browsers
};

}  // namespace banyan::dashboard
