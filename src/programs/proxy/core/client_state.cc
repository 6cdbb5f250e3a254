#include "programs/proxy/core/client_state.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace banyan::proxy {
namespace {

struct StatePart {
  const char* name;
  std::string (*value)(Client&);
  // For a client that has set this part. `moving` holds only while the part is as it was at the end
  // of the handshake, because a library does not repeat the commands of its application.
  Departure departure;
};

std::string unless_zero(std::size_t number) { return number == 0 ? "" : std::to_string(number); }

// A library that moves keeps its cache, although the new connection tracks none of those keys.
constexpr StatePart kStateParts[] = {
    {"database",
     [](Client& its) {
       const Login& login = its.login();
       return login.has_selected() ? std::to_string(login.access().database) : "";
     },
     Departure::moving},
    {"user",
     [](Client& its) {
       return std::string(its.login().user() == "default" ? "" : its.login().user());
     },
     Departure::moving},
    {"protocol", [](Client& its) { return std::string(its.login().protocol() == 3 ? "3" : ""); },
     Departure::moving},
    {"name", [](Client& its) { return its.connection().facts().name; }, Departure::moving},
    {"replies",
     [](Client& its) { return unless_zero(static_cast<std::size_t>(its.replies().mode())); },
     Departure::moving},
    {"durability",
     [](Client& its) { return fmt::format("{}", fmt::join(its.login().access().durability, " ")); },
     Departure::moving},
    {"tracking", [](Client& its) { return unless_zero(its.login().access().tracking.size()); },
     Departure::reconnecting},
    {"fieldsets", [](Client& its) { return unless_zero(its.fieldsets.all().size()); },
     Departure::reconnecting},
    {"subscriptions", [](Client& its) { return unless_zero(its.channels().size()); },
     Departure::subscribed},
    {"transaction",  // MULTI, or watched keys
     [](Client& its) { return std::string(its.transaction().is_idle() ? "" : "open"); },
     Departure::later}};

}  // namespace

ClientState state_of(Client& client) {
  ClientState state;
  for (const StatePart& part : kStateParts)
    if (std::string value = part.value(client); !value.empty()) state[part.name] = std::move(value);
  return state;
}

std::string describe_handshake(Client& client) {
  std::string text;
  for (const StatePart& part : kStateParts) {
    if (part.departure != Departure::moving) continue;
    if (const std::string value = part.value(client); !value.empty())
      text += fmt::format("{} {} {}\n", part.name, value.size(), value);
  }
  return text;
}

// Libraries ask for the notice before the application gets the connection. All that was set before
// that request is therefore their own doing. Some go on with their handshake afterwards, but the
// proxy cannot tell those commands from the application's.
Departure departure_of(Client& client) {
  const bool is_as_opened = client.notice.wish != NoticeWish::no_notice &&
                            client.notice.handshake == describe_handshake(client);
  Departure worst = is_as_opened ? Departure::moving : Departure::reconnecting;
  for (const StatePart& part : kStateParts)
    if (part.departure > worst && !part.value(client).empty()) worst = part.departure;
  return worst;
}

}  // namespace banyan::proxy
