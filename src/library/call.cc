#include "library/call.h"

namespace banyan::library {

using v1::detail::Outcome;

Outcome Call::outcome() const {
  if (failure_) return {{}, nullptr, to_error(*failure_)};
  Node& root = storage_->root;
  Bytes rest = storage_->bytes;
  // The outcome may be requested more than once, by one thread at a time, so it is parsed only
  // once.
  if (root.kind == v1::Kind::nil && storage_->lists.empty() && !storage_->build(rest, root))
    return {{}, nullptr, v1::Error(v1::Code::shape, "the reply is not valid", true)};
  if (root.kind == v1::Kind::error) return {{}, nullptr, to_error(root)};
  return {storage_, &root, {}};
}

Outcome inherited_outcome() {
  return {{},
          nullptr,
          v1::Error(v1::Code::closed,
                    "the call was started by the parent process and cannot be used after fork()",
                    true)};
}

Outcome run_and_wait(Engine& engine, std::span<const Bytes> words,
                     const client::CallOptions& options, std::optional<client::Place> place) {
  Call call(engine);
  Engine::Lock lock = engine.enter();
  client::Router& router = engine.router();
  if (place) {
    client::Command command = client::make_command(router, words, options);
    command.place = *place;
    router.start(std::move(command), call);
  } else {
    client::run_command(router, words, options, call);
  }
  engine.await(call, lock);
  return call.outcome();
}

}  // namespace banyan::library
