#include "programs/dashboard/pages.h"

#include <algorithm>
#include <array>

#include "programs/dashboard/files.h"

namespace banyan::dashboard {
namespace {

constexpr const char* kProtection =
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
    "connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Referrer-Policy: no-referrer\r\n";

http::Response file(Bytes compressed, const char* type) {
  return {.body = std::string(compressed), .type = type, .headers = "Content-Encoding: gzip\r\n"};
}

http::Response find_page(Bytes path) {
  constexpr std::array<Bytes, 5> kViews = {"/", "/nodes", "/slots", "/data", "/activity"};
  if (path == "/page.js") return file(page_script(), "text/javascript; charset=utf-8");
  if (path == "/page.css") return file(page_style(), "text/css; charset=utf-8");
  if (path.starts_with("/nodes/") || std::ranges::find(kViews, path) != kViews.end())
    return file(page_document(), "text/html; charset=utf-8");
  return {.status = http::Status::not_found, .body = "There is no such page.\n"};
}

}  // namespace

Pages::Pages(Desk& desk, Access& access)
    : desk_(desk),
      access_(access),
      server_(
          desk.env.main_loop(),
          [this](const http::Request& request, const Address& from,
                 const http::Server::Answer& on_known) {
            answer(request, from, [on_known](http::Response response) {
              response.headers += kProtection;
              on_known(std::move(response));
            });
          },
          kBrowsersMax, kBodyBytesMax) {}

void Pages::answer(const http::Request& request, const Address& from,
                   const http::Server::Answer& answer) {
  const auto user = access_.admit(request, from, desk_.env.main_loop().now());
  if (!user) return answer(user.error());
  if (!run_api(desk_, **user, request, from, answer)) answer(find_page(request.path));
}

}  // namespace banyan::dashboard
