#include "programs/backup/store/destination.h"

#include <fmt/core.h>

#include <deque>
#include <future>

namespace banyan::backup {

std::unexpected<Error> missing(Bytes name) {
  return fail(Errc::no_such_key, fmt::format("{} is missing", name), {.subject = name});
}

std::unexpected<Error> damaged(Bytes name, Bytes why) {
  return fail(Errc::corrupt, fmt::format("{} is damaged: {}", name, why), {.subject = name});
}

std::unexpected<Error> in_object(Bytes name, const Error& error) {
  if (error.code() == Errc::corrupt) return damaged(name, error.text());
  return fail(error.code(), fmt::format("{}: {}", name, error.text()), {.subject = name});
}

Result<std::string> read_small(Destination& destination, const std::string& name) {
  constexpr std::size_t kSmallBytesMax = std::size_t{8} << 20;
  return destination.read(name, 0, kSmallBytesMax);
}

Result<> read_objects(Destination& destination, std::span<const StoredObject> objects,
                      const OnPiece& on_piece) {
  constexpr std::size_t kPieceBytes = std::size_t{4} << 20;
  constexpr std::size_t kAheadBytes = 3 * kPieceBytes, kAheadPieces = 16;
  struct Piece {
    std::size_t object, size;
    bool is_last;
    std::future<Result<std::string>> content;
  };
  std::deque<Piece> ahead;
  std::size_t next = 0, ahead_bytes = 0;
  std::uint64_t offset = 0;
  while (next < objects.size() || !ahead.empty()) {
    while (next < objects.size() && ahead.size() < kAheadPieces && ahead_bytes < kAheadBytes) {
      const StoredObject& object = objects[next];
      const std::size_t size = std::min<std::uint64_t>(kPieceBytes, object.size - offset);
      const auto fetch = [&destination, &object, offset, size]() -> Result<std::string> {
        if (size == 0) return damaged(object.name, "it is empty");
        return destination.read(object.name, offset, size);
      };
      offset += size;
      ahead.push_back({next, size, offset == object.size, std::async(std::launch::async, fetch)});
      ahead_bytes += size;
      if (!ahead.back().is_last) continue;
      ++next;
      offset = 0;
    }
    Piece piece = std::move(ahead.front());
    ahead.pop_front();
    ahead_bytes -= piece.size;
    TRY(const std::string content, piece.content.get());
    if (content.size() != piece.size) return damaged(objects[piece.object].name, "it is truncated");
    TRY_DO(on_piece(piece.object, content, piece.is_last));
  }
  return {};
}

}  // namespace banyan::backup
