// Console: what the checks need from outside: files, the time, and a person that reads and answers.
//
// Threads   None.
#pragma once

#include <functional>

#include <fmt/core.h>

#include "base/env.h"

namespace banyan::check {

struct Console {
  Files& files;
  UnixMs now = 0;
  std::function<void(Bytes)> print;     // whole lines, or the beginning of one
  std::function<bool()> is_answer_yes;  // reads what is typed behind a question

  template <class... Args>
  void say(fmt::format_string<Args...> format, Args&&... args) const {
    print(fmt::format(format, std::forward<Args>(args)...) + "\n");
  }
  // As Redis's programs ask.
  bool may_continue() const {
    print("Continue? [y/N]: ");
    return is_answer_yes();
  }
};

}  // namespace banyan::check
