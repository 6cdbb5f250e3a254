// Programs that this process starts: scripts of people.
//
// Invariants   A program gets the three standard descriptors, the first of them empty, and of ours
//              the one in its Legacy alone; no blocked and no ignored signals.
// Threads      Any thread.
// Failure      Result, with the kernel's reason.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/host_services.h"

namespace banyan::os {

bool is_executable(const std::string& path);
// Returns the absolute path by which this program was started, without resolving symbolic links.
// When an upgrade switches such a link, the same path therefore starts the new release. Call this
// at the start: if a link has been switched already, it returns the path of the running file.
std::string invoked_path();
// A descriptor that a program gets, and the variable of its environment that holds its number
// there.
struct Legacy {
  int descriptor = -1;  // none
  std::string variable = {};
};

// The process's id. words[0] is the path of the program.
Result<std::int64_t> start_program(const std::vector<std::string>& words,
                                   const Legacy& legacy = {});
// Only after the program has ended, and only once: it is no child any more afterwards.
std::optional<ProgramEnd> take_program_end(std::int64_t process);
// From now on, what ends leaves nothing behind: take_program_end() will not know how it ended.
void forget_program_ends();
void kill_program(std::int64_t process);

}  // namespace banyan::os
