// banyan-server, and banyan-sentinel, which is a link to it.
#include "os/process.h"
#include "programs/server/run.h"

// What jemalloc takes from the kernel may be huge pages, where the process allows them (Service).
extern "C" {
const char* malloc_conf = "thp:always";
}

int main(int argc, char** argv) {
  banyan::os::allow_huge_pages(false);  // before any thread has touched its memory
  return banyan::server::run_program({argv, argv + argc});
}
