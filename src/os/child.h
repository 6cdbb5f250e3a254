// Child: a program that works for this process, and whose output this process reads.
//
// Invariants   Unlike a program from start_program(), a child is killed when the thread that has
//              started it ends, even by a crash. Its standard input is empty. It can read `secret`
//              from the file kSecretPath, which keeps the secret off its command line.
//              The output is kept in files in memory, so neither side ever waits for the other.
// Threads      One thread, which should be the main one.
// Failure      Result, with the kernel's reason. The owner must call take_program_end() for the
//              process, or it remains a zombie.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "os/descriptor.h"

namespace banyan::os {

class Child {
 public:
  static constexpr Bytes kSecretPath = "/dev/fd/3";

  // words[0] is the path of the program.
  static Result<Child> start(const std::vector<std::string>& words, Bytes secret);

  std::int64_t process() const { return process_; }
  // These append what the child has written since the last call to `text`.
  void read_output(std::string& text) { output_.read(text); }
  void read_errors(std::string& text) { errors_.read(text); }
  // Sends SIGTERM. The end of the process must not have been taken yet.
  void terminate() const;

 private:
  struct Capture {
    Descriptor file;
    std::int64_t offset = 0;

    void read(std::string& text);
  };

  std::int64_t process_ = 0;
  Capture output_, errors_;
};

}  // namespace banyan::os
