#include "programs/dashboard/user_actions.h"

#include <fmt/format.h>

#include "json/reader.h"
#include "json/utf8.h"

namespace banyan::dashboard {
namespace {

constexpr std::size_t kTextBytesMax = 300;

void add_entry(const Call& call) {
  const std::string text = call.text("text"), pattern = call.text("pattern");
  const UnixMs restore_time = call.number("restore_time", 0);
  if (text.empty() || text.size() > kTextBytesMax || pattern.size() > kTextBytesMax)
    return call.refuse(http::Status::bad_request,
                       "'text' must have 1 to 300 bytes, and 'pattern' at most 300");
  if (restore_time < 0 || restore_time > UnixMs{1} << 42U)
    return call.refuse(http::Status::bad_request,
                       "'restore_time' must be a Unix time in milliseconds");
  call.context.board.activity_log().report({.number = 0,
                                            .time = call.context.env.unix_ms(),
                                            .text = fmt::format("{} {}.", call.user.name, text),
                                            .user = call.user.name,
                                            .restore_time = restore_time,
                                            .pattern = pattern});
  call.reply({});
}

constexpr Field kEntryFields[] = {
    {"text", Field::Type::text, true, "What the user has done; it follows the user's name."},
    {"restore_time", Field::Type::number, false, "A Unix time in milliseconds before the action."},
    {"pattern", Field::Type::text, false, "Matches the keys that the action has changed."}};

constexpr Route kActionRoutes[] = {{"POST", "/api/activity/add", Role::edit,
                                    "Adds an action of the current user to the events.",
                                    kEntryFields, add_entry, Answerer::leader}};

// `began` is rounded down to the second, which is the precision of the form for restores.
void report(Call call, const UserAction& action, UnixMs began) {
  const bool is_shown = action.pattern.size() <= kTextBytesMax && json::is_utf8(action.pattern);
  const std::string body =
      json::write_object({{"text", action.text},
                          {"restore_time", action.changes_data ? (began - 1) / 1000 * 1000 : 0},
                          {"pattern", is_shown ? action.pattern : std::string()}});
  Result<resp::Value> fields = json::read(body);
  if (!fields) return;
  call.body = *std::move(fields);
  call.answer = [](const http::Response&) {};
  if (call.context.store.leads()) return add_entry(call);
  // If no leader takes the entry, at least this dashboard shows it.
  Call passed = call;
  passed.answer = [call](const http::Response& response) {
    if (response.status != http::Status::ok) add_entry(call);
  };
  pass_on(passed, kActionRoutes[0], {.authorization = call.login, .body = body});
}

}  // namespace

std::string pattern_of_key(Bytes key) {
  std::string pattern = pattern_of_prefix(key);
  pattern.pop_back();
  return pattern;
}

void report_action(const Call& call, const UserAction& action) {
  report(call, action, call.context.env.unix_ms());
}

Call reporting_success(const Call& call, UserAction action) {
  Call reporting = call;
  reporting.answer = [call, action = std::move(action),
                      began = call.context.env.unix_ms()](http::Response response) {
    if (response.status == http::Status::ok) report(call, action, began);
    call.answer(std::move(response));
  };
  return reporting;
}

std::span<const Route> action_routes() { return kActionRoutes; }

}  // namespace banyan::dashboard
