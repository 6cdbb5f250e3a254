// BlockingHttp: sends HTTP requests for threads that may wait. The HttpClient runs on a loop of its
// own.
//
// Threads   Any, and several at once, but not the thread of that loop.
// Failure   A request is repeated after an error of the network and after a status that asks for
//           it, so it must be safe to carry it out twice. The last outcome is returned.
#pragma once

#include <future>

#include "base/env.h"
#include "base/http_client.h"
#include "programs/backup/store/console.h"

namespace banyan::backup {

// Runs `work` on the loop, which must belong to another thread, and returns its result.
template <class Work>
auto on_loop(Loop& loop, Work work) {
  std::packaged_task<decltype(work())()> task(std::move(work));
  auto result = task.get_future();
  loop.post(std::move(task));
  return result.get();
}

class BlockingHttp {
 public:
  static Result<std::unique_ptr<BlockingHttp>> make(Env& env, Loop& loop, const Console& console);
  ~BlockingHttp();
  BlockingHttp(const BlockingHttp&) = delete;
  BlockingHttp& operator=(const BlockingHttp&) = delete;

  // `make_request` is called for each attempt, so that it can sign the request anew.
  Result<HttpResponse> send(const std::function<Result<HttpRequest>()>& make_request);

 private:
  BlockingHttp(Loop& loop, const Console& console) : loop_(loop), console_(console) {}
  Result<HttpResponse> send_once(HttpRequest request);

  Loop& loop_;
  const Console& console_;
  std::unique_ptr<HttpClient> client_;
};

}  // namespace banyan::backup
