// The routes that need no server: the state of the deployment, its changes, and the current user.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "programs/dashboard/api.h"

namespace banyan::dashboard {
namespace {

void show_events(const Call& call) {
  call.answer({.body = fmt::format("{}event: jobs\ndata: {}\n\n", call.context.board.whole(),
                                   call.context.jobs.list()),
               .type = "text/event-stream",
               .is_stream = true});
}

void show_user(const Call& call) {
  call.reply({{"name", call.user.name}, {"role", name_of(call.user.role)}});
}

// A logout must be possible even if the audit log cannot be written.
void log_out(const Call& call) {
  (void)call.context.audit.write(call.user.name, call.from, "log out", {});
  call.reply({});
}

void show_store(const Call& call) {
  const Store& store = call.context.store;
  const Store::PastTrouble last = store.last_trouble();
  const auto write_last = [&](json::Writer& out) {
    if (last.text.empty()) return out.value(nullptr);
    out.object({{"text", last.text}, {"time", last.time}});
  };
  call.reply({{"leads", store.leads()},
              {"leader", store.leads() ? call.context.page : store.leader()},
              {"trouble", store.trouble()},
              {"last_trouble", write_last}});
}

void test_alerts(const Call& call) {
  if (!call.record("test alerts", {})) return;
  call.context.notifier.send_test(
      call.context.env.unix_ms(), [call](const std::vector<std::string>& errors) {
        if (errors.empty()) return call.reply({});
        call.refuse(http::Status::bad_gateway, fmt::format("{}", fmt::join(errors, "; ")));
      });
}

constexpr Route kStateRoutes[] = {
    {"GET",
     "/api/openapi.json",
     Role::look,
     "Returns this description.",
     {},
     [](const Call& call) { call.reply_document(describe_api()); }},
    {"GET",
     "/api/deployment",
     Role::look,
     "Returns the groups, nodes and problems that the page shows.",
     {},
     [](const Call& call) { call.reply_document(call.context.board.deployment()); }},
    {"GET",
     "/api/activity",
     Role::look,
     "Returns the recent events of the deployment.",
     {},
     [](const Call& call) {
       call.reply_document(call.context.board.activity(call.user.role >= Role::read));
     }},
    {"GET",
     "/api/events",
     Role::look,
     "Streams server-sent events: first the complete state, then each change.",
     {},
     show_events},
    {"GET",
     "/api/store",
     Role::look,
     "Returns which dashboard is the leader, and any problem with the store.",
     {},
     show_store},
    {"GET",
     "/api/load",
     Role::look,
     "Returns the total load of all nodes in the last hour.",
     {},
     [](const Call& call) {
       call.reply_document(call.context.board.history().write_last_hour(""));
     }},
    {"GET",
     "/api/user",
     Role::look,
     "Returns the name and the role of the current user.",
     {},
     show_user},
    {"POST",
     "/api/logout",
     Role::look,
     "Writes to the audit log that the current user logs out.",
     {},
     log_out},
    {"POST",
     "/api/alerts/test",
     Role::operate,
     "Sends a test to each receiver of alerts.",
     {},
     test_alerts},
};

}  // namespace

std::span<const Route> state_routes() { return kStateRoutes; }

}  // namespace banyan::dashboard
