// What the dashboard knows by itself: the deployment and its changes, and the user.
#include <fmt/format.h>

#include "programs/dashboard/api.h"

namespace banyan::dashboard {
namespace {

void show_events(const Call& call) {
  call.answer({.body = fmt::format("{}event: jobs\ndata: {}\n\n", call.desk.board.whole(),
                                   call.desk.jobs.list()),
               .type = "text/event-stream",
               .is_stream = true});
}

void show_user(const Call& call) {
  call.reply({{"name", call.user.name}, {"role", name_of(call.user.role)}});
}

void show_store(const Call& call) {
  const Store& store = call.desk.store;
  const Store::PastTrouble last = store.last_trouble();
  const auto write_last = [&](json::Writer& out) {
    if (last.text.empty()) return out.value(nullptr);
    out.object({{"text", last.text}, {"time", last.time}});
  };
  call.reply({{"leads", store.leads()},
              {"leader", store.leads() ? call.desk.page : store.leader()},
              {"trouble", store.trouble()},
              {"last_trouble", write_last}});
}

void test_alerts(const Call& call) {
  if (!call.record("test alerts", {})) return;
  call.desk.notifier.send_test(
      call.desk.env.unix_ms(), [call](const std::vector<std::string>& errors) {
        if (errors.empty()) return call.reply({});
        call.refuse(http::Status::bad_gateway, fmt::format("{}", fmt::join(errors, "; ")));
      });
}

constexpr Route kStateRoutes[] = {
    {"GET",
     "/api/openapi.json",
     Role::look,
     "This description.",
     {},
     [](const Call& call) { call.reply_document(describe_api()); }},
    {"GET",
     "/api/deployment",
     Role::look,
     "What the page shows: groups, nodes and problems.",
     {},
     [](const Call& call) { call.reply_document(call.desk.board.deployment()); }},
    {"GET",
     "/api/activity",
     Role::look,
     "What has happened.",
     {},
     [](const Call& call) { call.reply_document(call.desk.board.activity()); }},
    {"GET",
     "/api/events",
     Role::look,
     "Server-sent events: the whole, then what changes.",
     {},
     show_events},
    {"GET",
     "/api/store",
     Role::look,
     "Which dashboard leads, and what is wrong with the place where operations are kept.",
     {},
     show_store},
    {"GET",
     "/api/load",
     Role::look,
     "The load of the last hour, of all nodes together.",
     {},
     [](const Call& call) { call.reply_document(call.desk.board.history().write_last_hour("")); }},
    {"GET", "/api/user", Role::look, "The user of this request, and its role.", {}, show_user},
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
