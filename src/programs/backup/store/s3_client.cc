#include "programs/backup/store/s3_client.h"

#include <thread>
#include "os/waiting.h"

namespace banyan::backup {

Result<std::unique_ptr<S3Client>> S3Client::make(Env& env, Loop& loop, Console& console,
                                                 Duration patience) {
  std::unique_ptr<S3Client> made(new S3Client(loop, console, patience));
  TRY(made->client_, os::on_loop(loop, [&] { return env.make_http_client(loop); }));
  return made;
}

S3Client::~S3Client() {
  os::on_loop(loop_, [this] { client_.reset(); });
}

std::optional<OtherClock> S3Client::clock() {
  const std::scoped_lock lock(mutex_);
  return clock_;
}

Result<HttpResponse> S3Client::send(HttpRequest request) {
  request.may_repeat = true;
  std::promise<Result<HttpResponse>> promise;
  std::future<Result<HttpResponse>> response = promise.get_future();
  const HttpRequestId id = os::on_loop(loop_, [&] {
    return client_->send(std::move(request),
                         [promise = std::move(promise)](Result<HttpResponse> got) mutable {
                           promise.set_value(std::move(got));
                         });
  });
  while (response.wait_for(100ms) != std::future_status::ready) {
    if (!console_.is_overdue()) continue;
    os::on_loop(loop_, [&] { client_->cancel(id); });
    return fail(Errc::timed_out, "the server did not respond before the program had to exit");
  }
  return response.get();
}

std::optional<S3Refusal> S3Client::attempt(const Exchange& exchange, HttpRequest request) {
  const auto passing = [](const Error& why) {
    return S3Refusal{.text = why.describe(), .remedy = S3Refusal::Remedy::wait};
  };
  Result<HttpResponse> response = send(std::move(request));
  if (!response) return passing(response.error());
  has_been_answered_ = true;
  if (const std::optional<UnixMs> date = date_of(*response)) {
    const std::scoped_lock lock(mutex_);
    clock_.emplace(*date);
  }
  if (std::optional<S3Refusal> refusal = refusal_in(*response)) {
    if (exchange.accept && exchange.accept(response->status, refusal->code)) return std::nullopt;
    return refusal;
  }
  const Result<> taken = exchange.take(*response);
  return taken ? std::nullopt : std::optional(passing(taken.error()));
}

// A wrong endpoint is reported soon, and so is an outage that an earlier request has waited for.
bool S3Client::may_go_on(Clock::time_point failing_since, const std::string& why) {
  constexpr Duration kShortPatience = 5s, kComplaintPause = 30s;
  const Clock::time_point now = Clock::now();
  if (console_.is_overdue()) return false;
  if (now - failing_since < kShortPatience) return true;
  if (!has_been_answered_ || has_given_up_ || now - failing_since >= patience_) return false;
  const std::scoped_lock lock(mutex_);
  if (now < complains_at_) return true;
  complains_at_ = now + kComplaintPause;
  console_.say(why + "; trying again");
  return true;
}

Result<> S3Client::carry_out(const Exchange& exchange) {
  using Remedy = S3Refusal::Remedy;
  constexpr Duration kPauseMax = 4s, kPauseStep = 50ms, kBriefPatience = 2s;
  std::optional<Clock::time_point> failing_since;
  bool was_rejected = false;
  for (Duration pause = kPauseStep;; pause = std::min(2 * pause, kPauseMax)) {
    TRY_IN(HttpRequest request, exchange.make_request(was_rejected), exchange.step);
    const std::optional<S3Refusal> refusal = attempt(exchange, std::move(request));
    if (!refusal) {
      has_given_up_ = false;
      return {};
    }
    const std::string why = exchange.step + ": " + refusal->text;
    const bool is_rejected = refusal->remedy == Remedy::sign_anew;
    if (refusal->remedy == Remedy::none || (is_rejected && was_rejected))
      return fail(Errc::io, why);
    was_rejected = is_rejected;
    if (!failing_since) failing_since = Clock::now();
    if (refusal->remedy == Remedy::wait_briefly && Clock::now() - *failing_since >= kBriefPatience)
      return fail(Errc::io, why);
    if (!may_go_on(*failing_since, why)) {
      has_given_up_ = true;
      return fail(Errc::timed_out, why);
    }
    for (Duration waited{}; waited < pause && !console_.is_overdue(); waited += kPauseStep)
      std::this_thread::sleep_for(kPauseStep);
  }
}

}  // namespace banyan::backup
