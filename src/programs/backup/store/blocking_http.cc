#include "programs/backup/store/blocking_http.h"

#include <thread>

namespace banyan::backup {

Result<std::unique_ptr<BlockingHttp>> BlockingHttp::make(Env& env, Loop& loop,
                                                         const Console& console) {
  std::unique_ptr<BlockingHttp> http(new BlockingHttp(loop, console));
  TRY(http->client_, on_loop(loop, [&] { return env.make_http_client(loop); }));
  return http;
}

BlockingHttp::~BlockingHttp() {
  on_loop(loop_, [this] { client_.reset(); });
}

Result<HttpResponse> BlockingHttp::send_once(HttpRequest request) {
  std::promise<Result<HttpResponse>> promise;
  std::future<Result<HttpResponse>> response = promise.get_future();
  const HttpRequestId id = on_loop(loop_, [&] {
    return client_->send(std::move(request),
                         [promise = std::move(promise)](Result<HttpResponse> got) mutable {
                           promise.set_value(std::move(got));
                         });
  });
  while (response.wait_for(100ms) != std::future_status::ready) {
    if (!console_.is_overdue) continue;
    on_loop(loop_, [&] { client_->cancel(id); });
    return fail(Errc::timed_out, "the server did not respond before the program had to exit");
  }
  return response.get();
}

Result<HttpResponse> BlockingHttp::send(const std::function<Result<HttpRequest>()>& make_request) {
  constexpr int kAttempts = 7;  // with 6.3 s of pauses between them
  for (int attempt = 1;; ++attempt) {
    TRY(HttpRequest request, make_request());
    Result<HttpResponse> response = send_once(std::move(request));
    const int status = response ? response->status : 0;
    // S3 may report the failure of a long operation in the body of a response with status 200.
    const bool is_late_error = status == 200 && response->body.starts_with("<") &&
                               Bytes(response->body).substr(0, 256).contains("<Error>");
    if (is_late_error) response->status = 500;
    const bool may_pass = !response || is_late_error || status == 408 || status == 409 ||
                          status == 429 || (status >= 500 && status != 501);
    if (!may_pass || attempt == kAttempts || console_.is_overdue) return response;
    std::this_thread::sleep_for(50ms * (1 << attempt));
  }
}

}  // namespace banyan::backup
