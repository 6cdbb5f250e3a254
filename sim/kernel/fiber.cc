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
#if defined(__x86_64__)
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
#else
// The link register is cleared, so that the frames of a function that begins here have an end.
asm(R"(
.text
.balign 4
.globl banyan_sim_switch
.type banyan_sim_switch, %function
banyan_sim_switch:
  sub sp, sp, #160
  stp x19, x20, [sp, #0]
  stp x21, x22, [sp, #16]
  stp x23, x24, [sp, #32]
  stp x25, x26, [sp, #48]
  stp x27, x28, [sp, #64]
  stp x29, x30, [sp, #80]
  stp d8, d9, [sp, #96]
  stp d10, d11, [sp, #112]
  stp d12, d13, [sp, #128]
  stp d14, d15, [sp, #144]
  mov x9, sp
  str x9, [x0]
  mov sp, x1
  mov x0, x2
  ldp x19, x20, [sp, #0]
  ldp x21, x22, [sp, #16]
  ldp x23, x24, [sp, #32]
  ldp x25, x26, [sp, #48]
  ldp x27, x28, [sp, #64]
  ldp x29, x30, [sp, #80]
  ldp d8, d9, [sp, #96]
  ldp d10, d11, [sp, #112]
  ldp d12, d13, [sp, #128]
  ldp d14, d15, [sp, #144]
  add sp, sp, #160
  mov x9, x30
  mov x30, xzr
  ret x9
.size banyan_sim_switch, .-banyan_sim_switch
)");
#endif

namespace banyan::sim {

namespace {

constexpr std::size_t kStackBytes = 1024 * 1024;  // of which what is never touched costs nothing
constexpr std::size_t kGuardBytes = 4096;         // below the stack: an overflow stops the process

// The frame that banyan_sim_switch() pops, and the place in it of the address to jump to.
#if defined(__x86_64__)
constexpr std::size_t kFrameWords = 8, kJumpWord = 6;  // the last is an unused return address
#else
constexpr std::size_t kFrameWords = 20, kJumpWord = 11;
#endif

}  // namespace

Fiber::Fiber() {
  void* const memory = ::mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE,
                              MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  CHECK(memory != MAP_FAILED);
  CHECK(::mprotect(memory, kGuardBytes, PROT_NONE) == 0);
  memory_ = static_cast<char*>(memory);
  std::array<std::uintptr_t, kFrameWords> frame{};
  frame[kJumpWord] = reinterpret_cast<std::uintptr_t>(&Fiber::enter);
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
