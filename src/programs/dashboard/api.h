// Api: the REST API of the dashboard, which the page also uses. Each api_*.cc has a table of
// routes, which specifies who may use each route and which fields its body may have.
//
// Invariants   A GET changes nothing and has no parameters; every other request is a POST with a
//              JSON object. A handler is called only if the user has the required role and the body
//              has all required fields, with the right types, and no unknown ones. Each call is
//              answered once, possibly later. If several dashboards share a Store and a route needs
//              the leader, the others forward the call to the leader, at most once.
// Threads      The main loop's thread.
// Failure      The response is {"error":"..."}, with a status that shows where the fault lies.
#pragma once

#include <span>
#include <string>

#include "http/server.h"
#include "json/writer.h"
#include "programs/dashboard/access.h"
#include "programs/dashboard/desk.h"

namespace banyan::dashboard {

struct Call {
  ApiContext& context;
  User user;
  std::string from;  // the address of the browser
  resp::Value body;  // a map
  http::Server::Answer answer;
  std::string login = {};  // the header Authorization, for calls that go to the leader

  const resp::Value* find(Bytes name) const;  // null: not given
  std::string text(Bytes name) const;         // empty: not given
  std::int64_t number(Bytes name, std::int64_t otherwise) const;

  // Answers with an object of these members.
  void reply(json::Members members) const;
  // Answers with a document that is already written.
  void reply_document(std::string document, http::Status status = http::Status::ok) const;
  // Answers with an object that has `why` as its member "error", followed by `more`.
  void refuse(http::Status status, Bytes why, json::Members more = {}) const;
  void finish(const Result<>& kept) const;  // reports the result of a Store write
  // Writes to the audit log. If that fails, answers the call with an error and returns false.
  bool record(Bytes action, json::Members more) const;
};

struct Field {
  enum class Type : std::uint8_t { text, number, number_or_null, texts };
  const char* name;
  Type type;
  bool is_needed;
  const char* summary;
};

enum class Answerer : std::uint8_t { any, leader };

struct Route {
  const char *method, *path;
  Role role;
  const char* summary;
  std::span<const Field> fields;
  void (*run)(const Call& call);
  Answerer answerer = Answerer::any;
};

std::span<const Route> state_routes();
std::span<const Route> operation_routes();
std::span<const Route> slot_routes();
std::span<const Route> data_routes();
std::span<const Route> node_routes();
std::span<const Route> load_routes();
std::span<const Route> proxy_routes();
std::span<const Route> group_routes();
std::span<const Route> program_routes();
std::span<const Route> action_routes();

std::span<const std::span<const Route>> route_tables();
std::string describe_api();  // in OpenAPI 3

// An operation takes two requests. The first has no field `plan` and returns a preview. The second
// has the `plan` of that preview, and starts the operation if the plan is still the same.
inline constexpr Field kPlanField = {
    "plan", Field::Type::text, false,
    "The `plan` of the preview. Without it, the request only returns a preview."};
inline constexpr Field kConfirmField = {
    "confirm", Field::Type::number, false,
    "The count that the preview has under `confirm`, if it has one."};
void show_or_start(const Call& call, Bytes action, Result<Plan> plan);
// Calls `next` once the survey has the present owners of the slots. The polls may not have seen a
// move in a cluster that has just ended.
void after_asking_for_slots(const Call& call, const std::function<void()>& next);

// Forwards the call to the leader. If the leader has failed, waits for the next one.
void pass_on(const Call& call, const Route& route, const http::Request& request);

// Answers the request if its path begins with "/api/". Requires: Access has admitted it.
bool run_api(ApiContext& context, const User& user, const http::Request& request,
             const Address& from, const http::Server::Answer& answer);

}  // namespace banyan::dashboard
