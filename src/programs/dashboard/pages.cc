#include "programs/dashboard/pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "programs/dashboard/files.h"

namespace banyan::dashboard {
namespace {

constexpr const char* kProtection =
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
    "connect-src 'self'; img-src data:; font-src data:; base-uri 'self'; "
    "form-action 'none'; frame-ancestors 'none'\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Referrer-Policy: no-referrer\r\n";

// Proxies close a connection that stays silent; nginx does so after a minute.
constexpr Duration kHeartbeatPeriod = 5s;

http::Response serve_file(const http::Request& request, const PageFile& file, const char* type) {
  const std::string tag = fmt::format("\"{}{}\"", file.digest, request.accepts_gzip ? "-gzip" : "");
  http::Response response{.type = type,
                          .headers = fmt::format("ETag: {}\r\nVary: Accept-Encoding\r\n", tag),
                          .may_be_kept = true};
  if (http::has_cached(request, tag)) {
    response.status = http::Status::not_modified;
  } else if (request.accepts_gzip) {
    response.body = file.gzipped;
    response.headers += "Content-Encoding: gzip\r\n";
  } else {
    response.body = file.plain;
  }
  return response;
}

// The base of the document leads from `path` back to the root of the page. It is relative, so a
// reverse proxy may put any prefix before the path.
http::Response serve_document(Bytes path) {
  constexpr Bytes kBase = R"(<base href="./">)";
  std::string document(page_document()), up;
  for (auto levels = std::ranges::count(path, '/'); levels > 1; --levels) up += "../";
  if (const std::size_t at = document.find(kBase); at != std::string::npos && !up.empty())
    document.replace(at, kBase.size(), fmt::format(R"(<base href="{}">)", up));
  return {.body = std::move(document), .type = "text/html; charset=utf-8"};
}

http::Response find_page(const http::Request& request) {
  constexpr auto kViews =
      std::to_array<Bytes>({"/", "/nodes", "/slots", "/data", "/indexes", "/activity", "/latency",
                            "/backups", "/deployment"});
  const Bytes path = request.path;
  if (path == "/page.js")
    return serve_file(request, page_script(), "text/javascript; charset=utf-8");
  if (path == "/page.css") return serve_file(request, page_style(), "text/css; charset=utf-8");
  if (path.starts_with("/nodes/") || std::ranges::find(kViews, path) != kViews.end())
    return serve_document(path);
  return {.status = http::Status::not_found, .body = "There is no such page.\n"};
}

}  // namespace

Pages::Pages(ApiContext& context, Access& access)
    : context_(context),
      access_(access),
      server_(
          context.env.main_loop(),
          [this](const http::Request& request, const Address& from,
                 const http::Server::Answer& on_known) {
            answer(request, from, [on_known](http::Response response) {
              response.headers += kProtection;
              // Otherwise nginx holds events back until its buffer is full.
              if (response.is_stream) response.headers += "X-Accel-Buffering: no\r\n";
              on_known(std::move(response));
            });
          },
          kBrowsersMax, kBodyBytesMax) {
  send_heartbeat();
}

Pages::~Pages() { context_.env.main_loop().cancel(heartbeat_); }

void Pages::send_heartbeat() {
  server_.stream(":\n\n");  // a comment, which clients of server-sent events ignore
  heartbeat_ = context_.env.main_loop().call_after(kHeartbeatPeriod, [this] { send_heartbeat(); });
}

void Pages::answer(const http::Request& request, const Address& from,
                   const http::Server::Answer& answer) {
  const Instant now = context_.env.main_loop().now();
  if (const auto admission = access_.admit(request, from, now))
    return serve(*admission, request, from, answer);
  access_.verify(
      request, from, now,
      [this, kept = std::make_unique<http::KeptRequest>(request), from, answer](
          const Access::Admission& admission) { serve(admission, kept->request(), from, answer); });
}

void Pages::serve(const Access::Admission& user, const http::Request& request, const Address& from,
                  const http::Server::Answer& answer) {
  if (!user) return answer(user.error());
  if (!run_api(context_, **user, request, from, answer)) answer(find_page(request));
}

}  // namespace banyan::dashboard
