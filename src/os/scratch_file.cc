#include "os/scratch_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/check.h"
#include "os/descriptor.h"

namespace banyan::os {
namespace {

class KernelScratchFile final : public ScratchFile {
 public:
  KernelScratchFile(Descriptor descriptor, bool is_direct)
      : descriptor_(std::move(descriptor)), is_direct_(is_direct) {}

  Result<> write_at(std::uint64_t offset, std::span<const Block> blocks) override {
    CHECK(offset % kBlockBytes == 0);
    Bytes rest(blocks.front().bytes, blocks.size_bytes());
    for (auto at = static_cast<off_t>(offset); !rest.empty();) {
      const ssize_t count = ::pwrite(descriptor_.get(), rest.data(), rest.size(), at);
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return io_error("write", errno);
      rest.remove_prefix(static_cast<std::size_t>(count));
      at += count;
    }
    // The kernel drops only pages that have been written.
    if (!is_direct_ && ::fdatasync(descriptor_.get()) != 0) return io_error("fdatasync", errno);
    drop_pages(offset, blocks.size_bytes());
    return {};
  }

  Result<> read_at(std::uint64_t offset, std::span<char> to) override {
    const std::size_t skipped = offset % kBlockBytes;
    const std::size_t count = blocks_for(skipped + to.size());
    std::array<Block, 4> few;
    const auto many = count > few.size() ? std::make_unique_for_overwrite<Block[]>(count) : nullptr;
    const std::span<Block> blocks(many != nullptr ? many.get() : few.data(), count);
    TRY_DO(read_blocks(offset - skipped, blocks));
    std::ranges::copy(Bytes(blocks.front().bytes, blocks.size_bytes()).substr(skipped, to.size()),
                      to.data());
    drop_pages(offset - skipped, blocks.size_bytes());
    return {};
  }

  int direct_descriptor() const override { return is_direct_ ? descriptor_.get() : -1; }

 private:
  Result<> read_blocks(std::uint64_t offset, std::span<Block> blocks) {
    std::span<char> rest(blocks.front().bytes, blocks.size_bytes());
    for (auto at = static_cast<off_t>(offset); !rest.empty();) {
      const ssize_t count = ::pread(descriptor_.get(), rest.data(), rest.size(), at);
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return io_error("read", errno);
      if (count == 0) return fail(Errc::io, "the file is shorter than what was written to it");
      rest = rest.subspan(static_cast<std::size_t>(count));
      at += count;
    }
    return {};
  }

  void drop_pages(std::uint64_t offset, std::size_t bytes) {
    if (is_direct_) return;
    (void)::posix_fadvise(descriptor_.get(), static_cast<off_t>(offset), static_cast<off_t>(bytes),
                          POSIX_FADV_DONTNEED);
  }

  const Descriptor descriptor_;
  const bool is_direct_;
};

}  // namespace

Result<std::unique_ptr<ScratchFile>> create_scratch_file(const std::string& directory,
                                                         std::uint64_t expected_bytes) {
  std::string path = directory + "/temp-values-XXXXXX";
  Descriptor file(::mkostemp(path.data(), O_CLOEXEC));
  if (!file.is_open()) return io_error("create a file in", directory, errno);
  if (::unlink(path.c_str()) != 0) return io_error("remove", path, errno);
  const bool is_direct = ::fcntl(file.get(), F_SETFL, O_DIRECT) == 0;
  if (!is_direct) (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_RANDOM);
  // A write that extends a file would keep the readers of that file waiting.
  (void)::fallocate(file.get(), 0, 0, static_cast<off_t>(expected_bytes));
  return std::make_unique<KernelScratchFile>(std::move(file), is_direct);
}

}  // namespace banyan::os
