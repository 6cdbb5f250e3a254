#include "programs/proxy/commands/blocking_commands.h"

#include <algorithm>

#include "base/check.h"
#include "programs/proxy/core/blocked_request.h"
#include "programs/proxy/core/forwarding.h"
#include "programs/proxy/core/receipt_choice.h"
#include "programs/proxy/core/reply_text.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

constexpr Duration kFirstRecallPause = 10ms;

class BlockingCall final : public Client::Wait, private client::Answer {
 public:
  BlockingCall(Client& client, PendingReply& pending, const Request& request, client::Place place)
      : client_(client),
        pending_(pending),
        facts_(*request.facts),
        request_(request, now()),
        place_(place),
        ring_changes_(client.login().router().ring_changes()),
        options_(call_options(client, {.words = request.words, .raw = {}, .facts = &facts_})),
        began_(now()) {
    if (facts_.is_readonly) return;
    identity_ = choose_receipt(client, facts_, request.words);
    receipt_ = encode_receipt(identity_);
  }

  // The id $ would skip the entries that arrive between two attempts, so it is replaced by the id
  // of the last entry.
  void start() {
    std::vector<std::size_t> keys;
    if (facts_.name == "xread") find_keys(facts_, words(), keys);
    client::Command lookup{.place = place_, .is_readonly = true, .timeout = kShortestSearch};
    for (const std::size_t key : keys) {
      if (request_.word(key + keys.size()) != "$") continue;
      unknown_ids_.push_back(key + keys.size());
      resp::append_command(lookup.bytes, {"XREVRANGE", request_.word(key), "+", "-", "COUNT", "1"});
    }
    if (unknown_ids_.empty()) return wait();
    lookup.replies = static_cast<std::uint32_t>(unknown_ids_.size());
    send(std::move(lookup));
  }

  void recall() override {
    if (!unknown_ids_.empty() || now() < next_recall_) return;
    is_recalled_ = true;
    next_recall_ = now() + recall_pause_;
    recall_pause_ *= 2;
    if (!facts_.is_readonly) return client_.login().router().interrupt(pending_.ticket);
    client_.login().router().cancel(pending_.ticket);
    put_back();
  }

  bool is_misplaced() const override {
    const client::Router& router = client_.login().router();
    if (router.ring_changes() == ring_changes_) return false;
    const Result<client::Place> place = find_place(router, facts_, words());
    return !place || *place != place_;
  }

 private:
  Instant now() const { return client_.worker().loop().now(); }
  std::vector<Bytes> words() const { return request_.words(); }
  const KeyPrefix* prefix() const { return client_.login().backend().prefix.get(); }

  Bytes receipt() const override { return receipt_; }

  void send(client::Command command) {
    client_.replies().mark_as_blocked(pending_,
                                      client_.login().router().start(std::move(command), *this));
  }

  void wait() {
    unknown_ids_.clear();
    client::Command command = make_command(client_.login().router(), &facts_, words(), options_);
    command.timeout = kForever;
    command.is_resumable = true;
    send(std::move(command));
  }

  bool renew(std::string& bytes) override {
    if (is_recalled_ || now() >= std::max(request_.deadline(), began_ + kShortestSearch))
      return false;
    request_.set_time_left(now());
    bytes.clear();
    resp::append_command(bytes, words());
    return true;
  }

  void learn_ids(Bytes replies) {
    std::vector<resp::Value> ranges;
    (void)resp::ReplyParser().feed(replies, ranges);
    for (std::size_t i = 0; i < std::min(ranges.size(), unknown_ids_.size()); ++i) {
      if (ranges[i].kind != resp::Value::Kind::array) continue;
      const std::vector<resp::Value>& entries = ranges[i].items;
      const bool is_empty = entries.empty() || entries[0].items.empty();
      request_.set_word(unknown_ids_[i], is_empty ? "0-0" : Bytes(entries[0].items[0].text));
    }
  }

  void on_reply(Bytes reply) override {
    if (!unknown_ids_.empty()) {
      learn_ids(reply);
      return wait();
    }
    const auto self = std::move(client_.wait);
    // A server that refuses a command has not looked for its receipt.
    if (!reply.starts_with('-')) client_.open_receipts.close(identity_.fingerprint);
    if (prefix() == nullptr) return pending_.on_reply(reply);
    pending_.on_reply(prefix()->remove_from(reply, find_key_names(&facts_)));
  }

  void on_failure(const client::Failure& failure) override {
    if (!unknown_ids_.empty()) return wait();
    if (!facts_.is_readonly && failure.may_have_run) client_.open_receipts.open(identity_);
    if (is_recalled_) return put_back();
    const auto self = std::move(client_.wait);
    if (failure.error.code() != Errc::timed_out) return pending_.on_failure(failure);
    pending_.on_reply(null_array(client_.login().protocol()));
  }

  void put_back() {
    const auto self = std::move(client_.wait);
    request_.put_back(client_, pending_);
  }

  Client& client_;
  PendingReply& pending_;
  const client::CommandFacts& facts_;
  BlockedRequest request_;
  const client::Place place_;
  const std::uint64_t ring_changes_;  // Router::ring_changes() when `place_` was found
  const client::CallOptions options_;
  const Instant began_;
  std::vector<std::size_t> unknown_ids_;  // the indexes of the ids being looked up
  OpenReceipts::Receipt identity_;
  std::string receipt_;  // the CLIENT RECEIPT command; empty for a read
  bool is_recalled_ = false;
  Instant next_recall_{};
  Duration recall_pause_ = kFirstRecallPause;
};

}  // namespace

void forward_blocking(Client& client, const Request& request) {
  ReplyQueue& replies = client.replies();
  CHECK(replies.is_empty() && client.wait == nullptr);
  if (client.input().has_ended()) return client.connection().end_later();
  PendingReply& reply = replies.begin();  // its request counts as memory of the client
  follow_write(client, reply, request.facts);
  replies.hold_up_later_requests();
  client::Router& router = client.login().router();
  const Result<client::Place> place = find_place(router, *request.facts, request.words);
  if (place && find_timeout(*request.facts, request.words) != 0) {
    auto call = std::make_unique<BlockingCall>(client, reply, request, *place);
    call->held_bytes = 2 * request.raw.size() + request.words.size() * sizeof(std::string);
    call->start();
    client.wait = std::move(call);
    return;
  }
  // The remaining commands wait for something other than keys, or have wrong arguments.
  client::CallOptions options = call_options(client, request);
  options.timeout = kForever;
  replies.mark_as_blocked(reply, run_command(router, request.facts, request.words, options, reply));
}

bool unblock(Client& client, bool is_error) {
  if (!client.replies().is_blocked()) return false;
  client.replies().unblock(is_error ? "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n"
                                    : null_array(client.login().protocol()));
  client.wait.reset();
  return true;
}

void recall_blocking(Client& client) {
  CHECK(client.replies().is_blocked());
  if (client.wait != nullptr) client.wait->recall();
}

}  // namespace banyan::proxy
