#include "programs/operator/running/connection.h"

#include <thread>

#include "base/number.h"
#include "base/password_file.h"
#include "os/process.h"
#include "os/waiting.h"

namespace banyan::kubernetes {

void ApiConnection::start(HttpRequest request, HttpClient::OnResponse on_response) {
  const bool is_watch = request.on_body != nullptr;
  auto noting = [this, is_watch,
                 on_response = std::move(on_response)](Result<HttpResponse> got) mutable {
    note(got, is_watch);
    on_response(std::move(got));
  };
  const Result<std::string> token = read_password(env_.files(), told_.token_file);
  if (!token)
    return env_.main_loop().post([noting = std::move(noting), error = token.error()]() mutable {
      noting(std::unexpected(std::move(error)));
    });
  request.url.insert(0, told_.server);
  request.headers.push_back({"Authorization", "Bearer " + *token});
  request.headers.push_back({"User-Agent", "banyan-operator"});
  request.tls.ca_file = told_.ca_file;
  client_->send(std::move(request), std::move(noting));
  const std::lock_guard lock(mutex_);
  ++figures_.requests;
}

Result<HttpResponse> ApiConnection::send(HttpRequest request) {
  return os::start_on_loop<Result<HttpResponse>>(
             env_.main_loop(), [&](auto done) { start(std::move(request), std::move(done)); })
      .get();
}

// Requests that were under way together fail together, and count as one failure. A watch that
// breaks says nothing about the next request.
void ApiConnection::note(const Result<HttpResponse>& response, bool is_watch) {
  constexpr Duration kFirst = 500ms, kMost = 16s;
  constexpr std::int64_t kAskedMaxS = 300;
  if (is_watch && (!response || response->status == 200)) return;
  const std::lock_guard lock(mutex_);
  const int status = response ? response->status : 0;
  figures_.failure = !response       ? response.error().describe()
                     : status == 401 ? "the API server refuses the token"
                                     : "";
  figures_.throttled += status == 429 ? 1 : 0;
  const Instant now = os::monotonic_now();
  if (response && status != 429 && status != 503) {
    if (now >= held_back_until_) pause_ = 0s;
    return;
  }
  if (now >= held_back_until_) {
    pause_ = std::clamp(2 * pause_, kFirst, kMost);
    held_back_until_ = now + pause_;
  }
  if (const auto asked =
          parse_int(response ? response->find_header("Retry-After").value_or("") : ""))
    held_back_until_ =
        std::max(held_back_until_, now + std::clamp<std::int64_t>(*asked, 0, kAskedMaxS) * 1s);
}

Instant ApiConnection::held_back_until() {
  const std::lock_guard lock(mutex_);
  return held_back_until_;
}

void ApiConnection::wait_while_held_back() {
  while (os::monotonic_now() < held_back_until())
    std::this_thread::sleep_for(held_back_until() - os::monotonic_now());
}

ApiConnection::Figures ApiConnection::figures() {
  const std::lock_guard lock(mutex_);
  return figures_;
}

}  // namespace banyan::kubernetes
