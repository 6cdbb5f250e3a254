#include "programs/dashboard/store/etcd.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/number.h"
#include "http/json_post.h"
#include "json/reader.h"
#include "json/writer.h"

namespace banyan::dashboard {

using resp::Value;

void Etcd::call(const char* method, std::string body, Duration timeout, OnReply on_reply) {
  start({.method = method,
         .body = std::move(body),
         .timeout = timeout,
         .on_reply = std::move(on_reply)});
}

// ---- Tokens.

void Etcd::start(Call call) {
  if (place_.user.empty() || token_) {
    call.token = token_.value_or("");
    return send(std::move(call), current_);
  }
  if (login_error_ && loop_.now() < next_login_) {
    loop_.call_after(0us, [error = *login_error_, on_reply = std::move(call.on_reply)]() mutable {
      on_reply(std::unexpected(std::move(error)));
    });
    return;
  }
  waiting_.push_back(std::move(call));
  if (waiting_.size() == 1) log_in();
}

void Etcd::log_in() {
  send({.method = "auth/authenticate",
        .body = json::write_object({{"name", place_.user}, {"password", place_.password}}),
        .timeout = kLoginTimeout,
        .on_reply = [this](const Result<Value>& reply) { end_login(reply); },
        .is_login = true},
       current_);
}

void Etcd::end_login(const Result<Value>& reply) {
  std::vector<Call> calls = std::exchange(waiting_, {});
  if (reply) {
    token_ = json::member(*reply, "token").text;
    for (Call& call : calls) start(std::move(call));
    return;
  }
  // Whatever has happened to the login, the calls were not sent.
  const bool is_refused = reply.error().code() == Errc::no_auth;
  const Error error(is_refused ? Errc::no_auth : Errc::closed, reply.error().describe());
  login_error_ = error;
  next_login_ = loop_.now() + (is_refused ? kLoginPause : 0us);
  for (Call& call : calls) call.on_reply(std::unexpected(error));
}

// ---- Requests.

void Etcd::send(Call call, std::size_t server) {
  HttpRequest request =
      http::json_post(place_.servers[server], fmt::format("/v3/{}", call.method), call.body,
                      call.timeout, place_.is_encrypted ? std::optional(place_.tls) : std::nullopt);
  if (!call.token.empty()) request.headers.push_back({"Authorization", call.token});
  client_->send(std::move(request), [this, server, call = std::move(call)](
                                        const Result<HttpResponse>& response) mutable {
    if (!response) return on_unanswered(std::move(call), server, response.error());
    auto reply = read_etcd_reply(*response, call.is_login ? place_.password : call.token);
    if (!reply) return on_refused(std::move(call), server, reply.error());
    call.on_reply(*std::move(reply));
  });
}

void Etcd::on_unanswered(Call call, std::size_t server, const Error& error) {
  leave(server);
  // A token names the position in etcd's log at which it was issued, and a server delays its answer
  // until it has reached that position. An etcd that was restored from a backup may never do so.
  if (error.code() == Errc::timed_out && token_ == call.token) token_.reset();
  std::string cause = describe(server, HttpClient::cause_of(error).describe());
  if (error.code() != Errc::closed) return call.on_reply(fail(Errc::timed_out, std::move(cause)));
  call.unreachable[server] = std::move(cause);
  if (call.unreachable.size() < place_.servers.size())
    return send(std::move(call), (server + 1) % place_.servers.size());
  std::string causes;
  for (const auto& [each, its] : call.unreachable) causes += (causes.empty() ? "" : "; ") + its;
  call.on_reply(fail(Errc::closed, std::move(causes)));
}

void Etcd::on_refused(Call call, std::size_t server, const EtcdRefusal& refusal) {
  using Kind = EtcdRefusal::Kind;
  Errc code = Errc::no_auth;
  switch (refusal.kind) {
    case Kind::token:
      if (call.is_login || place_.user.empty()) break;
      if (token_ == call.token) token_.reset();
      if (std::exchange(call.is_repeated, true)) break;
      call.unreachable.clear();
      return start(std::move(call));
    case Kind::no_logins:
      if (call.is_login) return call.on_reply(Value());  // a reply without a token
      break;
    case Kind::denied:
      break;
    case Kind::request:
      code = Errc::syntax;
      break;
    case Kind::full:
      code = Errc::timed_out;
      break;
    case Kind::unavailable:
      code = Errc::timed_out;
      leave(server);
      break;
  }
  call.on_reply(fail(code, describe(server, refusal.cause)));
}

void Etcd::leave(std::size_t server) {
  if (current_ == server) current_ = (server + 1) % place_.servers.size();
}

std::string Etcd::describe(std::size_t server, Bytes cause) const {
  return fmt::format("etcd {}: {}", place_.servers[server].to_string(), cause);
}

// ---- Values in JSON.

std::int64_t number(const Value& object, Bytes name) {
  const Value& value = json::member(object, name);
  return value.text.empty() ? value.integer : parse_int(value.text).value_or(0);
}

}  // namespace banyan::dashboard
