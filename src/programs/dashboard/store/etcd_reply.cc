#include "programs/dashboard/store/etcd_reply.h"

#include <fmt/format.h>

#include <algorithm>

#include "json/reader.h"
#include "json/writer.h"

namespace banyan::dashboard {
namespace {

constexpr std::size_t kCauseBytesMax = 300;

// Status codes of gRPC.
constexpr std::int64_t kInvalidArgument = 3, kPermissionDenied = 7, kUnauthenticated = 16;

// The messages are part of etcd's interface: its own clients recognise errors by them, and the
// status codes of some have changed between versions.
EtcdRefusal::Kind classify(std::int64_t code, Bytes message, int http_status) {
  using Kind = EtcdRefusal::Kind;
  if (code == kUnauthenticated || message.contains("invalid auth token") ||
      message.contains("user name is empty") || message.contains("revision of auth store is old") ||
      message.contains("revision in header is old"))
    return Kind::token;
  if (message.contains("authentication is not enabled")) return Kind::no_logins;
  if (message.contains("database space exceeded")) return Kind::full;
  if (code == kPermissionDenied || message.contains("permission denied") ||
      message.contains("authentication failed") || message.contains("CommonName"))
    return Kind::denied;
  if (code == kInvalidArgument || message.contains("larger than max") || http_status == 413)
    return Kind::request;
  return Kind::unavailable;
}

// If the server is not etcd, it may quote the request in its error page.
std::string to_cause(Bytes message, Bytes secret) {
  std::string text(message);
  const std::string quoted = json::write(secret);
  const bool may_quote = !secret.empty() && !message.starts_with("etcdserver: ");
  if (may_quote && (text.contains(secret) || text.contains(quoted.substr(1, quoted.size() - 2))))
    return "the response is not shown because it contains the credentials";
  text.resize(std::min(text.size(), kCauseBytesMax));
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 127; }, ' ');
  return std::string(trim(text));
}

}  // namespace

std::expected<resp::Value, EtcdRefusal> read_etcd_reply(const HttpResponse& response,
                                                        Bytes secret) {
  using json::member;
  const Bytes body = trim(response.body);
  Result<resp::Value> read = json::read(body);
  if (!read) read = json::read(body.substr(0, body.find('\n')));
  resp::Value reply = read ? *std::move(read) : resp::Value();
  if (response.status == 200) {
    if (!member(reply, "header").is_null()) return reply;
    if (!member(reply, "result").is_null()) return member(reply, "result");
  }
  const resp::Value& nested = member(reply, "error");
  const resp::Value& error = nested.is_aggregate() ? nested : reply;
  Bytes message = member(error, "message").text;
  if (message.empty()) message = nested.text;
  const std::int64_t code =
      std::max(member(error, "code").integer, member(error, "grpc_code").integer);
  std::string cause = to_cause(message, secret);
  if (cause.empty()) {
    message = body;
    cause = fmt::format("HTTP status {}", response.status);
    if (response.status == 200 || response.status == 404) cause += ", not from etcd's JSON gateway";
    if (const std::string text = to_cause(body, secret); !text.empty()) cause += ": " + text;
  }
  return std::unexpected(EtcdRefusal{classify(code, message, response.status), std::move(cause)});
}

}  // namespace banyan::dashboard
