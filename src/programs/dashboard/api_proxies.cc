// The proxies of the deployment, for clients that look for one.
#include "operations/answers.h"
#include "programs/dashboard/api.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {
namespace {

constexpr Field kProxy[] = {{"proxy", Field::Type::text, true, "Its address, HOST:PORT."}};

void change(const Call& call, Bytes action, std::optional<std::string> record) {
  const std::string proxy = call.text("proxy");
  if (!parse_address(proxy) || proxy.find_first_of(" \r\n") != std::string::npos)
    return call.refuse(http::Status::bad_request, proxy + ": expected HOST:PORT");
  if (!call.record(action, {{"proxy", proxy}})) return;
  call.context.store.write({Store::Change{Proxies::record_of(proxy), std::move(record)}},
                           [call](const Result<>& done) { call.finish(done); });
}

void set_draining(const Call& call, bool is_draining) {
  const std::string proxy = call.text("proxy");
  if (!call.context.proxies.knows(proxy))
    return call.refuse(http::Status::conflict, "there is no proxy " + proxy);
  if (!call.record(is_draining ? "drain proxy" : "resume proxy", {{"proxy", proxy}})) return;
  call.context.proxies.set_draining(proxy, is_draining, [call](const Result<>& done) {
    if (done) return call.reply({});
    call.refuse(http::Status::bad_gateway, done.error().describe());
  });
}

constexpr Route kProxyRoutes[] = {
    {"GET",
     "/api/proxies",
     Role::look,
     "Lists the proxies that answer and those that do not.",
     {},
     [](const Call& call) { call.reply_document(call.context.proxies.list()); }},
    {"POST", "/api/proxies/add", Role::operate, "Registers a proxy.", kProxy,
     [](const Call& call) { change(call, "add proxy", json::write_object({})); }, Answerer::leader},
    {"POST", "/api/proxies/remove", Role::operate,
     "Removes a proxy that was registered through the API.", kProxy,
     [](const Call& call) { change(call, "remove proxy", std::nullopt); }, Answerer::leader},
    {"POST", "/api/proxies/drain", Role::operate, "Stops offering a proxy to new clients.", kProxy,
     [](const Call& call) { set_draining(call, true); }},
    {"POST", "/api/proxies/resume", Role::operate, "Offers a draining proxy again.", kProxy,
     [](const Call& call) { set_draining(call, false); }},
};

}  // namespace

std::span<const Route> proxy_routes() { return kProxyRoutes; }

}  // namespace banyan::dashboard
