#include "programs/proxy/commands/blocking_commands.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>

#include "base/check.h"
#include "base/number.h"
#include "programs/proxy/core/forwarding.h"
#include "programs/proxy/core/reply_text.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

// A server may round a shorter timeout down to 0, which means no timeout.
constexpr Duration kShortestWait = 10ms;
// However short its timeout is, a command gets this much time to reach a server and check its keys.
constexpr Duration kShortestSearch = 1s;
constexpr Duration kFirstRecallPause = 10ms;

// Returns a hash that is equal for commands that can be given each other's reply. The timeout does
// not matter, and neither does the order of the keys of a pop, which job queues change from one
// call to the next.
std::uint64_t fingerprint(const client::CommandFacts& facts, Words words, const Access& access) {
  std::vector<Bytes> parts(words.begin(), words.end());
  parts[0] = facts.name;
  parts[find_timeout(facts, words)] = {};
  if (!facts.name.starts_with("blmove") && facts.name != "brpoplpush" &&
      facts.name != "xreadgroup") {
    std::vector<std::size_t> keys;  // they are adjacent
    find_keys(facts, words, keys);
    if (!keys.empty()) std::ranges::sort(std::span(parts).subspan(keys[0], keys.size()));
  }
  std::string text = fmt::format("{} {} ", access.protocol, access.database);
  resp::append_command(text, parts);
  return std::hash<std::string>()(text);
}

class BlockingCall final : public Client::Wait, private client::Answer {
 public:
  BlockingCall(Client& client, PendingReply& pending, const Request& request, client::Place place)
      : client_(client),
        pending_(pending),
        facts_(*request.facts),
        words_(request.words.begin(), request.words.end()),
        timeout_at_(find_timeout(facts_, request.words)),
        place_(place),
        ring_changes_(client.login().router().ring_changes()),
        options_(call_options(client, {.words = request.words, .raw = {}, .facts = &facts_})),
        began_(now()) {
    const double length = parse_double(words_[timeout_at_]).value_or(0);
    const double us = length * (reads_streams() ? 1e3 : 1e6);
    if (us > 0 && us < static_cast<double>(kForever.count()))
      deadline_ = began_ + Duration(static_cast<std::int64_t>(us));
    if (!facts_.is_readonly) choose_receipt(request);
  }

  // The id $ would skip the entries that arrive between two attempts, so it is replaced by the id
  // of the last entry.
  void start() {
    std::vector<std::size_t> keys;
    if (facts_.name == "xread") find_keys(facts_, words(), keys);
    client::Command lookup{.place = place_, .is_readonly = true, .timeout = kShortestSearch};
    for (const std::size_t key : keys) {
      if (words_[key + keys.size()] != "$") continue;
      unknown_ids_.push_back(key + keys.size());
      resp::append_command(lookup.bytes, {"XREVRANGE", words_[key], "+", "-", "COUNT", "1"});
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
  bool reads_streams() const { return !facts_.keyword.empty(); }
  std::vector<Bytes> words() const { return {words_.begin(), words_.end()}; }
  const KeyPrefix* prefix() const { return client_.login().backend().prefix.get(); }

  void choose_receipt(const Request& request) {
    constexpr std::size_t kRunIdDigits = 16;
    WorkerContext& worker = client_.worker();
    const std::uint64_t own = fingerprint(facts_, request.words, client_.login().access());
    if (const OpenReceipts::Receipt* const open = client_.open_receipts.find(own)) {
      identity_ = *open;
    } else {
      const Bytes run_id = Bytes(worker.common().run_id).substr(0, kRunIdDigits);
      identity_ = {
          .fingerprint = own,
          .caller = client_.open_receipts.next_caller(fmt::format("{}:{}", run_id, client_.id())),
          .number = worker.next_receipt_number()};
    }
    resp::append_command(receipt_,
                         {"CLIENT", "RECEIPT", identity_.caller, std::to_string(identity_.number)});
  }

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

  void set_time_left() {
    if (deadline_ == Instant::max()) return;
    const std::int64_t ms = std::max(deadline_ - now(), kShortestWait) / 1ms + 1;
    words_[timeout_at_] =
        reads_streams() ? std::to_string(ms) : fmt::format("{}.{:03}", ms / 1000, ms % 1000);
  }

  bool renew(std::string& bytes) override {
    if (is_recalled_ || now() >= std::max(deadline_, began_ + kShortestSearch)) return false;
    set_time_left();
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
      words_[unknown_ids_[i]] =
          entries.empty() || entries[0].items.empty() ? "0-0" : entries[0].items[0].text;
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
    set_time_left();
    std::vector<Bytes> said = words();
    std::vector<std::size_t> keys;
    if (prefix() != nullptr) find_keys(facts_, said, keys);
    for (const std::size_t key : keys) said[key].remove_prefix(prefix()->text().size());
    std::string request;
    resp::append_command(request, said);
    client_.input().put_back(request);
    if (pending_.is_silent && client_.replies().mode() == ReplyMode::on)
      client_.replies().set_mode(ReplyMode::skip);
    pending_.is_silent = true;
    pending_.on_reply(kOkReply);
  }

  Client& client_;
  PendingReply& pending_;
  const client::CommandFacts& facts_;
  std::vector<std::string> words_;
  const std::size_t timeout_at_;  // the index of the timeout in `words_`
  const client::Place place_;
  const std::uint64_t ring_changes_;  // Router::ring_changes() when `place_` was found
  const client::CallOptions options_;
  const Instant began_;
  Instant deadline_ = Instant::max();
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
