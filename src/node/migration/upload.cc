#include "node/migration/upload.h"

#include "base/slot_counts.h"
#include "node/migration/key_copy.h"
#include "resp/request_writer.h"

namespace banyan::node {

Upload::Upload(const migration::Build& order, Bytes token)
    : order_(order),
      temporary_(migration::temporary_name(order.key, "banyan-migrate-" + std::string(token),
                                           kClusterSlots)) {}

std::optional<Upload::Piece> Upload::next(store::Entry* entry, UnixMs now, bool is_kept) {
  constexpr int kBeginningsMax = 20;
  if (order_.is_whole || has_failed_ || entry == nullptr) return std::nullopt;
  if (std::exchange(marked_, entry) != entry || !entry->is_marked()) {
    if (++beginnings_ > kBeginningsMax || !migration::is_large(*entry)) return std::nullopt;
    temporary_.begin_again();
    entry->set_marked(true);
    expiry_ = entry->expiry();
  }
  Piece piece{.transaction = resp::encode_command({"MULTI"}), .kept = {}};
  is_renaming_ = temporary_.is_written();
  if (is_renaming_) {
    piece.replies = 2 + append_renaming(piece, now);
  } else {
    const std::size_t begin = piece.transaction.size();
    piece.replies = 2 + temporary_.append_piece(piece.transaction, *entry);
    if (is_kept) piece.kept = piece.transaction.substr(begin);
  }
  resp::append_command(piece.transaction, {"EXEC"});
  return piece;
}

// A replay of the file must not overwrite a newer value. The target has a clock of its own.
std::size_t Upload::append_renaming(Piece& piece, UnixMs now) const {
  const std::string& name = temporary_.name();
  const auto append = [&](std::string& to, Bytes expire, UnixMs time, Bytes rename) {
    expiry_ == kNoExpiry ? resp::append_command(to, {"PERSIST", name})
                         : resp::append_command(to, {expire, name, std::to_string(time)});
    resp::append_command(to, {rename, name, order_.key});
    resp::append_command(to, {"UNLINK", name});
  };
  append(piece.transaction, "PEXPIRE", std::max<UnixMs>(expiry_ - now, 1),
         order_.replaces ? "RENAME" : "RENAMENX");
  append(piece.kept, "PEXPIREAT", expiry_, "RENAMENX");
  return 3;
}

// If the temporary key was there, the first result of the renaming is 1, as that of a piece is.
std::optional<migration::Built> Upload::take_reply(const resp::Value& reply) {
  has_failed_ = !temporary_.take_results(reply.items) || (is_renaming_ && reply.items.size() != 3);
  if (has_failed_ || !is_renaming_) return std::nullopt;
  migration::Built built{.copy = large_copy_of(order_.key, expiry_)};
  if (reply.items[1] == resp::Value::of_integer(0))
    built.error = "BUSYKEY Target key name already exists.";
  return built;
}

std::string Upload::clean_up() const {
  return beginnings_ == 0 ? "" : resp::encode_command({"UNLINK", temporary_.name()});
}

}  // namespace banyan::node
