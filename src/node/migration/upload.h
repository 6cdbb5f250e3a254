// Upload: brings one large key of a MIGRATE to a target of Banyan, in pieces.
//
// How it works  Each piece is read from the live value. Its mark tells whether the value has
//               changed since the first one, and then the upload begins again. The last transaction
//               renames the temporary key. After any error, or too many beginnings, the key is left
//               to RESTORE, which also gives the errors that clients know.
// Threads       The worker of the client that sent MIGRATE. next() needs the lock of the key.
#pragma once

#include <optional>

#include "protocols/migration/key_migration.h"
#include "protocols/migration/temporary_key.h"

namespace banyan::node {

class Upload {
 public:
  Upload(const migration::Build& order, Bytes token);

  struct Piece {
    std::string transaction;  // for the target
    std::size_t replies = 0;
    std::string kept;  // the same for the file of moved keys
  };
  // Returns nothing if the key must be sent whole. `entry` is null if the key is gone.
  std::optional<Piece> next(store::Entry* entry, UnixMs now, bool is_kept);
  // Takes the reply to EXEC, and returns the outcome if the upload has ended well, or with BUSYKEY.
  std::optional<migration::Built> take_reply(const resp::Value& reply);

  const std::string& key() const { return order_.key; }
  // Returns the command that removes what has been built, if there may be something.
  std::string clean_up() const;

 private:
  std::size_t append_renaming(Piece& piece, UnixMs now) const;

  const migration::Build order_;
  migration::TemporaryKey temporary_;
  // It is only compared: SWAPDB can bring an entry that an earlier MIGRATE has left marked.
  const store::Entry* marked_ = nullptr;
  UnixMs expiry_ = kNoExpiry;
  int beginnings_ = 0;
  bool is_renaming_ = false, has_failed_ = false;
};

}  // namespace banyan::node
