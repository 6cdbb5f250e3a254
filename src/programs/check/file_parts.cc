#include "programs/check/file_parts.h"

#include <algorithm>

#include <fmt/format.h>

namespace banyan::check {

constexpr std::size_t kPieceBytes = 256 << 10;

Result<> read_pieces(Files& files, const std::string& path, std::uint64_t begin,
                     const std::function<Result<bool>(Bytes)>& take) {
  TRY(const std::unique_ptr<File> file, files.open_read(path));
  TRY_DO(file->seek(begin));
  std::string piece(kPieceBytes, '\0');
  while (true) {
    TRY(const std::size_t count, file->read(piece.data(), piece.size()));
    if (count == 0) return {};
    TRY(const bool wants_more, take(Bytes(piece).substr(0, count)));
    if (!wants_more) return {};
  }
}

Result<> copy_part(Files& files, const std::string& path, std::uint64_t begin, std::uint64_t end,
                   const std::string& to) {
  TRY(const std::unique_ptr<File> copy, files.create(to));
  std::uint64_t left = end - begin;
  Result<> copied = read_pieces(files, path, begin, [&](Bytes piece) -> Result<bool> {
    piece = piece.substr(0, left);
    left -= piece.size();
    TRY_DO(copy->write_all(piece));
    return left > 0;
  });
  if (!copied) return copied;
  if (left > 0) return fail(Errc::io, path + " became shorter while it was being copied");
  TRY_DO(copy->sync());
  return files.sync_directory(directory_of(to));
}

std::string free_name(Files& files, const std::string& path, Bytes what) {
  for (int number = 1;; ++number) {
    std::string name = fmt::format("{}.{}.{}", path, what, number);
    if (!files.exists(name)) return name;
  }
}

Result<std::string> cut_off(Files& files, const std::string& path, std::uint64_t size) {
  TRY(const std::unique_ptr<File> file, files.open_append(path));
  TRY(const std::uint64_t end, file->size());
  std::string kept = free_name(files, path, "cut");
  TRY_DO(copy_part(files, path, size, end, kept));
  TRY_DO(file->truncate(size));
  TRY_DO(file->sync());
  return kept;
}

Result<std::uint64_t> line_at(Files& files, const std::string& path, std::uint64_t begin,
                              std::uint64_t end) {
  std::uint64_t line = 1;
  std::uint64_t left = end - begin;
  if (left == 0) return line;
  TRY_DO(read_pieces(files, path, begin, [&](Bytes piece) -> Result<bool> {
    piece = piece.substr(0, left);
    line += static_cast<std::uint64_t>(std::ranges::count(piece, '\n'));
    left -= piece.size();
    return left > 0;
  }));
  return line;
}

}  // namespace banyan::check
