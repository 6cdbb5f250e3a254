#include "node/active/set_aside.h"

#include "base/amounts.h"
#include "node/clients/worker.h"
#include "node/replication/replication.h"
#include "protocols/active/journal/section.h"
#include "resp/request_writer.h"

namespace banyan::node {

// Each value begins with its database, so that it can be taken from the file by itself.
void SetAside::add(unsigned database, Bytes commands) {
  resp::append_command(unsaved_, {"SELECT", std::to_string(database)});
  for (const active::Write& write : active::Writes(commands, database))
    resp::append_command(unsaved_, write.words);
  ++unsaved_count_;
}

Result<> SetAside::append() {
  Env& env = node_.env();
  const DroppedFiles folder{env.files(), node_.settings().persistence.directory};
  const Instant now = node_.main_worker().loop().now();
  if (name_.empty() || now - saved_at_ > 1min)
    name_ = DroppedFiles::new_name("site-" + random_hex(env, 8) + ".resp", env.unix_ms());
  saved_at_ = now;
  TRY(const std::unique_ptr<File> file, env.files().open_append(folder.path_of(name_)));
  TRY(const std::uint64_t size, file->size());
  Result<> written = file->write_all(unsaved_);
  if (written) written = file->sync();
  if (written && size == 0) written = env.files().sync_directory(folder.directory);
  if (!written) (void)file->truncate(size);
  if (written && size == 0)
    node_.logger().warning(
        "Some keys were changed in two sites by writes that cannot be merged. The values that have "
        "lost are kept in {}.",
        name_);
  return written;
}

void SetAside::save() {
  if (unsaved_count_ == 0) return;
  const bool is_wanted = node_.settings().replication.dropped_writes_bytes_max > 0;
  const Result<> saved = is_wanted ? append() : fail("dropped-writes-max-size is 0");
  if (saved) {
    node_.replication().dropped_writes().on_file(name_, unsaved_count_);
  } else if (is_wanted && is_persistent(node_)) {
    const bool is_new = error_.empty();
    error_ = "the values that have lost against another site cannot be saved: " +
             saved.error().describe();
    if (is_new) node_.logger().warning("This site copies no more slots while {}.", error_);
    return;
  } else {
    node_.logger().warning(
        "This site has given up {} for those of another site without a file: {}.",
        counted(unsaved_count_, "value"), saved.error().describe());
  }
  std::string().swap(unsaved_);
  unsaved_count_ = 0;
  error_.clear();
}

}  // namespace banyan::node
