// Compares the proxies and the backup program with their rendered files.
//
// The programs themselves are asked, because a record of what was rendered would not show whether
// they have read it. A dead proxy is only a warning, since `apply` cannot start it.
//
// Vocabulary   A *companion* is a proxy or the backup program. Each reports the digest of its
//              options: a proxy in INFO, and the backup program in the name of its connections.
// Threads      The caller's, which waits for the answers.
// Failure      What does not answer is reported as such.
#pragma once

#include "deploy/view.h"
#include "programs/deploy/services.h"

namespace banyan::deploy {

struct Companion {
  enum class State : std::uint8_t {
    as_described,
    outdated,  // it runs with other options
    doubtful,  // it runs, but something about it is wrong or unknown
    absent,
  };
  Service service;
  State state = State::as_described;
  std::string text = {};  // a sentence, unless it is as described

  bool is_dead_proxy() const {
    return service.kind == Service::Kind::proxy && state == State::absent;
  }
};

Layout layout_of(const View& view, const std::string& host);
Companion look_at_companion(Wire& wire, const View& view, const Service& service);

}  // namespace banyan::deploy
