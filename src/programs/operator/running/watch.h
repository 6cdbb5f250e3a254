// Watch: reports each change of the objects of one kind. It receives only their metadata.
//
// Invariants   While is_on() is true, the watch reports each change, at the latest when a dead
//              connection has run into its deadline. Whenever is_on() changes, the watch reports a
//              change of all objects.
// Threads      It runs on the loop's thread, but any thread may call is_on().
// Failure      It logs a new cause once, and tries again after a pause that grows.
#pragma once

#include <atomic>

#include "programs/operator/inventory.h"
#include "programs/operator/running/connection.h"

namespace banyan::kubernetes {

class Watch {
 public:
  // `object` is null if any object of the kind may have changed.
  using OnChange = std::function<void(const Kind& kind, const Object& object, bool is_edit)>;

  // A watch must not be destroyed while the loop runs.
  Watch(Loop& loop, ApiConnection& connection, const Kind& kind, std::string space,
        OnChange on_change, Log log);

  const Kind& kind() const { return kind_; }
  bool is_on() const { return is_on_; }

 private:
  HttpRequest request_for(Bytes form, Bytes query) const;
  void find_version();
  void follow();
  void take_piece(Bytes piece);
  void take_event(Bytes line);
  void turn(bool is_on);
  void begin_again(const std::string& cause);

  Loop& loop_;
  ApiConnection& connection_;
  const Kind& kind_;
  const std::string space_;
  const OnChange on_change_;
  const Log log_;
  std::atomic<bool> is_on_ = false;
  std::string version_;  // of the last event; empty after an error in the stream
  std::string line_;     // what has arrived of the next event
  std::string cause_;
  Duration pause_{};
};

}  // namespace banyan::kubernetes
