#include "os/slab_mover.h"

#include <cstring>

// Null where the program is not linked with jemalloc.
extern "C" {
[[gnu::weak]] int mallctlnametomib(const char*, std::size_t*, std::size_t*);
[[gnu::weak]] int mallctlbymib(const std::size_t*, std::size_t, void*, std::size_t*, void*,
                               std::size_t);
[[gnu::weak]] void* mallocx(std::size_t, int);
[[gnu::weak]] void sdallocx(void*, std::size_t, int);
}

namespace banyan::os {
namespace {

// The answer of "experimental.utilization.query". Counts are in blocks.
struct Utilization {
  std::uintptr_t filling = 0;  // the slab that the bin's next block comes from
  std::size_t free = 0, all = 0, slab_bytes = 0;
  std::size_t bin_free = 0, bin_all = 0;
};

// MALLOCX_TCACHE_NONE and MALLOCX_ARENA(). The thread's cache would hand the old place out again.
constexpr int kWithoutCache = 1 << 8;
int in_arena(unsigned arena) { return static_cast<int>((arena + 1) << 20); }

template <std::size_t kLength>
bool translate(const char* name, std::array<std::size_t, kLength>& mib) {
  std::size_t length = kLength;
  return mallctlnametomib(name, mib.data(), &length) == 0 && length == kLength;
}

template <std::size_t kLength, class Answer>
bool ask_about(void* block, const std::array<std::size_t, kLength>& mib, Answer& answer) {
  std::size_t size = sizeof answer;
  return mallctlbymib(mib.data(), kLength, &answer, &size, &block, sizeof block) == 0;
}

bool is_worth_moving(const void* block, const Utilization& slab) {
  constexpr std::size_t kNegligible = 32;  // one free block in so many
  const bool is_being_filled =
      reinterpret_cast<std::uintptr_t>(block) - slab.filling < slab.slab_bytes;
  const bool can_free_a_slab = slab.bin_free >= slab.all;
  return slab.free * kNegligible > slab.all && can_free_a_slab && !is_being_filled;
}

}  // namespace

std::unique_ptr<SlabMover> SlabMover::make() {
  auto mover = std::make_unique<SlabMover>();
  if (!mallctlnametomib || !translate("experimental.utilization.query", mover->utilization_) ||
      !translate("arenas.lookup", mover->arena_))
    return nullptr;
  return mover;
}

void* SlabMover::move(void* block) {
  Utilization slab;
  unsigned arena = 0;
  if (!ask_about(block, utilization_, slab) || !is_worth_moving(block, slab) ||
      !ask_about(block, arena_, arena))
    return nullptr;
  const std::size_t bytes = slab.slab_bytes / slab.all;  // a slab has no bytes to spare
  void* const moved = mallocx(bytes, kWithoutCache | in_arena(arena));
  if (moved == nullptr) return nullptr;
  std::memcpy(moved, block, bytes);
  sdallocx(block, bytes, kWithoutCache);
  return moved;
}

}  // namespace banyan::os
