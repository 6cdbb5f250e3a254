// Destination: the place where backups are kept, which is a folder or a prefix in an S3 bucket.
//
// Vocabulary   An *object* has a name such as "log/x", which consists of a folder and a file name.
// Invariants   An object is either absent or complete, and it is durable when the call that stores
//              it has returned.
// Threads      Any, and several at once. All calls block.
// Failure      A missing object is Errc::no_such_key, and a destination that is out of reach is
//              Errc::timed_out. The text of an error names the object.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"

namespace banyan::backup {

using OnBytes = std::function<Result<>(Bytes bytes)>;

struct StoredObject {
  std::string name{};
  std::uint64_t size = 0;
  bool operator==(const StoredObject&) const = default;
};

// A large object on its way. If it is destroyed before commit() has succeeded, nothing is stored.
class Upload {
 public:
  virtual ~Upload() = default;
  virtual Result<> append(Bytes bytes) = 0;
  virtual Result<> commit() = 0;
};

class Destination {
 public:
  virtual ~Destination() = default;

  // Returns the objects of a folder such as "log", in the order of their names.
  virtual Result<std::vector<StoredObject>> list(Bytes folder) = 0;
  // Returns up to `size` bytes, and fewer only at the end of the object. `size` must not be zero.
  virtual Result<std::string> read(const std::string& name, std::uint64_t offset,
                                   std::size_t size) = 0;
  virtual Result<> put(const std::string& name, Bytes content) = 0;
  // Changes nothing if the object exists. Not every server makes that one atomic step.
  virtual Result<> put_if_absent(const std::string& name, Bytes content) = 0;
  // `expected_bytes` is a high estimate of the size, or zero.
  virtual Result<std::unique_ptr<Upload>> begin_upload(const std::string& name,
                                                       std::uint64_t expected_bytes) = 0;
  // It is no error if the object is missing.
  virtual Result<> remove(const std::string& name) = 0;
  // Removes what the uploads of earlier writers have left.
  virtual Result<> remove_unfinished() = 0;
  // Returns the time by the destination's own clock. Something must have been listed before.
  virtual Result<UnixMs> read_clock() = 0;
  // Whether that is the clock of a server, which read_clock() knows without blocking. The clock of
  // a folder may be that of this machine.
  virtual bool is_remote() const = 0;
};

// Reads an object that is expected to be small, such as a description.
Result<std::string> read_small(Destination& destination, const std::string& name);

// Passes the objects to `on_piece` in order. Several pieces are fetched ahead, to hide the latency
// of the destination. An object that is shorter than its size says is Errc::corrupt.
using OnPiece = std::function<Result<>(std::size_t object, Bytes piece, bool is_last)>;
Result<> read_objects(Destination& destination, std::span<const StoredObject> objects,
                      const OnPiece& on_piece);

// Whether the error says that an object is missing or damaged, rather than out of reach.
inline bool is_damage(const Error& error) {
  return error.code() == Errc::corrupt || error.code() == Errc::no_such_key;
}
// Whether the error ends the work on all objects, and not only on the one that it names.
inline bool is_outage(const Error& error) {
  return error.code() == Errc::timed_out || error.code() == Errc::closed;
}
// These errors have the name of the object as their subject.
std::unexpected<Error> missing(Bytes name);
std::unexpected<Error> damaged(Bytes name, Bytes why);
std::unexpected<Error> in_object(Bytes name, const Error& error);

}  // namespace banyan::backup
