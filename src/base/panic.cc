#include "base/panic.h"

#include <cstdio>
#include <cstdlib>

#include "base/check.h"

namespace banyan {

// The only state of the process in this folder, as abort() itself is the process's.
static PanicHandler panic_handler;

void set_panic_handler(const PanicHandler& words) { panic_handler = words; }

void check_failed(const char* condition, const char* file, int line) {
  if (panic_handler.on_failed_check != nullptr) {
    panic_handler.on_failed_check(condition, file, line);
  } else {
    std::fprintf(stderr, "CHECK failed: %s (%s:%d)\n", condition, file, line);
  }
  std::abort();
}

void end_for_memory(std::size_t bytes_asked) {
  if (panic_handler.on_no_memory != nullptr) {
    panic_handler.on_no_memory(bytes_asked);
  } else {
    std::fprintf(stderr, "Out of memory: cannot allocate %zu bytes.\n", bytes_asked);
  }
  std::abort();
}

void end_for_lost_data(const std::string& text) {
  if (panic_handler.on_lost_data != nullptr) {
    panic_handler.on_lost_data(text);
  } else {
    std::fprintf(stderr, "%s\n", text.c_str());
  }
  std::_Exit(1);
}

}  // namespace banyan
