#include "changes/file_writer.h"

#include <algorithm>

namespace banyan::changes {

Result<> FileWriter::open() {
  TRY(file_, files_.open_append(path_));
  // What cannot be cut is a pipe or a device. Standard output may be shared with others.
  const auto size = file_->size();
  is_regular_ = size && path_ != "/dev/stdout" && file_->truncate(*size).has_value();
  return is_regular_ ? drop_half_line() : Result<>();
}

Result<> FileWriter::write(const Lines& lines) {
  Result<> written = file_->write_all(lines.text);
  if (!written && is_regular_) TRY_DO(drop_half_line());
  return written;
}

// What a crash, or a full disk, has left behind the last whole line.
Result<> FileWriter::drop_half_line() {
  TRY(const std::uint64_t size, file_->size());
  TRY(const auto reader, files_.open_read(path_));
  constexpr std::uint64_t kPiece = 64UL * 1024;
  std::string piece;
  for (std::uint64_t end = size; end > 0;) {
    const std::uint64_t begin = end - std::min(end, kPiece);
    piece.resize(end - begin);
    TRY_DO(reader->seek(begin));
    std::size_t filled = 0;
    while (filled < piece.size()) {
      TRY(const std::size_t count, reader->read(piece.data() + filled, piece.size() - filled));
      if (count == 0) return fail(Errc::io, path_ + " has become shorter");
      filled += count;
    }
    const std::size_t line_end = piece.rfind('\n');
    if (line_end != std::string::npos) return file_->truncate(begin + line_end + 1);
    end = begin;
  }
  return file_->truncate(0);
}

}  // namespace banyan::changes
