#include "commands/streams/stream_log.h"

namespace banyan::streams {

using namespace commands;
using values::StreamConsumer;
using values::StreamGroup;
using values::StreamIdText;
using values::StreamPending;

namespace {

class IntText {
 public:
  explicit IntText(std::int64_t value) : size_(write_int(room_, value)) {}
  Bytes text() const { return {room_, size_}; }

 private:
  IntegerText room_;
  std::size_t size_;
};

}  // namespace

StreamConsumer& seen_consumer(Call& call, const GroupName& name, StreamGroup& group,
                              Bytes consumer) {
  StreamConsumer* found = group.find_consumer(consumer);
  if (found == nullptr) {
    found = group.create_consumer(consumer, call.now());
    call.db.changed(name.key, EventKind::stream, "xgroup-createconsumer");
    call.effects().instead({"XGROUP", "CREATECONSUMER", name.key.text, name.group, consumer});
  }
  found->seen = call.now();
  return *found;
}

void PendingLog::claim(const StreamPending& pending) {
  call_.effects().changed();
  add({State::Verb::claim, pending.consumer, pending.delivered, pending.deliveries}, pending.id);
}

void PendingLog::release(const StreamPending& pending) {
  add({.verb = State::Verb::release, .deliveries = pending.deliveries}, pending.id);
}

void PendingLog::acknowledge(values::StreamId id) { add({State::Verb::acknowledge}, id); }

void PendingLog::add(const State& state, values::StreamId id) {
  if (state != state_) flush();
  state_ = state;
  ids_.add(StreamIdText(id).text());
  const std::size_t names_bytes = name_.key.text.size() + name_.group.size() +
                                  (state.consumer != nullptr ? state.consumer->name.size() : 0);
  if (call_.db.context().site != nullptr || ids_.is_full(names_bytes)) flush();
}

void PendingLog::flush() {
  if (ids_.size() == 0) return;
  const Bytes key = name_.key.text;
  const IntText deliveries(static_cast<std::int64_t>(state_.deliveries));
  switch (state_.verb) {
    case State::Verb::claim:
      return ids_.log({"XCLAIM", key, name_.group, state_.consumer->name, "0"},
                      {"TIME", IntText(state_.delivered).text(), "RETRYCOUNT", deliveries.text(),
                       "FORCE", "JUSTID", "LASTID", StreamIdText(group_.last_id).text()});
    case State::Verb::release:
      return ids_.log({"XNACK", key, name_.group, "FAIL", "IDS", std::to_string(ids_.size())},
                      {"RETRYCOUNT", deliveries.text(), "FORCE"});
    case State::Verb::acknowledge:
      return ids_.log({"XACK", key, name_.group});
  }
}

void log_group_id(Call& call, const GroupName& name, const StreamGroup& group) {
  call.effects().changed();
  call.effects().instead({"XGROUP", "SETID", name.key.text, name.group,
                          StreamIdText(group.last_id).text(), "ENTRIESREAD",
                          IntText(group.entries_read).text()});
}

}  // namespace banyan::streams
