// Api: the REST API of the dashboard, which the page uses, too. Its routes are tables, one in each
// api_*.cc; they decide who may use a route and what its body may have.
//
// Invariants   A GET changes nothing and has no parameters; all else is a POST with a JSON object.
//              A handler sees only calls of users who may make them, whose bodies have each field
//              that is needed, with the right type, and none that is unknown.
//              Each call is answered once, at any time. Of several dashboards that share a Store,
//              the leader answers calls that need it; the others pass them on, once.
// Threads      The main loop's.
// Failure      {"error":"..."} with a status that says whose fault it is.
#pragma once

#include <span>
#include <string>

#include "http/server.h"
#include "json/writer.h"
#include "programs/dashboard/access.h"
#include "programs/dashboard/desk.h"

namespace banyan::dashboard {

struct Call {
  Desk& desk;
  User user;
  std::string from;  // the address of the browser
  resp::Value body;  // a map
  http::Server::Answer answer;

  const resp::Value* find(Bytes name) const;  // null: not given
  std::string text(Bytes name) const;         // empty: not given
  std::int64_t number(Bytes name, std::int64_t otherwise) const;

  // Answers with an object of these members.
  void reply(json::Members members) const;
  // Answers with a document that is already written.
  void reply_document(std::string document, http::Status status = http::Status::ok) const;
  // Answers with an object that has `why` as its member "error", followed by `more`.
  void refuse(http::Status status, Bytes why, json::Members more = {}) const;
  void finish(const Result<>& kept) const;  // in the Store, or not
  // Writes into the audit log. False: that failed, and the call is answered.
  bool record(Bytes action, json::Members more) const;
};

struct Field {
  enum class Type : std::uint8_t { text, number, texts };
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

std::span<const std::span<const Route>> route_tables();
std::string describe_api();  // in OpenAPI 3

// An operation is asked for twice: first without the field `plan`, which shows what it will do,
// then with the `plan` of that preview, which begins it, if it is still the same.
inline constexpr Field kPlanField = {"plan", Field::Type::text, false,
                                     "Of the preview; without it, this is one."};
void show_or_start(const Call& call, Bytes action, Result<Plan> plan);
// Calls `next` once the survey has the present owners of the slots. The polls may not have seen a
// move in a cluster that has just ended.
void after_asking_for_slots(const Call& call, const std::function<void()>& next);

// Lets the leader answer; waits for the next one if it has died.
void pass_on(const Call& call, const Route& route, const http::Request& request);

// Answers the request if its path begins with "/api/". Requires: Access has admitted it.
bool run_api(Desk& desk, const User& user, const http::Request& request, const Address& from,
             const http::Server::Answer& answer);

}  // namespace banyan::dashboard
