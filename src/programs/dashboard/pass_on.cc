#include <fmt/format.h>

#include "http/json_post.h"
#include "operations/answers.h"
#include "programs/dashboard/api.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {
namespace {

constexpr Bytes kPassed = "passed-on";
constexpr Duration kForwardingTimeout = 8s, kVacancyMax = 5s, kRetry = 100ms;

std::string describe_vacancy(const ApiContext& context) {
  if (const std::string trouble = context.store.trouble(); !trouble.empty())
    return "changes are refused because the store has a problem: " + trouble;
  std::string text = "no dashboard is the leader at the moment; try again";
  // Its own key from before a restart, or a duplicate address.
  if (context.store.leader() == context.page)
    text += ". If this persists, another dashboard announces the same address, " + context.page;
  return text;
}

http::Response response_for_browser(HttpResponse of_leader) {
  http::Response response{.status = static_cast<http::Status>(of_leader.status),
                          .body = std::move(of_leader.body)};
  if (const auto type = of_leader.find_header("Content-Type")) response.type = *type;
  return response;
}

struct Passing {
  Call call;
  const Route* route;
  std::string body, login;
  bool was_passed;
  Instant deadline;
  std::string recorded = {};  // the leader that the audit log names
};

void try_to_pass(Passing passing);

// A new leader is elected within seconds, unless the store is unavailable.
void wait_for_leader(Passing passing, const std::string& refusal) {
  Loop& loop = passing.call.context.env.main_loop();
  if (!passing.call.context.store.trouble().empty() || loop.now() >= passing.deadline)
    return passing.call.refuse(http::Status::unavailable, refusal);
  loop.call_after(kRetry,
                  [passing = std::move(passing)]() mutable { try_to_pass(std::move(passing)); });
}

void try_to_pass(Passing passing) {
  const Call call = passing.call;
  if (call.context.store.leads()) return passing.route->run(call);
  const std::string leader = call.context.store.leader(), trouble = call.context.store.trouble();
  const std::optional<Address> to = parse_address(leader);
  if (!to || leader == call.context.page || passing.was_passed)
    return wait_for_leader(std::move(passing), describe_vacancy(call.context));
  const Bytes path = passing.route->path;
  if (std::exchange(passing.recorded, leader) != leader &&
      !call.record("pass on", {{"path", path}, {"to", leader}}))
    return;
  HttpRequest request = http::json_post(*to, fmt::format("{}?{}", path, kPassed), passing.body,
                                        kForwardingTimeout, call.context.peer_tls);
  if (!passing.login.empty()) request.headers.push_back({"Authorization", passing.login});
  call.context.http->send(std::move(request), [passing = std::move(passing), leader,
                                               trouble](Result<HttpResponse> answer) mutable {
    if (answer) return passing.call.answer(response_for_browser(*std::move(answer)));
    const std::string why =
        fmt::format("the leading dashboard, {}, does not answer: {}", leader,
                    trouble.empty() ? HttpClient::cause_of(answer.error()).describe() : trouble);
    if (answer.error().code() == Errc::closed)  // it was not sent
      return wait_for_leader(std::move(passing), why);
    passing.call.refuse(http::Status::unavailable, why);
  });
}

}  // namespace

void pass_on(const Call& call, const Route& route, const http::Request& request) {
  try_to_pass({.call = call,
               .route = &route,
               .body = std::string(request.body),
               .login = std::string(request.authorization),
               .was_passed = request.query == kPassed,
               .deadline = call.context.env.main_loop().now() + kVacancyMax});
}

}  // namespace banyan::dashboard
