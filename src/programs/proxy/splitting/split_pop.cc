#include "programs/proxy/splitting/split_pop.h"

#include <algorithm>
#include <array>
#include <utility>

#include "programs/proxy/core/receipt_choice.h"
#include "programs/proxy/core/reply_text.h"
#include "programs/proxy/splitting/split_call.h"
#include "programs/proxy/splitting/split_wait.h"

namespace banyan::proxy {
namespace {

// The words of a pop, from which the attempt for each of its keys is made.
class PopWords {
 public:
  PopWords(const Request& request, std::span<const std::size_t> keys) : key_at_(keys.front()) {
    for (const std::size_t key : keys) keys_.emplace_back(request.words[key]);
    attempt_.assign(request.words.begin(), request.words.begin() + std::ptrdiff_t(key_at_) + 1);
    for (const Bytes word : request.words.subspan(keys.back() + 1)) attempt_.emplace_back(word);
    if (request.facts->count_at != 0) attempt_[request.facts->count_at] = "1";
    // A server may round 0.001 down to 0, which means no timeout. It refuses an attempt that has
    // too few words to have one.
    if (const std::size_t at = find_timeout(*request.facts, attempt(0))) attempt_[at] = "0.002";
  }

  const std::vector<std::string>& keys() const { return keys_; }
  std::vector<Bytes> attempt(std::size_t key) const {
    std::vector<Bytes> words(attempt_.begin(), attempt_.end());
    words[key_at_] = keys_[key];
    return words;
  }

 private:
  const std::size_t key_at_;
  std::vector<std::string> keys_, attempt_;
};

class SplitPop final : public SplitCall {
 public:
  SplitPop(Client& client, const Request& request, std::span<const std::size_t> keys)
      : SplitCall(client, request, request.raw.size()), words_(request, keys) {}

  void attempt(std::size_t key) {
    run(make(words_.attempt(key)), [this, key](const Outcome& outcome) {
      if (outcome.failure) return report(outcome);
      const bool goes_on =
          is_null_reply(outcome.replies) && key + 1 < words_.keys().size() && is_awaited();
      goes_on ? attempt(key + 1) : reply(outcome.replies);
    });
  }

 private:
  const PopWords words_;
};

class SplitBlockingPop final : public SplitWait, private client::Answer {
 public:
  SplitBlockingPop(Client& client, const Request& request, std::span<const std::size_t> keys)
      : SplitWait(client, request),
        words_(request, keys),
        length_command_(request.facts->name.starts_with("bz") ? "ZCARD" : "LLEN") {}
  // CLIENT UNBLOCK may have cancelled an attempt that had already taken an element.
  ~SplitBlockingPop() override {
    if (identity_) owner().open_receipts.open(*identity_);
  }

 private:
  bool is_taking() const override { return identity_.has_value(); }

  bool has_open_receipt(std::size_t key) {
    if (owner().open_receipts.all().empty()) return false;
    const Access& access = owner().login().access();
    return owner().open_receipts.find(
               fingerprint(blocked().facts(), words_.attempt(key), access)) != nullptr;
  }

  void look(std::optional<std::size_t> ready) override {
    CHECK(unseen_.empty());
    // Without the lengths, being woken says nothing about a particular key.
    if (ready && !waits().is_refused(length_command_)) return attempt(*ready);
    has_missed_key_ = false;
    for (std::size_t key = words_.keys().size(); key-- > 0;) unseen_.push_back(key);
    std::ranges::stable_partition(unseen_, [this](auto key) { return !has_open_receipt(key); });
    go_on();
  }

  void go_on() {
    if (!unseen_.empty()) {
      key_ = unseen_.back();
      unseen_.pop_back();
      if (waits().is_refused(length_command_)) return attempt(key_);
      const std::array<Bytes, 2> words = {length_command_, words_.keys()[key_]};
      return note_sent(router().start(make(words, kShortestSearch), *this));
    }
    // Only an attempt shows whether the arguments are valid, and whether the user may pop.
    if (!has_attempted_ && empty_key_) return attempt(*empty_key_);
    std::vector<KeyWaits::Condition> conditions;
    for (const std::string& key : words_.keys())
      conditions.push_back(
          {{"B" + length_command_, key, KeyWaits::kSeconds}, {length_command_, key}});
    wait(conditions, has_missed_key_);
  }

  void attempt(std::size_t key) {
    const std::vector<Bytes> words = words_.attempt(key);
    has_attempted_ = true;
    attempt_began_ = router().now();
    identity_ = choose_receipt(owner(), blocked().facts(), words);
    receipt_ = encode_receipt(*identity_);
    client::Command command = make(words, kForever);
    command.is_resumable = true;
    note_sent(router().start(std::move(command), *this));
  }

  Bytes receipt() const override { return receipt_; }
  bool renew(std::string& /*bytes*/) override {
    return !is_recalled() &&
           router().now() < std::max(blocked().deadline(), attempt_began_ + kShortestSearch);
  }

  // After an error, the attempt finds out what the client has to be told.
  void on_length(Bytes length) {
    waits().note_refusal(length_command_, length);
    if (length != ":0\r\n" || has_open_receipt(key_)) return attempt(key_);
    empty_key_ = key_;
    go_on();
  }

  void on_reply(Bytes encoded) override {
    if (!identity_) return on_length(encoded);
    const OpenReceipts::Receipt used = *std::exchange(identity_, std::nullopt);
    // A server that refuses a command has not looked for its receipt.
    if (!encoded.starts_with('-')) owner().open_receipts.close(used.fingerprint);
    if (!is_null_reply(encoded)) return reply(encoded);
    is_recalled() ? put_back() : go_on();
  }

  void on_failure(const client::Failure& failure) override {
    const std::optional<OpenReceipts::Receipt> used = std::exchange(identity_, std::nullopt);
    if (!used && failure.error.code() != Errc::custom) {
      has_missed_key_ = true;
      return go_on();
    }
    if (used && failure.may_have_run) owner().open_receipts.open(*used);
    if (is_recalled()) return put_back();
    if (failure.error.code() != Errc::timed_out) return report({.failure = failure});
    reply(null_array(owner().login().protocol()));
  }

  const PopWords words_;
  const std::string length_command_;
  // Keys are given by their positions in words_.keys().
  std::vector<std::size_t> unseen_;       // the next one is at the end
  std::size_t key_ = 0;                   // the one whose length was asked last
  std::optional<std::size_t> empty_key_;  // one whose server has answered
  bool has_attempted_ = false, has_missed_key_ = false;
  std::optional<OpenReceipts::Receipt> identity_;  // set while an attempt is in progress
  std::string receipt_;
  Instant attempt_began_{};
};

}  // namespace

void run_split_pop(Client& client, const Request& request, std::span<const std::size_t> keys) {
  (new SplitPop(client, request, keys))->attempt(0);
}

void run_split_blocking_pop(Client& client, const Request& request,
                            std::span<const std::size_t> keys) {
  if (SplitWait::admit(client, request, keys.size()))
    SplitWait::begin(std::make_unique<SplitBlockingPop>(client, request, keys), request);
}

}  // namespace banyan::proxy
