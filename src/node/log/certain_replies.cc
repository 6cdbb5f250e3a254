#include "node/log/certain_replies.h"

#include "node/clients/worker.h"
#include "node/node.h"

namespace banyan::node {

void CertainReplies::begin() {
  certain_ = log::Offset();
  leads_ = true;
}

void CertainReplies::end() {
  if (!leads_.exchange(false)) return;
  ++terms_over_;
  for (Replies& replies : std::exchange(waiting_, {})) refuse(std::move(replies));
  // Wake the workers. One that slept through this change would attribute its next replies to the
  // term that has ended.
  for (const auto& worker : node_.workers()) worker->loop().post([] {});
}

// For linearizable reads, append a record after the read. A majority that confirms the record has
// accepted nothing from a later leader, which proves that this node was the leader when it read. A
// replica must not append anything, because its log is a copy of its primary's.
void CertainReplies::before_data_leave(Loop& loop) {
  if (leads_ && node_.settings().replication.linearizable_reads)
    node_.log().append({.time = loop.unix_ms()},
                       "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n");
}

Durability::Waits CertainReplies::before_replies(Loop& loop) {
  const Waits file = file_.is_on() ? file_.before_replies(loop) : Waits::none;
  return leads_ && certain_.load() < node_.log().next() ? Waits::all : file;
}

log::Offset CertainReplies::safe() const {
  const log::Offset on_disk = file_.is_on() ? file_.safe() : node_.log().next();
  return leads_ ? std::min(on_disk, certain_.load()) : on_disk;
}

void CertainReplies::when_safe(Loop& loop, Release release, bool are_writers) {
  if (!leads_) return file_.when_safe(loop, std::move(release), are_writers);
  node_.env().main_loop().post([this, terms_over = terms_over_.load(),
                                replies = Replies{node_.log().next(), loop.now(), &loop,
                                                  std::move(release), are_writers}]() mutable {
    const Worker::Inside inside(node_.main_worker());
    if (terms_over != terms_over_) return refuse(std::move(replies));
    if (certain_.load() >= replies.end) return this->release(std::move(replies));
    waiting_.push_back(std::move(replies));
  });
}

void CertainReplies::set_certain(log::Offset certain) {
  if (certain_.exchange(certain) == certain) return;
  std::vector<Replies> left;
  for (Replies& replies : std::exchange(waiting_, {}))
    replies.end <= certain ? release(std::move(replies)) : left.push_back(std::move(replies));
  waiting_ = std::move(left);
}

void CertainReplies::give_up_after(Duration timeout) {
  std::vector<Replies> left;
  for (Replies& replies : std::exchange(waiting_, {}))
    node_.main_worker().loop().now() - replies.since > timeout ? refuse(std::move(replies))
                                                               : left.push_back(std::move(replies));
  waiting_ = std::move(left);
}

// The replies may still have to wait for the append-only file.
void CertainReplies::release(Replies replies) {
  if (file_.is_on())
    return file_.when_safe(*replies.loop, std::move(replies.release), replies.are_writers);
  replies.loop->post([release = std::move(replies.release)]() mutable { release(true); });
}

void CertainReplies::refuse(Replies replies) {
  replies.loop->post([release = std::move(replies.release)]() mutable { release(false); });
}

}  // namespace banyan::node
