#include "sim/kernel/fiber.h"

#include <sys/mman.h>

#include <array>
#include <cstdint>
#include <cstring>

#include "base/check.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/common_interface_defs.h>
#endif

// Saves what a call must preserve on the present stack, and the stack's place in *from; then goes
// on where `to` stands. There `argument` is what a function that begins finds as its first one.
extern "C" void banyan_sim_switch(void** from, void* to, void* argument);
asm(R"(
.text
.globl banyan_sim_switch
.type banyan_sim_switch, @function
banyan_sim_switch:
  pushq %rbp
  pushq %rbx
  pushq %r12
  pushq %r13
  pushq %r14
  pushq %r15
  movq %rsp, (%rdi)
  movq %rsi, %rsp
  movq %rdx, %rdi
  popq %r15
  popq %r14
  popq %r13
  popq %r12
  popq %rbx
  popq %rbp
  ret
.size banyan_sim_switch, .-banyan_sim_switch
)");

namespace banyan::sim {

namespace {

constexpr std::size_t kStackBytes = 1024 * 1024;  // of which what is never touched costs nothing
constexpr std::size_t kGuardBytes = 4096;         // below the stack: an overflow stops the process

}  // namespace

Fiber::Fiber() {
  void* const memory = ::mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE,
                              MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  CHECK(memory != MAP_FAILED);
  CHECK(::mprotect(memory, kGuardBytes, PROT_NONE) == 0);
  memory_ = static_cast<char*>(memory);
  // The frame that banyan_sim_switch() pops: six registers and the address to jump to. The last
  // word stands for a return address that is never used.
  const std::array<std::uintptr_t, 8> frame{
      0, 0, 0, 0, 0, 0, reinterpret_cast<std::uintptr_t>(&Fiber::enter), 0};
  own_ = memory_ + kStackBytes - sizeof frame;
  std::memcpy(own_, frame.data(), sizeof frame);
}

Fiber::~Fiber() {
  CHECK(!is_busy_);
  ::munmap(memory_, kStackBytes);
}

void Fiber::run(Task task) {
  CHECK(!is_busy_);
  task_ = std::move(task);
  is_busy_ = true;
  resume();
}

void Fiber::resume() {
#ifdef __SANITIZE_ADDRESS__
  void* fake_stack = nullptr;
  __sanitizer_start_switch_fiber(&fake_stack, memory_, kStackBytes);
#endif
  banyan_sim_switch(&outside_, own_, this);
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(fake_stack, nullptr, nullptr);
#endif
}

void Fiber::suspend() {
#ifdef __SANITIZE_ADDRESS__
  void* fake_stack = nullptr;
  __sanitizer_start_switch_fiber(&fake_stack, outside_bottom_, outside_bytes_);
#endif
  banyan_sim_switch(&own_, outside_, nullptr);
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(fake_stack, &outside_bottom_, &outside_bytes_);
#endif
}

void Fiber::enter(Fiber* fiber) {
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(nullptr, &fiber->outside_bottom_, &fiber->outside_bytes_);
#endif
  while (true) fiber->work();
}

void Fiber::work() {
  task_();
  task_ = nullptr;
  is_busy_ = false;
  suspend();
}

}  // namespace banyan::sim
