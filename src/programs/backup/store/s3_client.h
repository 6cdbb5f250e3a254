// S3Client: sends a request to S3 or to its token service until the answer settles it. It serves
// threads that may wait; the HttpClient runs on a loop of its own.
//
// Threads   Any, and several at once, but not the thread of that loop.
// Failure   A request is repeated after an error that can pass, so it must be safe to carry it out
//           twice. Errc::timed_out means that such errors have lasted too long, and Errc::io that
//           the server has refused the request.
#pragma once

#include "programs/backup/store/console.h"
#include "programs/backup/store/other_clock.h"
#include "programs/backup/store/s3_answers.h"

namespace banyan::backup {

class S3Client {
 public:
  struct Exchange {
    std::string step;  // for messages
    // Called for each attempt. The argument says that the last signature was not accepted.
    std::function<Result<HttpRequest>(bool was_rejected)> make_request;
    // Takes an answer that reports no error. If it fails, the request is repeated.
    std::function<Result<>(HttpResponse& response)> take;
    // May accept a refusal as the result, by returning true.
    std::function<bool(int status, Bytes code)> accept = nullptr;
  };

  // `patience` is how long one request is repeated.
  static Result<std::unique_ptr<S3Client>> make(Env& env, Loop& loop, Console& console,
                                                Duration patience);
  ~S3Client();
  S3Client(const S3Client&) = delete;
  S3Client& operator=(const S3Client&) = delete;

  Result<> carry_out(const Exchange& exchange);
  // The server's clock, as its last answer showed it.
  std::optional<OtherClock> clock();

 private:
  using Clock = std::chrono::steady_clock;

  S3Client(Loop& loop, Console& console, Duration patience)
      : loop_(loop), console_(console), patience_(patience) {}
  Result<HttpResponse> send(HttpRequest request);
  std::optional<S3Refusal> attempt(const Exchange& exchange, HttpRequest request);
  bool may_go_on(Clock::time_point failing_since, const std::string& why);

  Loop& loop_;
  Console& console_;
  const Duration patience_;
  std::unique_ptr<HttpClient> client_;
  std::atomic<bool> has_been_answered_ = false, has_given_up_ = false;
  std::mutex mutex_;  // for the members below
  std::optional<OtherClock> clock_;
  Clock::time_point complains_at_{};
};

}  // namespace banyan::backup
