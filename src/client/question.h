// Question: receives the replies to a Router's internal commands (see asker.h), and then deletes
// itself.
//
// Threads   Only the event loop's thread.
#pragma once

#include "base/check.h"
#include "client/asker.h"
#include "client/request.h"

namespace banyan::client {

class Question final : public Answer {
 public:
  Question(std::size_t replies, Asker::OnAnswers on_answers)
      : replies_(replies), on_answers_(std::move(on_answers)) {}

  void on_reply(Bytes replies) override {
    const std::unique_ptr<Question> self(this);
    std::vector<resp::Value> values;
    if (const Result<> parsed = resp::ReplyParser().feed(replies, values); !parsed)
      return on_answers_(std::unexpected(parsed.error()));
    CHECK(values.size() == replies_);
    on_answers_(std::move(values));
  }
  void on_failure(const Failure& failure) override {
    const std::unique_ptr<Question> self(this);
    on_answers_(std::unexpected(failure.error));
  }

 private:
  const std::size_t replies_;
  Asker::OnAnswers on_answers_;
};

}  // namespace banyan::client
