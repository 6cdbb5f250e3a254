// ApiConnection: the operator's lasting connections to the API server, with its login.
//
// Invariants   After the API server has been unreachable or has answered 429 or 503, requests that
//              may wait are held back, for as long as it asks or else for a time that doubles.
// Threads      start() on the loop's thread, send() on any other, and the rest on any.
// Failure      As with HttpClient.
#pragma once

#include <mutex>

#include "base/env.h"
#include "base/http_client.h"
#include "programs/operator/command_line.h"

namespace banyan::kubernetes {

class ApiConnection {
 public:
  struct Figures {
    std::uint64_t requests = 0, throttled = 0;
    std::string failure = {};  // of the last request, if it got no answer or the token was refused
  };

  ApiConnection(Env& env, std::unique_ptr<HttpClient> client, const CommandLine& told)
      : env_(env), client_(std::move(client)), told_(told) {}

  // The URL of a request is only its path and query.
  void start(HttpRequest request, HttpClient::OnResponse on_response);
  Result<HttpResponse> send(HttpRequest request);
  void wait_while_held_back();
  Instant held_back_until();
  Figures figures();

 private:
  void note(const Result<HttpResponse>& response, bool is_watch);

  Env& env_;
  const std::unique_ptr<HttpClient> client_;
  const CommandLine& told_;
  std::mutex mutex_;
  Instant held_back_until_{};
  Duration pause_{};
  Figures figures_;
};

}  // namespace banyan::kubernetes
