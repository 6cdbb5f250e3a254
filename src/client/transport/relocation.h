// Relocation: finds out that the name of a silent primary has come to lead to another machine.
//
// A machine that loses its power closes no connection. Without Sentinels or a cluster, nobody tells
// its replicas that it is back at another address, and they would wait for repl-timeout. Silence
// alone does not end the link, because a link that survives a partition needs no backlog.
//
// How it works  While the link's bytes are not acknowledged, a second connection is opened to the
//               name again and again, and closed at once.
// Threads       The loop's thread.
// Failure       An attempt that fails says nothing.
#pragma once

#include <memory>

#include "base/env.h"

namespace banyan::client {

class Relocation final : private StreamHandler {
 public:
  explicit Relocation(Loop& loop) : loop_(loop) {}

  // Call it at each tick with the open link, and the address for which that was opened.
  bool has_moved(const Stream& link, const Address& primary);
  void forget();

 private:
  void on_connected() override;
  void on_readable() override {}

  Loop& loop_;
  std::unique_ptr<Stream> attempt_;
  Instant attempt_due_{};
  Address reached_;  // by the last attempt that has succeeded
};

}  // namespace banyan::client
