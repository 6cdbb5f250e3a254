#include "programs/dashboard/core/watched_change.h"

#include <memory>

namespace banyan::dashboard {
namespace {

class Watcher final : public std::enable_shared_from_this<Watcher> {
 public:
  Watcher(Caller& caller, WatchedChange change) : caller_(caller), change_(std::move(change)) {
    change_.home.server = caller_.open_session(change_.home.server);
  }

  void watch() {
    if (++attempts_ > kWatchAttemptsMax) return change_.on_end(fail(std::string(kKeyChanged)));
    client::Words words = {"WATCH", change_.key};
    if (change_.needs_guard && change_.home.map_version)
      words.emplace_back(topology::SlotMap::kKey);  // read_page() checks its version
    ask({words}, [this](const Replies& replies) {
      if (has_failed(replies[0])) return;
      read_page(caller_,
                {.home = change_.home,
                 .key = change_.key,
                 .is_watched = true,
                 .is_careful = change_.is_careful},
                [self = shared_from_this()](Result<Page> page) { self->compare(std::move(page)); });
    });
  }

 private:
  using Replies = std::vector<resp::Value>;

  void ask(const std::vector<client::Words>& commands, std::function<void(const Replies&)> next) {
    caller_.call_at(
        change_.home.server, commands,
        [self = shared_from_this(), next = std::move(next)](const Result<Replies>& replies) {
          replies ? next(*replies) : self->change_.on_end(std::unexpected(replies.error()));
        });
  }

  bool has_failed(const resp::Value& reply) const {
    const Result<> checked = check_reply(reply);
    if (!checked) change_.on_end(std::unexpected(checked.error()));
    return !checked;
  }

  void compare(Result<Page> page) {
    if (!page) return change_.on_end(std::unexpected(page.error()));
    if (!change_.is_as_seen(*page)) return change_.on_end(std::optional(*std::move(page)));
    // If MULTI were refused within one pipeline, the change would run unprotected.
    ask({{"MULTI"}}, [this](const Replies& replies) {
      if (!has_failed(replies[0])) commit();
    });
  }

  void commit() {
    ask({change_.change, {"EXEC"}}, [this](const Replies& replies) {
      if (change_.frees_memory && replies[0].text.starts_with("OOM "))
        return ask({change_.change}, [this](const Replies& alone) { on_result(alone[0]); });
      if (has_failed(replies[0]) || has_failed(replies[1])) return;
      replies[1].items.empty() ? watch() : on_result(replies[1].items[0]);
    });
  }

  void on_result(const resp::Value& reply) const {
    if (has_failed(reply)) return;
    if (reply == resp::Value::of_integer(0)) return change_.on_end(fail(std::string(kKeyChanged)));
    change_.on_end(std::optional<Page>());
  }

  Caller& caller_;
  WatchedChange change_;
  int attempts_ = 0;
};

}  // namespace

void run_watched(Caller& caller, WatchedChange change) {
  std::make_shared<Watcher>(caller, std::move(change))->watch();
}

}  // namespace banyan::dashboard
