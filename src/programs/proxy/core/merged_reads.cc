#include "programs/proxy/core/merged_reads.h"

#include <functional>
#include <memory>
#include <utility>

namespace banyan::proxy {
namespace {

class SharedReply final : public client::Answer {
 public:
  SharedReply(client::Router& router, client::Command command, std::vector<PendingReply*> replies)
      : router_(router), command_(std::move(command)), replies_(std::move(replies)) {}

  // The copies of a large reply would all exist before any is sent, and their clients would be
  // disconnected for it. The others then ask by themselves, so that the server paces the replies.
  void on_reply(Bytes reply) override {
    constexpr std::size_t kLargeBytes = 16UZ * 1024, kCopiedBytesMax = 4UZ * 1024 * 1024;
    const std::unique_ptr<SharedReply> self(this);
    const bool is_large =
        reply.size() > kLargeBytes && reply.size() * replies_.size() > kCopiedBytesMax;
    for (PendingReply* const each : replies_)
      if (is_large && each != replies_.back() && each->is_awaited())
        router_.start(command_, *each);
      else
        each->on_reply(reply);
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<SharedReply> self(this);
    for (PendingReply* const each : replies_) each->on_failure(failure);
  }

 private:
  client::Router& router_;
  const client::Command command_;
  const std::vector<PendingReply*> replies_;  // that of the first client is the last
};

}  // namespace

void MergedReads::gather(client::Router& router, const Request& request,
                         const client::CallOptions& options, PendingReply& reply) {
  std::uint32_t& latest = latest_[std::hash<Bytes>()(request.raw) % latest_.size()];
  if (latest < count_) {
    Read& same = reads_[latest];
    // Each client of SRANDMEMBER and its like must get a choice of its own.
    if (same.router == &router && same.command.bytes == request.raw &&
        same.command.from == options.from && same.command.as_of == options.as_of &&
        !request.facts->name.contains("rand"))
      return same.others.push_back(&reply);
  }
  latest = static_cast<std::uint32_t>(count_);
  if (count_ == reads_.size()) reads_.emplace_back();
  Read& read = reads_[count_++];
  read.router = &router;
  read.first = &reply;
  client::Command& command = read.command;
  command.bytes = request.raw;
  command.place = router.has_one_group() ? 0 : router.place_of(request.words[1]);
  command.is_readonly = true;
  command.may_write = false;
  command.from = options.from;
  command.as_of = options.as_of;
  command.caching = options.caching;
  command.sender = options.sender;
  command.timeout = options.timeout;
}

void MergedReads::start_all() {
  for (Read& read : std::span(reads_).first(std::exchange(count_, 0))) {
    client::Answer* answer = read.first;
    if (!read.others.empty()) {
      read.others.push_back(read.first);
      answer = new SharedReply(*read.router, read.command, std::exchange(read.others, {}));
    }
    std::string buffer = read.router->take_buffer();
    read.router->start(std::exchange(read.command, {.bytes = std::move(buffer)}), *answer);
    read.first->release_later_requests();
  }
}

}  // namespace banyan::proxy
