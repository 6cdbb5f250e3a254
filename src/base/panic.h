// The last words of a process that cannot go on: a failed CHECK, and memory that is not there.
//
// Threads   Any. set_panic_handler(): once, while the process starts.
// Failure   These are it: after the last words the process aborts. Without set_panic_handler() they
//           go to standard error.
#pragma once

#include <cstddef>
#include <string>

namespace banyan {

struct PanicHandler {
  void (*on_failed_check)(const char* condition, const char* file, int line) = nullptr;
  void (*on_no_memory)(std::size_t bytes_asked) = nullptr;  // 0: unknown
  void (*on_lost_data)(const std::string& text) = nullptr;
};
void set_panic_handler(const PanicHandler& words);

[[noreturn]] void end_for_memory(std::size_t bytes_asked);
// A disk has lost data that are needed now. That is no bug, so the process exits with status 1.
[[noreturn]] void end_for_lost_data(const std::string& text);

// For what malloc() and realloc() gave.
inline void require_memory(const void* block, std::size_t bytes_asked) {
  if (block == nullptr) [[unlikely]]
    end_for_memory(bytes_asked);
}

}  // namespace banyan
