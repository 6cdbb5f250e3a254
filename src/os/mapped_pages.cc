#include "os/mapped_pages.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdlib>

#include <fmt/core.h>

#include "os/descriptor.h"

namespace banyan::os {
namespace {

std::atomic<std::size_t> blocks_on_disk = 0;

// Some file systems cannot create a file without a name. There the name is removed at once.
Result<Descriptor> create_unnamed(const std::string& directory) {
  Descriptor file(::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  if (file.is_open()) return file;
  std::string path = directory + "/temp-journal-XXXXXX";
  Descriptor named(::mkostemp(path.data(), O_CLOEXEC));
  if (!named.is_open()) return io_error("create a file in", directory, errno);
  ::unlink(path.c_str());
  return named;
}

Result<> check_room(int file, const std::string& directory, std::uint64_t wanted) {
  struct statvfs system{};
  if (::fstatvfs(file, &system) != 0) return io_error("examine", directory, errno);
  const std::uint64_t free = std::uint64_t{system.f_bavail} * system.f_frsize;
  if (free >= wanted) return {};
  return fail(Errc::io,
              fmt::format("{} has {} bytes free, and {} are needed", directory, free, wanted));
}

class MappedPages final : public Pages {
 public:
  MappedPages(char* data, std::size_t size) : data_(data), size_(size) {}
  MappedPages(const MappedPages&) = delete;
  MappedPages& operator=(const MappedPages&) = delete;
  ~MappedPages() override {
    ::munmap(data_, size_);
    if (moved_ != 0) --blocks_on_disk;
  }

  char* data() override { return data_; }

  Result<> move_to_disk(std::size_t size, const std::string& directory,
                        std::uint64_t reserve) override {
    if (size == 0) return {};
    TRY(const Descriptor file, create_unnamed(directory));
    TRY_DO(check_room(file.get(), directory, size + reserve));
    for (std::size_t done = 0; done < size;) {
      const ssize_t count = ::write(file.get(), data_ + done, size - done);
      if (count < 0 && errno != EINTR) return io_error("write a file in", directory, errno);
      if (count > 0) done += static_cast<std::size_t>(count);
    }
    // The kernel may drop the cached pages of a failed write, so its failure must be known first.
    if (::fdatasync(file.get()) != 0) return io_error("write a file in", directory, errno);
    // A failed mmap() with MAP_FIXED may leave a hole, so the file is first mapped elsewhere.
    void* const mapping = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file.get(), 0);
    if (mapping == MAP_FAILED) return io_error("map a file in", directory, errno);
    if (::mremap(mapping, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, data_) == MAP_FAILED) {
      const int error = errno;
      ::munmap(mapping, size);
      return io_error("map a file in", directory, error);
    }
    moved_ = size;
    ++blocks_on_disk;
    return {};
  }

  // One call reads no more than the device's setting for read-ahead, which is usually 128 KB.
  void read_ahead() override {
    constexpr std::size_t kBytesAtOnce = std::size_t{128} * 1024;
    for (std::size_t done = 0; done < moved_; done += kBytesAtOnce)
      ::madvise(data_ + done, std::min(kBytesAtOnce, moved_ - done), MADV_WILLNEED);
  }

  void release() override { ::madvise(data_, moved_, MADV_DONTNEED); }

 private:
  char* const data_;
  const std::size_t size_;
  std::atomic<std::size_t> moved_ = 0;
};

}  // namespace

std::unique_ptr<Pages> map_pages(std::size_t size) {
  void* const data =
      ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (data == MAP_FAILED) return nullptr;
  return std::make_unique<MappedPages>(static_cast<char*>(data), size);
}

bool has_pages_on_disk() { return blocks_on_disk != 0; }

}  // namespace banyan::os
