#include "programs/backup/restoring/overflow.h"

#include <fmt/core.h>
#include <openssl/evp.h>

#include <bit>

#include "commands/cold_record.h"
#include "os/process.h"

namespace banyan::backup {
namespace {

constexpr std::size_t kBufferBytes = 1024UL * 1024;
constexpr std::uint32_t kSegmentBytes = 256U * 1024 * 1024;

// AES in counter mode. Each file has its own key, and no place in it is written twice.
class EncryptedScratch final : public ScratchFile {
 public:
  explicit EncryptedScratch(std::unique_ptr<ScratchFile> file) : file_(std::move(file)) {
    os::fill_random({reinterpret_cast<char*>(key_.data()), key_.size()});
  }

  Result<> write_at(std::uint64_t offset, std::span<const Block> blocks) override {
    std::vector<Block> copy(std::from_range, blocks);
    apply_cipher(offset, {reinterpret_cast<char*>(copy.data()), blocks.size_bytes()});
    return file_->write_at(offset, copy);
  }
  Result<> read_at(std::uint64_t offset, std::span<char> to) override {
    TRY_DO(file_->read_at(offset, to));
    apply_cipher(offset, to);
    return {};
  }

 private:
  void apply_cipher(std::uint64_t offset, std::span<char> text) const {
    constexpr std::size_t kBytes = 16;
    std::array<unsigned char, kBytes> counter{}, skipped{};
    store_to(reinterpret_cast<char*>(counter.data()) + 8, std::byteswap(offset / kBytes));
    const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(
        EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
    CHECK(EVP_EncryptInit_ex(cipher.get(), EVP_aes_256_ctr(), nullptr, key_.data(),
                             counter.data()) == 1);
    const auto apply = [&](unsigned char* bytes, std::size_t size) {
      int done = 0;
      CHECK(EVP_EncryptUpdate(cipher.get(), bytes, &done, bytes, static_cast<int>(size)) == 1);
    };
    apply(skipped.data(), offset % kBytes);
    apply(reinterpret_cast<unsigned char*>(text.data()), text.size());
  }

  const std::unique_ptr<ScratchFile> file_;
  std::array<unsigned char, 32> key_{};
};

}  // namespace

void Overflow::note_key(unsigned database, const store::Key& key) {
  constexpr std::size_t kValueSamples = 4, kNoteBytes = 100;
  if (settings_.files == nullptr || (is_full_ && !noted_.emplace(database, key.text).second))
    return;
  if (const store::Table::Slot slot = keyspace_.table(database, key).find(key.text, key.hash))
    bytes_ += std::min(slot.entry()->memory_bytes(kValueSamples), commands::kColdBytesMax);
  bytes_ += kNoteBytes;
}

Result<> Overflow::note_input(std::size_t bytes) {
  constexpr std::uint64_t kStepBytesMax = 32UL * 1024 * 1024;
  bytes_ += bytes;
  if (settings_.files == nullptr || bytes_ < std::min(settings_.memory_bytes / 16, kStepBytesMax))
    return {};
  bytes_ = 0;
  is_full_ = is_full_ ||
             os::process_stats(os::thread_id()).allocator_allocated_bytes >= settings_.memory_bytes;
  if (Result<> spilled = spill_noted(); !spilled)
    return fail(Errc::io, fmt::format("the data do not fit into the memory, and {} cannot take "
                                      "the rest: {}",
                                      settings_.directory, spilled.error().text()));
  return {};
}

Result<> Overflow::spill_noted() {
  std::string record;
  for (const auto& [database, name] : std::exchange(noted_, {})) {
    const store::Key key = keyspace_.key(name);
    store::Table& table = keyspace_.table(database, key);
    const store::Table::Slot slot = table.find(key.text, key.hash);
    if (!slot || !commands::may_go_cold(*slot.entry())) continue;
    if (!segment_) segment_ = store::ColdSegment::make(segments_made_++, totals_);
    const store::Entry& entry = *slot.entry();
    record.clear();
    commands::append_cold_record(record, entry);
    const store::ColdValue value{(*segment_)->append(record, kBufferBytes), entry.type(),
                                 entry.encoding()};
    table.exchange(slot, store::Entry::make_stub(name, value, entry.expiry()));
    TRY_DO(write_buffers());
  }
  return {};
}

// The stubs keep a full segment, which ends with the last of them.
Result<> Overflow::write_buffers() {
  store::ColdSegment& segment = **segment_;
  const bool is_full = segment.size() >= kSegmentBytes;
  if (is_full) segment.close_buffer();
  while (segment.has_closed_buffer())
    TRY_DO(segment.write_buffer([this]() -> Result<std::unique_ptr<ScratchFile>> {
      TRY(std::unique_ptr<ScratchFile> file,
          settings_.files->create_scratch(settings_.directory, 0));
      return std::make_unique<EncryptedScratch>(std::move(file));
    }));
  if (is_full) segment_.reset();
  return {};
}

}  // namespace banyan::backup
