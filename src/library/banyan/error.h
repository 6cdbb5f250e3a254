// Error: describes why a call has returned no value.
//
// Threads   Any thread may use an Error. Copies share the same text.
#pragma once

#include <exception>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#define BANYAN_API __attribute__((visibility("default")))

namespace banyan::v1 {

enum class Code : int {
  server,   // the server replied with an error; prefix() returns its first word
  timeout,  // no reply arrived in time
  broken,   // the connection ended before the reply arrived
  refused,  // no server could be reached, or none accepts the login
  closed,   // the call was cancelled, or the client was closed
  shape,    // the reply cannot be converted to the requested type
  misuse,   // the call is invalid, for example a bad address or a command that needs another API
};

class BANYAN_API Error : public std::exception {
 public:
  Error(Code code, std::string text, bool may_have_run)
      : state_(std::make_shared<const State>(State{code, may_have_run, std::move(text)})) {}

  const char* what() const noexcept override { return state_->text.c_str(); }
  Code code() const noexcept { return state_->code; }
  // Returns the error code of a server error, such as "WRONGTYPE" or "ERR". Empty for other errors.
  std::string_view prefix() const noexcept {
    const std::string_view text = state_->text;
    return code() == Code::server ? text.substr(0, text.find(' ')) : std::string_view();
  }
  // If this returns false, the server has not run the command and never will.
  bool may_have_run() const noexcept { return state_->may_have_run; }

 private:
  struct State {
    Code code;
    bool may_have_run;
    std::string text;
  };
  std::shared_ptr<const State> state_;
};

}  // namespace banyan::v1
