// Pages for unit tests and the simulator. They stay on the heap, and only report that they moved.
#pragma once

#include <vector>

#include "base/pages.h"

namespace banyan {

inline std::unique_ptr<Pages> make_test_pages(std::size_t size) {
  struct TestPages final : Pages {
    explicit TestPages(std::size_t size) : bytes(size) {}
    char* data() override { return bytes.data(); }
    Result<> move_to_disk(std::size_t, const std::string&, std::uint64_t) override { return {}; }
    void read_ahead() override {}
    void release() override {}

    std::vector<char> bytes;
  };
  return std::make_unique<TestPages>(size);
}

}  // namespace banyan
